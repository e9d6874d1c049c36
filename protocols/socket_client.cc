#include "protocols/socket_client.h"

#include <algorithm>
#include <utility>

#include "amqp/sasl.h"
#include "broker/clients/client_channel.h"

namespace warren::broker {

SocketClient::SocketClient(const ClientPlatform* platform, uint64_t id, Peer peer,
                           Protocol protocol, absl::AnyInvocable<void()> wake)
    : ClientContext(platform, id, std::move(peer), protocol), wake_(std::move(wake)) {}

void SocketClient::TakeOutput(base::BytesChain* out, size_t /*bytes_max*/) {
  if (output_.empty()) return;
  has_sent_ = true;
  pinned_ = (unwritten_ > 0 ? std::max(unwritten_, last_taken_) : 0) + output_.size();
  last_taken_ = output_.size();
  unwritten_ += output_.size();
  sent_bytes_ += output_.size();
  output_.MoveTo(out);
  if (!has_entered()) AbortIfOverQuota();
}

void SocketClient::OnWritten(size_t /*bytes*/, size_t left) {
  const bool had_room = TakesMessages();
  const bool was_full = OutputIsFull();
  unwritten_ = left;
  if (left <= last_taken_) pinned_ = left == 0 ? 0 : last_taken_;
  ChargeBuffers();
  holds_back_ = pinned_ >= config().output_bytes_high && buffers_.quota() != nullptr &&
                !buffers_.quota()->HasSpareMemory();
  if (left > 0) AbortIfOverQuota();
  if (was_full && !OutputIsFull()) Resume();
  if (!had_room && TakesMessages()) ResumeDeliveries();
}

void SocketClient::OnBuffersChanged(size_t bytes) {
  const bool grows = bytes > buffers_.bytes();
  if (buffers_.quota() == nullptr)
    buffers_ = QuotaCharge(quota(), VhostQuota::Gauge::kSocketBuffers);
  buffers_.Set(bytes);
  if (grows && (unwritten_ > 0 || kept_input_ >= kChargeStepBytes)) AbortIfOverQuota();
}

// The client is too slow for its buffers. A regular close would wait behind them. Links within
// this process have no local port, and limit their own memory.
void SocketClient::AbortIfOverQuota() {
  constexpr uint64_t kBytesBeforeLoginMax = 64 << 10;  // No quota bounds these answers.
  if (is_aborted_ || peer().local_port == 0) return;
  const bool is_over = has_entered() ? buffers_.bytes() > 0 && buffers_.IsFarBeyondMemory()
                                     : sent_bytes_ + output_.size() > kBytesBeforeLoginMax;
  if (!is_over) return;
  is_aborted_ = true;
  platform().registry->OnConnectionError(
      *this, amqp::Refuse(amqp::ReplyCode::kResourceError,
                          has_entered() ? quota()->WhyStopped(Quota::kMemoryBytes)
                                        : "too many requests before the login"));
  Wake();
}

// Consumers may get more credit.
void SocketClient::ResumeDeliveries() {
  for (const auto& [number, channel] : channels()) channel->FlushLater();
}

void SocketClient::SetHeartbeats(absl::Duration send, absl::Duration receive) {
  const auto timer = [now = platform().now()](absl::Duration interval) -> HeartbeatTimer {
    if (interval == absl::ZeroDuration()) return {};
    return {.interval = interval, .next = now + interval / 2};
  };
  send_timer_ = timer(send);
  receive_timer_ = timer(receive);
}

void SocketClient::StartCloseTimer() {
  close_deadline_ = platform().now() + config().close_timeout;
}

std::optional<base::MonotonicTime> SocketClient::NextDeadline() const {
  if (IsOver()) return std::nullopt;
  return base::Earliest(
      {send_timer_.next, receive_timer_.next, close_deadline_, timer_, Deadline()});
}

bool SocketClient::HeartbeatTimer::IsDue(base::MonotonicTime now) {
  if (!next || now < *next) return false;
  next = now + interval / 2;
  return true;
}

// Only checks whether data was sent and received since the last check, so that messages need no
// clock.
void SocketClient::OnDeadline(base::MonotonicTime now) {
  if (close_deadline_ && now >= *close_deadline_) {
    close_deadline_.reset();
    return OnCloseTimeout();
  }
  OnTime(now);
  if (timer_ && now >= *timer_) {
    timer_.reset();
    OnTimer(now);
  }
  if (send_timer_.IsDue(now) && !std::exchange(has_sent_, false)) {
    SendHeartbeat();
    RequestFlush();
  }
  if (!receive_timer_.IsDue(now)) return;
  // While the connection is not read, the client cannot be heard.
  if (std::exchange(has_heard_, false) || !WantsToRead()) {
    missed_checks_ = 0;
  } else if (++missed_checks_ >= 4) {  // Two intervals.
    platform().registry->OnCutOff(*this, "missed heartbeats");
    OnHeartbeatsMissed();
  }
}

std::vector<std::string> SocketClient::OfferedMechanisms() const {
  std::vector<std::string> mechanisms = config().mechanisms;
  if (peer().certificate_name.empty()) std::erase(mechanisms, "EXTERNAL");
  return mechanisms;
}

std::optional<Credentials> SocketClient::ReadSasl(std::string_view mechanism,
                                                  std::string_view response) const {
  if (mechanism == "EXTERNAL") {
    return Credentials{.kind = Credentials::Kind::kCertificate, .user = peer().certificate_name};
  }
  if (mechanism == "ANONYMOUS") {
    return Credentials{.user = config().anonymous_user, .secret = config().anonymous_password};
  }
  absl::StatusOr<amqp::Credentials> parsed =
      mechanism == "PLAIN" ? amqp::ParsePlain(response) : amqp::ParseAmqplain(response);
  if (!parsed.ok()) return std::nullopt;
  return Credentials{.user = std::move(parsed->username), .secret = std::move(parsed->password)};
}

ConnectionRow SocketClient::Describe() const {
  ConnectionRow row = ClientContext::Describe();
  row.heartbeat = std::max(send_timer_.interval, receive_timer_.interval);
  row.received_bytes = received_bytes_;
  row.sent_bytes = sent_bytes_;
  row.unsent_bytes = unsent_bytes();
  return row;
}

}  // namespace warren::broker
