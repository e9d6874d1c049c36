#pragma once

#include <algorithm>
#include <cstdint>

#include "absl/time/time.h"

#include "base/monotonic_time.h"

namespace warren::links {

// Limits the number of messages per second. Permits bursts of a tenth of this number.
//
// A plain value.
class RateLimit {
 public:
  // Requires: per_second > 0.
  explicit RateLimit(uint32_t per_second) : interval_(absl::Seconds(1) / per_second) {}

  // Returns whether a message may be sent now, and counts it.
  bool Take(base::MonotonicTime now) {
    if (next_ > now + kBurst) return false;
    next_ = std::max(next_, now) + interval_;
    return true;
  }
  // Returns when Take() succeeds again.
  base::MonotonicTime next() const { return next_ - kBurst; }

 private:
  static constexpr absl::Duration kBurst = absl::Milliseconds(100);

  const absl::Duration interval_;
  base::MonotonicTime next_;  // When the next message may be sent if there are no bursts.
};

// Returns the prefetch count for a link: the smaller of `prefetch` and `per_second`. A `per_second`
// of 0 means no limit. A `prefetch` of 0 counts as 1000, because the link would otherwise hold the
// whole source queue in memory while the destination is slow or refuses messages.
inline uint16_t PrefetchFor(uint32_t per_second, uint16_t prefetch) {
  const uint32_t wanted = prefetch == 0 ? 1000 : prefetch;
  return static_cast<uint16_t>(per_second == 0 ? wanted : std::min(wanted, per_second));
}

}  // namespace warren::links
