#include "protocols/amqp091/channel.h"

#include <utility>
#include <variant>

#include "protocols/refused_messages.h"

namespace warren::broker::amqp091 {

using amqp::ReplyCode;

Channel::~Channel() { RecordRefused(connection_, backlog_.Discard(), "its connection has ended"); }

template <typename MethodT>
void Channel::Handle(const MethodT&) {
  Refuse(ReplyCode::kCommandInvalid, "unimplemented method");
}

void Channel::OnMethod(const amqp::Method& method) {
  method_ = amqp::IdOf(method);
  // The client may receive messages that it has just returned, so pending settlements are sent
  // first. Not before methods that often follow each other in large numbers.
  const bool goes_on = method_ == amqp::BasicAck::kId || method_ == amqp::BasicNack::kId ||
                       method_ == amqp::BasicReject::kId || method_ == amqp::BasicPublish::kId;
  if (!goes_on) SendSettlement();
  std::visit([this](const auto& each) { Handle(each); }, method);
}

void Channel::Handle(const amqp::ChannelOpen&) {
  Refuse(ReplyCode::kChannelError, "second 'channel.open' seen");
}

// RabbitMQ also refuses to stop deliveries: clients must use prefetch.
void Channel::Handle(const amqp::ChannelFlow& method) {
  if (!method.active) return Refuse(ReplyCode::kNotImplemented, "active=false");
  Send(amqp::ChannelFlowOk{.active = true});
}

void Channel::Handle(const amqp::AccessRequest&) { Send(amqp::AccessRequestOk{.ticket = 1}); }

void Channel::SetBusy(bool busy) {
  if (busy_ && !busy) {
    if (!backlog_.empty() || !cancelled_.empty()) FlushLater();
    connection_.Resume();
  }
  busy_ = busy;
}

ChannelRow Channel::Describe() const {
  ChannelRow row = ClientChannel::Describe();
  row.confirms = confirms_;
  row.transactional = is_transactional_;
  row.prefetch = prefetch_;
  return row;
}

// ---- The end of a turn --------------------------------------------------------------------------

void Channel::FlushLater() {
  if (!std::exchange(wants_flush_, true)) connection_.FlushLater(number());
}

void Channel::Flush() {
  wants_flush_ = false;
  FlushConsumers();
  if (state_ != State::kOpen) return;
  if (delays_close_) {
    if (!publisher().has_waiting()) return Leave(std::nullopt);
    if (Refusal why = publisher().CheckStalled()) return Fail(*std::move(why));
  }
  // Sent after the answer to the current method. A client that deletes the queue from which it
  // consumes would otherwise mistake this for the last frame, like the tests of amqplib.
  if (!busy_) {
    for (const std::string& tag : cancelled_)
      Send(amqp::BasicCancel{.consumer_tag = tag, .nowait = true});
    cancelled_.clear();
  }
  if (!publisher().confirms().HasNews()) return;
  publisher().SendConfirms(
      [this](uint64_t last, bool multiple) {
        Send(amqp::BasicAck{.delivery_tag = last, .multiple = multiple});
      },
      [this](uint64_t last, bool multiple) { SendNack(last, multiple); });
}

// ---- Closing ------------------------------------------------------------------------------------

void Channel::Refuse(ReplyCode code, std::string_view text) {
  Fail(amqp::Refuse(code, text, method_));
}

void Channel::Fail(amqp::ReplyError error) {
  if (state_ != State::kOpen || is_leaving_) return;
  if (error.scope == amqp::ReplyScope::kConnection) return connection_.Fail(error);
  ReportError(error);
  Leave(std::move(error));
}

void Channel::Handle(const amqp::ChannelClose&) {
  delays_close_ = state_ == State::kOpen && publisher().has_waiting();
  publisher().RestartStallTimer();
  if (delays_close_) return SetBusy(true);
  if (state_ != State::kClosing) return Leave(std::nullopt);
  // Both sides have closed the channel. The client may still answer the broker's close.
  connection_.NoteCrossedClose(number());
  Send(amqp::ChannelCloseOk{});
  state_ = State::kClosed;
}

void Channel::Handle(const amqp::ChannelCloseOk&) {
  if (state_ != State::kClosing) {
    return Refuse(ReplyCode::kChannelError, "channel.close-ok without a channel.close");
  }
  state_ = State::kClosed;
}

// Auto-delete queues are deleted before the close is sent or answered.
void Channel::Leave(std::optional<amqp::ReplyError> error) {
  crosses_close_ = std::exchange(delays_close_, false) && error.has_value();
  Flush();  // Sends confirms for earlier messages.
  close_error_ = std::move(error);
  is_leaving_ = true;
  CancelTemporaryConsumers(Queues::kAll);
  if (!IsDeletingQueues()) OnQueuesDeleted();
}

void Channel::OnQueuesDeleted() {
  if (!std::exchange(is_leaving_, false)) return;
  Release();
  if (close_error_) {
    Send(amqp::ChannelClose{.reply_code = static_cast<uint16_t>(close_error_->code),
                            .reply_text = amqp::ShortText(*close_error_),
                            .class_id = close_error_->method.class_id,
                            .method_id = close_error_->method.method_id});
    state_ = State::kClosing;
  }
  if (crosses_close_) connection_.NoteCrossedClose(number());
  if (!close_error_ || crosses_close_) {
    Send(amqp::ChannelCloseOk{});
    state_ = State::kClosed;
    connection_.NoteClosed(number());
  }
  if (!backlog_.empty()) FlushLater();
  connection_.Resume();
}

void Channel::Release() {
  connection_.platform().unfinished->End(&unfinished_);
  if (WantsContent()) content_ = ContentAssembler();
  transaction_ = nullptr;
  ClientChannel::Release();
  SetBusy(false);
}

void Channel::Shut() {
  Release();
  state_ = State::kClosed;
  connection_.NoteClosed(number());
}

}  // namespace warren::broker::amqp091
