#include "replication/host/threads/shared_rounds.h"

#include <utility>

namespace warren::replication {

std::optional<base::MonotonicTime> SharedRounds::Join(size_t members, base::MonotonicTime now) {
  if (interval_ <= absl::ZeroDuration()) return std::nullopt;
  const absl::MutexLock lock(&mutex_);
  if (const absl::Duration length = now - period_.began;
      length >= kIntervalsPerPeriod * interval_) {
    if (waits_ && !period_.has_shared) paused_until_ = now + kPause;
    const bool has_been_idle = length >= 2 * kIntervalsPerPeriod * interval_;
    waits_ = period_.demand > length && !has_been_idle && now >= paused_until_;
    period_ = {.began = now, .demand = {}, .has_shared = false};
  }
  // A round with replicas costs several times as much.
  const absl::Duration interval = members > 1 ? 3 * interval_ : interval_;
  period_.demand += interval;
  if (!waits_) return std::nullopt;
  const base::MonotonicTime round = now + (interval - now.SinceZero() % interval);
  if (std::exchange(last_round_, round) == round) period_.has_shared = true;
  return round;
}

// Shards seldom write the shared value.
void SharedRounds::OnFrameSent(base::MonotonicTime now) {
  if (interval_ <= absl::ZeroDuration() || ExpectsFrame(now + kRideMax / 2)) return;
  frame_expected_until_ns_.store(absl::ToInt64Nanoseconds((now + kRideMax).SinceZero()),
                                 std::memory_order_relaxed);
}

bool SharedRounds::ExpectsFrame(base::MonotonicTime now) const {
  return absl::ToInt64Nanoseconds(now.SinceZero()) <
         frame_expected_until_ns_.load(std::memory_order_relaxed);
}

}  // namespace warren::replication
