// GrowingTimeout: a time limit that adapts to a slow operation.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/check.h"

namespace warren::base {

// The time limit of an operation that is retried. A fixed limit fails for ever once the operation
// needs longer. This limit doubles after each timeout, so each retry has a better chance than the
// attempt before it.
//
// Successes bring the limit back down, by a quarter each, but never below kHeadroom times the
// duration that was measured. An operation that stays slow therefore does not time out again.
//
// Has no clock: the caller measures. Failures other than timeouts are not reported.
class GrowingTimeout {
 public:
  using Duration = std::chrono::nanoseconds;

  static constexpr int kHeadroom = 3;

  // The limit stays within [initial, most]. An operation that needs longer than `most` never
  // succeeds, so a caller that lowers it needs a reason.
  explicit GrowingTimeout(Duration initial, Duration most = std::chrono::hours(1))
      : initial_(initial), most_(std::max(initial, most)), limit_(initial) {
    WARREN_CHECK(initial > Duration::zero());
  }

  // Returns the limit for the next attempt.
  Duration limit() const { return limit_; }

  void OnTimeout() { limit_ = limit_ > most_ / 2 ? most_ : 2 * limit_; }

  // Raises the limit if the operation came close to it. `took` may exceed the limit: an answer that
  // arrives late is a measurement too.
  void OnSuccess(Duration took) {
    const Duration needed = took > most_ / kHeadroom ? most_ : kHeadroom * took;
    limit_ = std::max({initial_, needed, limit_ - limit_ / 4});
  }

  // Forgets all measurements, for example when the operation goes to another peer.
  void Reset() { limit_ = initial_; }

 private:
  Duration initial_;
  Duration most_;
  Duration limit_;
};

}  // namespace warren::base
