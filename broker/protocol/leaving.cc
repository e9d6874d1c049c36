// Connection and Channel: closing. The exclusive queues and auto-delete queues are deleted before
// the close is answered.
#include <utility>

#include "amqp/frame.h"
#include "broker/protocol/channel_impl.h"

namespace warren::broker {

// The client closes the connection. Possible in any state, also during the handshake.
void Connection::OnClose(const amqp::ConnectionClose&) {
  if (state_ == State::kLeaving) {  // Both sides close the connection; the client gets an answer.
    close_error_.reset();
    return;
  }
  if (state_ == State::kOpen) return Leave(std::nullopt);
  DropChannels();
  close_error_.reset();
  SendClose();
}

void Connection::Fail(const amqp::ReplyError& error) {
  const bool ends =
      state_ == State::kLeaving || state_ == State::kClosing || state_ == State::kOver;
  if (!ends) platform_->registry->OnConnectionError(*this, error);
  Close(error);
}

void Connection::Close(const amqp::ReplyError& why) {
  if (state_ == State::kLeaving || state_ == State::kClosing || state_ == State::kOver) return;
  if (state_ == State::kHeader) return Over();
  over_because_ = why.text;
  if (state_ == State::kOpen) return Leave(why);
  close_error_ = why;
  SendClose();
}

void Connection::Leave(std::optional<amqp::ReplyError> error) {
  // Especially sends the remaining confirms.
  for (const auto& [number, channel] : channels_) channel->Flush();
  close_error_ = std::move(error);
  state_ = State::kLeaving;
  is_stuck_ = false;
  close_deadline_ = platform_->now() + config().close_patience;
  dirty_();  // Reports the deadline.
  for (const auto& [number, channel] : channels_) {
    channel->EndShortLived(Channel::ShortLived::kSharedOnly);
  }
  LeaveQueues();
}

void Connection::LeaveQueues() {
  for (const auto& [number, channel] : channels_) {
    if (channel->IsLeaving()) return;  // The channel calls Flush() when it is finished.
  }
  if (queues_leave_) return;
  for (const auto& [number, channel] : channels_) {
    channel->Shut();
    closed_channels_.push_back(number);
  }
  if (!std::exchange(has_exclusive_queues_, false)) return SendClose();
  queues_leave_ = true;
  platform_->directory->Submit(
      cluster::DropOwner{
          .node = platform_->node, .incarnation = platform_->incarnation, .connection = id_},
      [self = self_](const DirectoryResult<Changed>&) {
        if (*self != nullptr && (*self)->state_ == State::kLeaving) (*self)->SendClose();
      });
}

void Connection::SendClose() {
  blocked_.clear();
  is_stopped_ = false;
  if (!close_error_) {
    amqp::AppendMethodFrame(&output_, 0, amqp::ConnectionCloseOk{});
    if (is_over_soon_) return Over();
    // The client must close the socket, as with RabbitMQ. A client with several threads may send
    // more than one close, and would report an error if the broker closed the socket.
    client_has_left_ = true;
    state_ = State::kClosing;
    next_beat_.reset();
    close_deadline_ = platform_->now() + config().close_patience;
    return Dirty();
  }
  amqp::AppendMethodFrame(
      &output_, 0,
      amqp::ConnectionClose{.reply_code = static_cast<uint16_t>(close_error_->code),
                            .reply_text = amqp::ShortText(*close_error_),
                            .class_id = close_error_->method.class_id,
                            .method_id = close_error_->method.method_id});
  if (is_over_soon_) return Over();
  state_ = State::kClosing;
  close_deadline_ = platform_->now() + config().close_patience;
  Dirty();
}

void Connection::OverSoon() {
  is_over_soon_ = true;
  if (state_ != State::kLeaving) Over();
}

void Connection::Over(std::string_view why) {
  if (over_because_.empty()) over_because_ = std::string(why);
  state_ = State::kOver;
  dirty_();
}

void Connection::OnCloseTimeout() {
  close_deadline_.reset();
  switch (state_) {
    case State::kOpen:  // A channel is blocked and delays the client's close.
      closes_anyway_ = true;
      return Resume();
    case State::kLeaving:
      return SendClose();
    default:
      return Over(client_has_left_ ? "" : "no answer to connection.close");
  }
}

// ---- Channels -----------------------------------------------------------------------------------

void Channel::Handle(const amqp::ChannelClose&) {
  // Both sides have closed the channel. The client may still answer the broker's close.
  if (state_ == State::kClosing) {
    connection_->NoteCrossedClose(number_);
    Send(amqp::ChannelCloseOk{});
    state_ = State::kClosed;
    return;
  }
  Leave(std::nullopt);
}

void Channel::Leave(std::optional<amqp::ReplyError> error) {
  Flush();  // Sends confirms for earlier messages.
  close_error_ = std::move(error);
  is_leaving_ = true;
  EndShortLived(ShortLived::kAll);
  if (short_lived_ == 0) SendClose();
}

void Channel::Shut() {
  Release();
  state_ = State::kClosed;
}

void Channel::EndShortLived(ShortLived which) {
  for (const auto& [tag, consumer] : subscriber_.consumers()) {
    const cluster::Queue& queue = *consumer->link()->queue();
    if (!consumer->MayDeleteQueue() || !consumer->started()) continue;
    if (which == ShortLived::kSharedOnly && queue.owner) continue;
    ++short_lived_;
    if (consumer->cancelling() == Consumer::Cancelling::kNo) consumer->Cancel(/*no_wait=*/true);
  }
}

void Channel::ConsumerCancelled(const Consumer& consumer) {
  const std::shared_ptr<const cluster::Queue> queue = consumer.link()->queue();
  const bool answer = consumer.cancelling() == Consumer::Cancelling::kAnswered;
  if (!consumer.MayDeleteQueue()) return FinishCancel(answer ? consumer.tag() : "");
  // It is sufficient if the queue has other consumers or was already deleted.
  connection_->platform().directory->DeleteQueue(
      queue, {.if_unused = true, .if_empty = false},
      [self = self_, tag = answer ? consumer.tag() : ""](const DirectoryResult<MessagesGone>&) {
        if (*self != nullptr && (*self)->state_ == State::kOpen) (*self)->FinishCancel(tag);
      });
}

void Channel::FinishCancel(const std::string& tag) {
  if (!tag.empty()) Send(amqp::BasicCancelOk{.consumer_tag = tag});
  if (short_lived_ == 0) return SetBusy(false);
  if (--short_lived_ > 0) return;
  if (is_leaving_) return SendClose();
  FlushLater();  // The connection is closing.
}

void Channel::SendClose() {
  is_leaving_ = false;
  Release();
  if (close_error_) {
    Send(amqp::ChannelClose{.reply_code = static_cast<uint16_t>(close_error_->code),
                            .reply_text = amqp::ShortText(*close_error_),
                            .class_id = close_error_->method.class_id,
                            .method_id = close_error_->method.method_id});
    state_ = State::kClosing;
  } else {
    Send(amqp::ChannelCloseOk{});
    state_ = State::kClosed;
    connection_->NoteClosed(number_);
  }
  if (!backlog_.empty()) FlushLater();
  connection_->Resume();
}

}  // namespace warren::broker
