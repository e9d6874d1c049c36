// Connection: closing.
#include <utility>

#include "protocols/amqp091/channel.h"
#include "protocols/amqp091/connection.h"

namespace warren::broker::amqp091 {

// The client closes the connection. Possible in any state, also during the handshake.
void Connection::OnClose() {
  if (state_ == State::kOpen) return CloseOpen(std::nullopt);
  close_error_.reset();
  // Both sides close the connection; the client gets an answer when the queues are deleted.
  if (state_ == State::kLeaving) return;
  last_channel_ = nullptr;
  RemoveChannels();
  SendClose();
}

void Connection::Fail(const amqp::ReplyError& error) {
  if (state_ <= State::kOpen) platform().registry->OnConnectionError(*this, error);
  Close(error);
}

void Connection::Disconnect(std::string_view reason) {
  Close(amqp::Refuse(amqp::ReplyCode::kConnectionForced, reason));
}

void Connection::Close(const amqp::ReplyError& why) {
  if (state_ > State::kOpen) return;
  if (state_ == State::kHeader) return Over();
  over_because_ = why.text;
  if (state_ == State::kOpen) return CloseOpen(why);
  close_error_ = why;
  SendClose();
}

void Connection::CloseOpen(std::optional<amqp::ReplyError> error) {
  // Especially sends the remaining confirms.
  for (const auto& [number, channel] : channels()) static_cast<Channel&>(*channel).Flush();
  close_error_ = std::move(error);
  state_ = State::kLeaving;
  is_stuck_ = false;
  StartCloseTimer();
  Wake();
  Leave([this] {
    if (state_ == State::kLeaving) SendClose();
  });
}

void Connection::SendClose() {
  BeginClosing();
  if (close_error_) {
    Send(amqp::ConnectionClose{.reply_code = static_cast<uint16_t>(close_error_->code),
                               .reply_text = amqp::ShortText(*close_error_),
                               .class_id = close_error_->method.class_id,
                               .method_id = close_error_->method.method_id});
  } else {
    Send(amqp::ConnectionCloseOk{});
  }
  if (is_over_soon_) return Over();
  // The client must close the socket, as with RabbitMQ. A client with several threads may send more
  // than one close, and would report an error if the broker closed the socket.
  state_ = State::kClosing;
  StartCloseTimer();
  if (close_error_) return;
  client_has_left_ = true;
  SetHeartbeats(absl::ZeroDuration(), absl::ZeroDuration());
}

void Connection::OverSoon() {
  is_over_soon_ = true;
  if (state_ != State::kLeaving) Over();
}

void Connection::Over(std::string_view why) {
  if (over_because_.empty()) over_because_ = std::string(why);
  state_ = State::kOver;
  Wake();
}

// close-ok alone would hide their loss. It follows this close, as if the two had crossed.
bool Connection::ReportStalledMessages() {
  for (const auto& [number, channel] : channels()) {
    const Refusal why = static_cast<Channel&>(*channel).publisher().CheckStalled();
    if (!why) continue;
    platform().registry->OnConnectionError(*this, *why);
    Send(amqp::ConnectionClose{.reply_code = static_cast<uint16_t>(why->code),
                               .reply_text = amqp::ShortText(*why),
                               .class_id = amqp::BasicPublish::kId.class_id,
                               .method_id = amqp::BasicPublish::kId.method_id});
    return true;
  }
  return false;
}

void Connection::OnCloseTimeout() {
  switch (state_) {
    case State::kOpen:  // A channel is blocked and delays the client's close.
      if (awaits_quota() && !ReportStalledMessages()) return StartCloseTimer();
      closes_anyway_ = true;
      return Resume();
    case State::kLeaving:
      return SendClose();
    default:
      return Over(client_has_left_ ? "" : "no answer to connection.close");
  }
}

void Connection::OnClosed(const std::string& reason) {
  state_ = State::kOver;
  last_channel_ = nullptr;
  End(over_because_.empty() && !client_has_left_ ? reason : over_because_);
  output().Clear();
}

}  // namespace warren::broker::amqp091
