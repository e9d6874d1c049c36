// LeaderWait: how long a request of the other site waits for the leader of a queue.
#pragma once

#include <chrono>

#include "absl/time/time.h"

#include "base/growing_timeout.h"

namespace warren::broker {

// Thread safety: a plain value.
class LeaderWait {
 public:
  absl::Duration limit() const { return absl::FromChrono(timeout_.limit()); }
  // `used` was the limit when the question was asked. Thousands of questions can be under way at
  // once. Together they double the limit only once.
  void OnTimeout(absl::Duration used) {
    if (used == limit()) timeout_.OnTimeout();
  }

 private:
  base::GrowingTimeout timeout_{std::chrono::seconds(10), std::chrono::minutes(10)};
};

}  // namespace warren::broker
