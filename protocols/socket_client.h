// SocketClient: the part of a connection that all protocols with a socket share.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"

#include "broker/clients/client_context.h"
#include "net/conversation.h"
#include "protocols/frame_budget.h"
#include "protocols/output_queue.h"

namespace warren::broker {

// Collects the output, slows consumers down to the speed of the socket, and keeps the timers for
// heartbeats and for closing. It has no socket and no clock: bytes go in and out.
//
// Thread safety: its shard only.
class SocketClient : public net::Conversation, public ClientContext {
 public:
  // `wake` is net::ConversationPort::WantsAttention(). It must not call the connection.
  SocketClient(const ClientPlatform* platform, uint64_t id, Peer peer, Protocol protocol,
               absl::AnyInvocable<void()> wake);

  void TakeOutput(base::BytesChain* out, size_t bytes_max) final;
  void OnWritten(size_t bytes, size_t left) final;
  bool IsBlocked() const final { return is_told_blocked(); }
  bool IsAborted() const final { return is_aborted_; }
  bool IsOpen() const final { return has_entered(); }
  std::optional<base::MonotonicTime> NextDeadline() const final;
  void OnDeadline(base::MonotonicTime now) final;

  ConnectionRow Describe() const override;
  bool TakesMessages() const final {
    return unsent_bytes() < config().output_bytes_high && !holds_back_;
  }
  bool TakesReplies() const final { return !OutputIsFull(); }

  OutputQueue& output() { return output_; }
  size_t output_bytes() const { return output_.size(); }  // Not taken yet.
  // Call when there is new output, or something to do in Flush().
  void RequestFlush() {
    if (!std::exchange(is_dirty_, true)) wake_();
  }
  // Calls OnTimer() once, at the earliest of the times that were set since its last call.
  void SetTimer(base::MonotonicTime at) { timer_ = base::Earliest({timer_, at}); }

 protected:
  virtual void SendHeartbeat() = 0;
  virtual void OnHeartbeatsMissed() = 0;
  virtual void OnCloseTimeout() {}
  virtual void OnTimer(base::MonotonicTime /*now*/) {}
  virtual void Resume() { Wake(); }  // The output is no longer full.
  virtual void ResumeDeliveries();   // TakesMessages() has become true.

  void Wake() final { wake_(); }
  bool IsPaused() const { return ClientContext::IsPaused() || budget_.is_waiting(); }
  // Call first in OnBytes(). If it returns false, no byte may be consumed.
  bool HasTurnFor(size_t bytes) {
    if (budget_.Admits(bytes)) return true;
    NoteInput(0, bytes);
    return false;
  }
  bool SpendFrame() { return budget_.Spend(); }
  void BeginFlush() {
    is_dirty_ = false;
    ChargeBuffers();
  }
  // `kept_bytes` is the memory that the socket needs for the rest of the input.
  void NoteInput(size_t consumed_bytes, size_t kept_bytes) {
    kept_input_ = kept_bytes;
    has_heard_ = true;
    received_bytes_ += consumed_bytes;
  }
  // While it is full, the subclass must not execute requests that have an answer.
  bool OutputIsFull() const { return unsent_bytes() > config().output_bytes_max; }
  // The client may be silent for two intervals of `receive`. Zero disables either direction.
  void SetHeartbeats(absl::Duration send, absl::Duration receive);
  // Calls OnCloseTimeout() after ClientConfig::close_timeout.
  void StartCloseTimer();
  bool has_close_timer() const { return close_deadline_.has_value(); }

  // EXTERNAL is offered only to clients with a certificate that contains a user name.
  std::vector<std::string> OfferedMechanisms() const;
  // Returns nullopt for a malformed response. Requires: the mechanism is offered.
  std::optional<Credentials> ReadSasl(std::string_view mechanism, std::string_view response) const;

 private:
  // Expires twice per interval.
  struct HeartbeatTimer {
    bool IsDue(base::MonotonicTime now);
    absl::Duration interval;
    std::optional<base::MonotonicTime> next;
  };
  size_t unsent_bytes() const { return output_.size() + unwritten_; }
  static constexpr size_t kChargeStepBytes = 32 << 10;  // So small messages cost nothing.
  void ChargeBuffers() {
    const size_t bytes =
        (output_.size() + pinned_ + kept_input_) / kChargeStepBytes * kChargeStepBytes;
    if (bytes != buffers_.bytes()) OnBuffersChanged(bytes);
  }
  void OnBuffersChanged(size_t bytes);
  void AbortIfOverQuota();

  absl::AnyInvocable<void()> wake_;
  FrameBudget budget_{this, &wake_};
  OutputQueue output_;
  size_t unwritten_ = 0;  // Taken, and not written yet.
  // The unwritten rest of a message keeps all of it in memory. So the bytes of one
  // TakeOutput() count until all of them are written.
  size_t pinned_ = 0;
  size_t last_taken_ = 0;
  bool holds_back_ = false;  // Near the quota, a large message is written before the next one.
  size_t kept_input_ = 0;
  QuotaCharge buffers_;
  uint64_t received_bytes_ = 0;
  uint64_t sent_bytes_ = 0;
  HeartbeatTimer send_timer_;
  HeartbeatTimer receive_timer_;
  std::optional<base::MonotonicTime> close_deadline_;
  std::optional<base::MonotonicTime> timer_;
  uint8_t missed_checks_ = 0;
  bool has_sent_ = false;  // Since the last check, like has_heard_.
  bool has_heard_ = true;
  bool is_dirty_ = false;
  bool is_aborted_ = false;
};

}  // namespace warren::broker
