// LogWatch: measures how long the node's log waits for its disk.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/time/time.h"

#include "base/monotonic_time.h"
#include "replication/liveness/connectivity.h"

namespace warren::replication {

// Works on samples, so the log needs no clock for it. The *delay* is the longest wait in the
// current and the previous period. A short recovery therefore does not end a stall. The period
// doubles if the log stalls again soon, so that leaders do not move back and forth.
//
// Thread safety: a plain value.
class LogWatch {
 public:
  static constexpr absl::Duration kPeriodMin = absl::Seconds(5);
  static constexpr absl::Duration kPeriodMax = absl::Seconds(20);
  static constexpr absl::Duration kRelapseWithin = absl::Minutes(5);
  // An idle log says nothing about its disk, so it is probed after this time.
  static constexpr absl::Duration kProbeAfter = absl::Seconds(10);
  // The same while any node has a delay. Nodes compare their delays, so all must be recent.
  static constexpr absl::Duration kProbeInDoubtAfter = absl::Seconds(1);

  // Call at least once a second with the values of log::LogProgress.
  void OnSample(base::MonotonicTime now, uint64_t rounds, bool is_waiting) {
    // While the process is suspended, the log cannot notice that the disk has answered.
    const absl::Duration elapsed = std::min(now - sampled_at_.value_or(now), kSampleGapMax);
    sampled_at_ = now;
    const bool has_moved = std::exchange(rounds_, rounds) != rounds;
    const bool was_waiting = std::exchange(is_waiting_, is_waiting);
    wait_ = was_waiting && is_waiting && !has_moved ? wait_ + elapsed : absl::ZeroDuration();
    idle_ = is_waiting || has_moved ? absl::ZeroDuration() : idle_ + elapsed;
    Remember(elapsed);
  }
  // Returns true once if the log must be probed now.
  bool TakeProbe(bool is_in_doubt) {
    if (idle_ < (is_in_doubt ? kProbeInDoubtAfter : kProbeAfter)) return false;
    idle_ = absl::ZeroDuration();
    return true;
  }

  uint32_t wait_seconds() const { return WholeSeconds(wait_); }  // The current wait.
  uint32_t delay_seconds() const { return WholeSeconds(std::max(longest_, longest_before_)); }

 private:
  static constexpr absl::Duration kSampleGapMax = absl::Milliseconds(1500);

  static uint32_t WholeSeconds(absl::Duration duration) {
    return static_cast<uint32_t>(absl::ToInt64Seconds(duration));
  }
  void Remember(absl::Duration elapsed) {
    const bool was_stalled = delay_seconds() >= kLogStalledSeconds;
    period_age_ += elapsed;
    if (period_age_ >= period_) {
      period_age_ = absl::ZeroDuration();
      longest_before_ = std::exchange(longest_, absl::ZeroDuration());
    }
    longest_ = std::max(longest_, wait_);
    if (delay_seconds() < kLogStalledSeconds) {
      healthy_for_ += elapsed;
      if (healthy_for_ >= kRelapseWithin) period_ = kPeriodMin;
      return;
    }
    if (!was_stalled && healthy_for_ < kRelapseWithin) period_ = std::min(2 * period_, kPeriodMax);
    healthy_for_ = absl::ZeroDuration();
  }

  std::optional<base::MonotonicTime> sampled_at_;
  uint64_t rounds_ = 0;
  bool is_waiting_ = false;
  absl::Duration wait_;
  absl::Duration idle_;
  absl::Duration period_ = kPeriodMin;
  absl::Duration period_age_;
  absl::Duration longest_;
  absl::Duration longest_before_;
  absl::Duration healthy_for_ = kRelapseWithin;
};

}  // namespace warren::replication
