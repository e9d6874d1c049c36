// Pauses between attempts that double up to a limit.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/time/time.h"

namespace warren::base {

// Returns `first`, doubled so many `times`, but at most `most`. For code that counts its attempts.
template <typename Duration>
constexpr Duration Doubled(Duration first, uint64_t times, Duration most) {
  for (; times > 0 && Duration() < first && first < most; --times) first += first;
  return std::min(first, most);
}

// Has no clock: the caller waits. For the time limit of an attempt, see GrowingTimeout.
//
// Thread safety: a plain value.
class BackOff {
 public:
  constexpr BackOff(absl::Duration first, absl::Duration most)
      : first_(first), most_(most), next_(first) {}

  // Returns the pause after a failure, and doubles the following one.
  absl::Duration Next() { return std::exchange(next_, Doubled(next_, 1, most_)); }
  void Reset() { next_ = first_; }
  bool has_grown() const { return next_ > first_; }

 private:
  absl::Duration first_;
  absl::Duration most_;
  absl::Duration next_;
};

}  // namespace warren::base
