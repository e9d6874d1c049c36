// Waits with a timeout that is measured by the monotonic clock.
#pragma once

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>

#include "absl/time/time.h"

namespace warren::base {

// Waits until `holds()` is true or `at_most` has passed, and returns `holds()`. Requires: `lock` is
// locked; `holds` is called with the lock held.
//
// Use this function, or a class based on it, for every wait with a timeout. The packaged Abseil
// measures the timeouts of CondVar, Mutex and Notification by the wall clock: if an operator sets
// the clock back by an hour, such a wait takes an hour longer.
template <typename Holds>
bool WaitFor(std::condition_variable& condition, std::unique_lock<std::mutex>& lock,
             absl::Duration at_most, Holds holds) {
  // Adding the longest duration to the current time would overflow.
  constexpr absl::Duration kLongest = absl::Hours(24 * 365);
  return condition.wait_until(
      lock,
      std::chrono::steady_clock::now() + absl::ToChronoNanoseconds(std::min(at_most, kLongest)),
      holds);
}

}  // namespace warren::base
