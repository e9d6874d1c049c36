#include "tests/fuzz/session_client.h"

#include "amqp/properties.h"
#include "amqp/sasl.h"
#include "base/bytes.h"
#include "base/check.h"

namespace warren::broker::fuzz {

void Client::Publish(uint16_t channel, const amqp::BasicPublish& publish,
                     std::string_view properties) {
  constexpr std::string_view kBody = "hello";
  amqp::AppendMethodFrame(&unread_, channel, publish);
  amqp::AppendContentHeaderFrame(&unread_, channel, amqp::kBasicClass, kBody.size(), properties);
  amqp::AppendBodyFrame(&unread_, channel, kBody);
}

bool Client::Turn() {
  if (connection_ == nullptr) return false;
  const bool can_read = is_read_ && !tail_is_ready_ && !unread_.empty();
  if (can_read) Read();
  if (!std::exchange(wants_attention_, false)) {
    CheckNothingForgotten();
    return can_read;
  }
  if (tail_is_ready_ && connection_->WantsToRead()) Feed();
  connection_->Flush();
  Write();
  if (connection_->IsOver() && unwritten_.empty()) {
    Disconnect();
  } else {
    is_read_ = connection_->WantsToRead();
    timer_ = connection_->NextDeadline();
  }
  return true;
}

// The connection must have requested attention for each of these changes.
void Client::CheckNothingForgotten() const {
  WARREN_CHECK(connection_->WantsToRead() == is_read_);
  const std::optional<base::MonotonicTime> deadline = connection_->NextDeadline();
  WARREN_CHECK(!deadline || (timer_ && *timer_ <= *deadline));
  if (!unwritten_.empty()) return;
  WARREN_CHECK(connection_->output_bytes() == 0 && !connection_->IsOver());
}

void Client::Read() {
  tail_ += unread_.substr(0, piece_);
  unread_.erase(0, piece_);
  wants_attention_ = true;
  if (tail_.size() >= tail_wanted_) Feed();
}

void Client::Feed() {
  const base::Bytes bytes = base::Bytes::Copy(tail_);
  const amqp091::Connection::Taken taken = connection_->OnBytes(bytes);
  tail_.erase(0, taken.consumed);
  tail_is_ready_ = !tail_.empty() && taken.wanted == 0;
  tail_wanted_ = tail_.empty() ? 0 : tail_.size() + taken.wanted;
  // The rest is passed to the connection again later. This must depend on a condition, or it would
  // be repeated forever.
  WARREN_CHECK(!tail_is_ready_ || !connection_->WantsToRead());
  wants_attention_ = true;
}

void Client::Write() {
  if (unwritten_.empty()) connection_->TakeOutput(&unwritten_, SIZE_MAX);
  if (!reads_) {
    WARREN_CHECK(unwritten_.size() + connection_->output_bytes() <=
                 kOutputBytesMax + kPromisedBytesMax);
    return;
  }
  if (unwritten_.empty()) return;
  const size_t size = unwritten_.size();
  listener_.Hear(unwritten_.Flatten().view(), connection_->frame_bytes_max());
  unwritten_.Clear();
  connection_->OnWritten(size, 0);
  wants_attention_ = true;
}

std::string Handshake(std::string_view user, std::string_view vhost) {
  amqp::Table capabilities;
  for (const char* each : {"publisher_confirms", "basic.nack", "connection.blocked",
                           "consumer_cancel_notify", "authentication_failure_close"}) {
    capabilities.Set(each, true);
  }
  const std::string properties = amqp::EncodeTable({{"capabilities", std::move(capabilities)}});
  const std::string response =
      amqp::EncodePlain({.username = std::string(user), .password = base::Secret("guest")});
  std::string bytes(amqp::kProtocolHeader);
  amqp::AppendMethodFrame(&bytes, 0,
                          amqp::ConnectionStartOk{.client_properties = amqp::TableView(properties),
                                                  .mechanism = "PLAIN",
                                                  .response = response,
                                                  .locale = "en_US"});
  amqp::AppendMethodFrame(&bytes, 0, amqp::ConnectionTuneOk{.frame_max = amqp::kFrameMaxMin});
  amqp::AppendMethodFrame(&bytes, 0, amqp::ConnectionOpen{.virtual_host = vhost});
  return bytes;
}

}  // namespace warren::broker::fuzz
