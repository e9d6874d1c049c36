#include "broker/protocol/channel.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/protocol/channel_impl.h"
#include "broker/protocol/connection.h"

namespace warren::broker {

using amqp::ReplyCode;

namespace {

// Properties up to this size are not counted until a part of the body arrives, because most
// messages are complete a moment later.
constexpr size_t kUncountedHeaderBytesMax = 4096;

// Brokers and links add headers to a message, for example x-death. If its properties did not fit
// into a frame any more, the message would disconnect each consumer.
ContentAssembler::Limits LimitsOf(const ProtocolConfig& config) {
  const uint64_t frame = config.frame_bytes_max;
  return {.message_bytes = config.message_bytes_max,
          .properties_bytes = frame == 0 ? UINT64_MAX : frame - frame / 16,
          .added_bytes = frame / 32};
}

}  // namespace

Channel::Channel(Connection* connection, uint16_t number)
    : connection_(connection),
      number_(number),
      self_(std::make_shared<Channel*>(this)),
      counters_(connection->platform().counters),
      access_(connection->platform().authorizer),
      publisher_({.links = connection->platform().links,
                  .router = connection->platform().router,
                  .access = &access_,
                  .counters = counters_.get()},
                 this),
      subscriber_(this, counters_.get()) {}

Channel::~Channel() {
  Release();
  if (watches_exchanges_) connection_->platform().exchange_watchers->Remove(this);
  *self_ = nullptr;
}

const Topology& Channel::Latest() {
  now_ = connection_->platform().topology().get();
  return *now_;
}

// ---- Methods and contents ---------------------------------------------------------------------

template <typename MethodT>
void Channel::Handle(const MethodT&) {
  Refuse(ReplyCode::kCommandInvalid, "unimplemented method");
}

void Channel::OnMethod(const amqp::Method& method) {
  Latest();
  method_ = amqp::IdOf(method);
  // The client may receive messages that it has just returned, so pending settlements are sent
  // first. Not before methods that often follow each other in large numbers.
  const bool goes_on = method_ == amqp::BasicAck::kId || method_ == amqp::BasicNack::kId ||
                       method_ == amqp::BasicReject::kId || method_ == amqp::BasicPublish::kId;
  if (!goes_on) SendSettlement();
  std::visit([this](const auto& each) { Handle(each); }, method);
  now_ = nullptr;
}

void Channel::OnHeader(std::string_view payload) {
  connection_->NotePublisher();
  ContentAssembler::Result result = content_.TakeHeader(payload, LimitsOf(connection_->config()));
  if (result.error) return Refuse(*std::move(result.error));
  if (!result.whole) {
    if (payload.size() > kUncountedHeaderBytesMax) HoldUnfinished(payload.size());
    return;
  }
  OnMessage();
  content_.Forget();
}

void Channel::OnBody(std::string_view payload, const base::Bytes& chunk) {
  connection_->NotePublisher();
  ContentAssembler::Result result = content_.TakeBody(payload, chunk);
  if (result.error) return Refuse(*std::move(result.error));
  if (!result.whole) return HoldUnfinished(payload.size());
  if (unfinished_ != 0) DropUnfinished();
  OnMessage();
  content_.Forget();
}

// ---- Incomplete messages

void Channel::HoldUnfinished(size_t bytes) {
  UnfinishedBodies& all = *connection_->platform().unfinished;
  if (unfinished_ == 0) unfinished_ = all.Begin(connection_, this);
  all.Grow(unfinished_, bytes);
  while (Channel* const channel = all.FindExcess(connection_, connection_->config().unfinished)) {
    channel->RefuseUnfinished();
  }
}

void Channel::RefuseUnfinished() {
  DropUnfinished();
  method_ = amqp::BasicPublish::kId;
  Refuse(ReplyCode::kContentTooLarge,
         "too many large messages are incomplete; complete some before you begin others");
}

void Channel::DropUnfinished() {
  if (unfinished_ != 0) connection_->platform().unfinished->End(std::exchange(unfinished_, 0));
  if (WantsContent()) content_ = ContentAssembler();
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

void Channel::Handle(const amqp::ConfirmSelect& method) {
  if (mode_ == Mode::kTransaction) {
    return Refuse(ReplyCode::kPreconditionFailed, "cannot switch from tx to confirm mode");
  }
  mode_ = Mode::kConfirm;
  if (!method.nowait) Send(amqp::ConfirmSelectOk{});
}

// ---- Closing ----------------------------------------------------------------------------------

void Channel::Handle(const amqp::ChannelCloseOk&) {
  if (state_ != State::kClosing) {
    return Refuse(ReplyCode::kChannelError, "channel.close-ok without a channel.close");
  }
  state_ = State::kClosed;
}

void Channel::Refuse(ReplyCode code, std::string_view text) {
  Refuse(amqp::Refuse(code, text, method_));
}

void Channel::Refuse(amqp::ReplyError error) {
  if (state_ != State::kOpen || is_leaving_) return;
  if (error.scope == amqp::ReplyScope::kConnection) return connection_->Fail(error);
  connection_->platform().registry->OnChannelError(*connection_, number_, error);
  Leave(std::move(error));
}

void Channel::Release() {
  DropUnfinished();
  for (const auto& [tag, consumer] : subscriber_.consumers()) {
    if (!consumer->started()) continue;
    connection_->platform().registry->OnConsumerGone(*connection_, number_, *consumer);
  }
  subscriber_.Stop();
  if (transaction_ != nullptr) {  // Settled in a transaction that was not committed.
    for (const Transaction::Settlement& each : transaction_->settlements) {
      each.run.holder->link->Settle(each.run.holder->number, queue::Verdict::kFail, each.run.keys);
    }
    transaction_->Clear();
  }
  if (getter_ != nullptr) getter_->link->Forget(static_cast<QueueGetter*>(this));
  getter_.reset();
  publisher_.Stop();
  EndReplies();
  SetBusy(false);
}

void Channel::SetBusy(bool busy) {
  if (busy_ && !busy) {
    if (!backlog_.empty() || !cancelled_.empty()) FlushLater();
    connection_->Resume();
  }
  busy_ = busy;
}

// ---- The end of a turn --------------------------------------------------------------------------

void Channel::FlushLater() {
  if (!std::exchange(wants_flush_, true)) connection_->FlushLater(number_);
}

void Channel::Flush() {
  wants_flush_ = false;
  subscriber_.ForgetEnded();
  if (state_ != State::kOpen) return;
  TellCancelled();
  SendSettlement();
  if (confirms_.HasNews()) SendConfirms();
  subscriber_.GrantCredit();
}

void Channel::SendConfirms() {
  const ProtocolPlatform& platform = connection_->platform();
  const auto end = [&](uint64_t number, bool multiple) {
    confirm_time_.End(multiple ? 1 : number, number, platform.now, &platform.latencies->confirm);
  };
  const Confirms::Told told = confirms_.Tell(
      [&](uint64_t number, bool multiple) {
        Send(amqp::BasicAck{.delivery_tag = number, .multiple = multiple});
        end(number, multiple);
      },
      [&](uint64_t number, bool multiple) {
        SendNack(number, multiple);
        end(number, multiple);
      });
  counters_->confirmed += told.acknowledged;
  counters_->refused += told.refused;
}

void Channel::OnRightsChanged() {
  const Topology& topology = Latest();
  std::vector<Consumer*> refused;
  for (const auto& [tag, consumer] : subscriber_.consumers()) {
    const std::string& queue = consumer->link()->queue()->name;
    const bool may_read =
        access_.Allows(topology, connection_->actor(), Right::kRead, ResourceKind::kQueue, queue);
    if (consumer->started() && !may_read) refused.push_back(consumer.get());
  }
  for (Consumer* consumer : refused) subscriber_.Revoke(*consumer);
  now_ = nullptr;
}

}  // namespace warren::broker
