// PublishPace: recognises a steady publisher.
#pragma once

#include <algorithm>
#include <cstdint>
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
// Thread safety: a plain value.
class PublishPace {
 public:
  static constexpr absl::Duration kBurstMax = absl::Microseconds(500);
  static constexpr uint8_t kConfirms = 32;

  // Call for each message that will get a confirm.
  void OnPublished(absl::FunctionRef<base::MonotonicTime()> now) {
    if (messages_ >= kTimedMessagesMax) return;
    if (messages_++ == 0) {
      first_at_ = now();
    } else if (now() - first_at_ >= kBurstMax) {
      confirms_left_ = kConfirms;
      messages_ = kTimedMessagesMax;
    }
  }
  // Call when one or more confirms are sent to the client. `unconfirmed` messages remain.
  void OnConfirmed(uint64_t unconfirmed) {
    const bool has_waited = std::exchange(messages_, 0) == 1 && unconfirmed == 0;
    confirms_left_ -= std::min<uint8_t>(confirms_left_, has_waited ? kConfirms / 2 : 1);
  }

  bool IsSteady() const { return confirms_left_ > 0; }

 private:
  // Faster publishers fill their batches without a delay, and need not pay for reading the clock.
  static constexpr uint8_t kTimedMessagesMax = 16;

  base::MonotonicTime first_at_;  // Of the first message since the last confirm.
  uint8_t messages_ = 0;          // Since the last confirm.
  uint8_t confirms_left_ = 0;
};

}  // namespace warren::broker
