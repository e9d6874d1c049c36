#include "base/clock.h"

#include <time.h>

#include "base/check.h"

namespace warren::base {
namespace {

absl::Duration ReadSystemClock(clockid_t clock) {
  timespec now = {};
  WARREN_CHECK(clock_gettime(clock, &now) == 0);
  return absl::DurationFromTimespec(now);
}

}  // namespace

MonotonicTime SystemClock::Now() const { return MonotonicTime(ReadSystemClock(CLOCK_MONOTONIC)); }

// absl::Now() extrapolates from the cycle counter, so it shows a step up to two seconds late.
absl::Time SystemClock::WallNow() const {
  return absl::UnixEpoch() + ReadSystemClock(CLOCK_REALTIME);
}

absl::Duration SystemClock::Uptime() const { return ReadSystemClock(CLOCK_BOOTTIME); }

absl::Time AgreedClock::WallNow() const {
  const int64_t zero = zero_us_.load(std::memory_order_relaxed);
  return zero == kUnset ? machine_.WallNow() : absl::FromUnixMicros(zero) + machine_.Uptime();
}

void ManualClock::Advance(absl::Duration by) {
  WARREN_CHECK(by >= absl::ZeroDuration());
  const int64_t nanoseconds = absl::ToInt64Nanoseconds(by);
  monotonic_nanoseconds_ += nanoseconds;
  wall_nanoseconds_ += nanoseconds;
}

}  // namespace warren::base
