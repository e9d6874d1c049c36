// PublishPace: recognises publishers that a short delay does not slow down.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"

#include "base/monotonic_time.h"

namespace warren::broker {

// A steady publisher sends at its own pace, so a short delay of its messages does not lower its
// rate. Other publishers wait for confirms: they send one message, or one burst that fills their
// window, directly after a confirm, and then nothing until the next one.
//
// So a channel is steady if it has sent two messages at least kBurstMax apart without getting a
// confirm between them. It stays steady for the next kConfirms confirms, or until it has waited
// twice for a single message.
//
// A channel has paused if its message follows its last confirm by at least kPauseMin. Its rate
// depends on its pauses much more than on the time to a confirm.
//
// Thread safety: a plain value.
class PublishPace {
 public:
  static constexpr absl::Duration kBurstMax = absl::Microseconds(500);
  static constexpr absl::Duration kPauseMin = absl::Milliseconds(16);
  static constexpr uint8_t kConfirms = 32;

  // Call for each message that will get a confirm.
  void OnPublished(absl::FunctionRef<base::MonotonicTime()> now) {
    has_paused_ = false;
    if (messages_ >= kTimedMessagesMax) return;
    if (messages_++ == 0) {
      first_at_ = now();
      has_paused_ = idle_since_ && first_at_ - *idle_since_ >= kPauseMin;
    } else if (now() - first_at_ >= kBurstMax) {
      confirms_left_ = kConfirms;
      messages_ = kTimedMessagesMax;
    }
  }
  // Call for a transaction, and after OnPublished() for a message to several queues. Their entries
  // share a round anyway, and their node would take them for those of several clients.
  void ForgetPause() { has_paused_ = false; }
  // Call when one or more confirms are sent to the client. `unconfirmed` messages remain.
  void OnConfirmed(uint64_t unconfirmed, absl::FunctionRef<base::MonotonicTime()> now) {
    idle_since_ = unconfirmed == 0 ? std::optional(now()) : std::nullopt;
    const bool has_waited = std::exchange(messages_, 0) == 1 && unconfirmed == 0;
    confirms_left_ -= std::min<uint8_t>(confirms_left_, has_waited ? kConfirms / 2 : 1);
  }

  bool IsSteady() const { return confirms_left_ > 0; }
  bool HasPaused() const { return has_paused_; }  // Before the latest message.

 private:
  // Faster publishers fill their batches without a delay, and need not pay for reading the clock.
  static constexpr uint8_t kTimedMessagesMax = 16;

  std::optional<base::MonotonicTime> idle_since_;  // Set by a confirm that has left no message.
  base::MonotonicTime first_at_;                   // Of the first message since the last confirm.
  uint8_t messages_ = 0;                           // Since the last confirm.
  uint8_t confirms_left_ = 0;
  bool has_paused_ = false;
};

}  // namespace warren::broker
