// LoginThrottle: slows down the guessing of passwords.
#pragma once

#include <array>
#include <string_view>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "base/monotonic_time.h"

namespace warren::broker {

// Delays the answers to logins from an address after many failures: for one user after 30, and for
// all users after 300. The delay grows to kDelayMax, and ends within half a minute without
// failures.
//
// Right passwords wait, too; otherwise a guesser would not have to wait for a refusal. But no login
// is refused, so nobody can lock out a user, not even from the same address, such as that of a load
// balancer. A guesser gets about five guesses a second, or one per connection and kDelayMax.
//
// The memory is constant: keys share counters if their hashes collide.
//
// Thread safety: any thread.
class LoginThrottle {
 public:
  static constexpr absl::Duration kDelayMax = absl::Seconds(2);

  absl::Duration DelayOf(std::string_view address, std::string_view user,
                         base::MonotonicTime now) const;
  void OnFailure(std::string_view address, std::string_view user, base::MonotonicTime now);

 private:
  // For each counter, the time at which its failures are forgotten.
  using Counters = std::array<base::MonotonicTime, 4096>;

  mutable absl::Mutex mutex_;
  Counters of_users_ ABSL_GUARDED_BY(mutex_) = {};
  Counters of_addresses_ ABSL_GUARDED_BY(mutex_) = {};
};

}  // namespace warren::broker
