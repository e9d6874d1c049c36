// CopyDelayLimit: how long one copy of a standby may delay the others.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "absl/time/time.h"

#include "base/growing_timeout.h"

namespace warren::broker {

// It outlives the connections, so each one gives slow disks a better chance than the one before.
// `factor` is warren.cluster.timeout_factor.
//
// Thread safety: a plain value.
class CopyDelayLimit {
 public:
  bool IsOver(absl::Duration waited, uint32_t factor) const { return waited > limit() * factor; }
  // The same, for a wait that ends the connection. If it was too long, the limit doubles.
  bool GrowIfOver(absl::Duration waited, uint32_t factor) {
    if (!IsOver(waited, factor)) return false;
    timeout_.OnTimeout();
    return true;
  }
  // Call when no copy was skipped. `longest` is the longest time between two answers.
  void OnAllOpened(absl::Duration longest) {
    timeout_.OnSuccess(absl::ToChronoNanoseconds(longest));
  }

  // For a copy whose disks work. Then the next connection begins, with what it has stored
  // meanwhile.
  absl::Duration StoreTimeout() const { return std::max(absl::Minutes(1), 4 * limit()); }

 private:
  absl::Duration limit() const { return absl::FromChrono(timeout_.limit()); }

  base::GrowingTimeout timeout_{std::chrono::seconds(5), std::chrono::minutes(10)};
};

}  // namespace warren::broker
