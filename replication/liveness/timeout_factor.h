// TimeoutFactor: how much longer than usual a node needs the others to wait for it.
#pragma once

#include <algorithm>
#include <cstdint>

#include "absl/time/time.h"

#include "base/monotonic_time.h"
#include "replication/liveness/config.h"

namespace warren::replication {

// Starts at the configured factor. It doubles when a majority repeatedly answers heartbeats too
// late, and is halved again after a time of quick answers.
//
// Only answers count. Silence does not, because it cannot be told from a partition or a crash, and
// longer timeouts do not help against those.
//
// Thread safety: a plain value.
class TimeoutFactor {
 public:
  // Single late answers have ordinary causes, such as a paused virtual machine.
  static constexpr uint32_t kLateAnswersTolerated = 2;
  static constexpr absl::Duration kHalvedAfter = absl::Minutes(2);

  explicit TimeoutFactor(const LivenessConfig& config)
      : least_(config.timeout_factor), most_(config.timeout_factor_max), value_(least_) {}

  uint32_t value() const { return value_; }

  // Call when an acknowledgement arrives that this node needed for its majority. `waited` is the
  // shortest lease that would have lasted until now. `lease` is the lease at the factor `used`.
  void OnAnswer(base::MonotonicTime now, absl::Duration waited, absl::Duration lease,
                uint32_t used) {
    // With half the factor, this answer would have needed more than half the lease.
    if (waited > lease / 4 && value_ > least_) calm_since_ = now;
    if (waited <= lease * 3 / 4) return;
    calm_since_ = now;
    // One delay makes the answers of several peers late.
    if (now - waited < counted_at_) return;
    counted_at_ = now;
    if (++late_answers_ > kLateAnswersTolerated) value_ = std::min(most_, 2 * used);
  }

  void Advance(base::MonotonicTime now) {
    if (now - calm_since_ < kHalvedAfter) return;
    calm_since_ = now;
    if (value_ == least_) late_answers_ = 0;
    value_ = std::max(least_, value_ / 2);
  }

 private:
  uint32_t least_;
  uint32_t most_;
  uint32_t value_;
  uint32_t late_answers_ = 0;
  base::MonotonicTime counted_at_;  // When the last of them arrived.
  base::MonotonicTime calm_since_;
};

}  // namespace warren::replication
