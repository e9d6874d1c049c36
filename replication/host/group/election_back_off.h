// ElectionBackOff: lengthens the election timeout of a replica whose elections take too long.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/time/time.h"

#include "base/monotonic_time.h"

namespace warren::replication {

// If votes take longer than the election timeout, each candidate gives up before it wins. If a
// leader's messages take longer, its followers depose it. In both cases this replica starts one
// term after the other. From the second such term on, each doubles its timeout.
//
// A timeout alone does not count: without a majority, the replica only repeats its pre-vote, and
// must be quick again when the majority returns.
//
// Thread safety: a plain value.
class ElectionBackOff {
 public:
  static constexpr absl::Duration kHalvedAfter = absl::Minutes(1);

  void OnTimeout() { timed_out_ = true; }
  void OnLeaderKnown() { timed_out_ = false; }
  // Call when this replica starts a term as a candidate.
  void OnCandidacy(base::MonotonicTime now) {
    if (!std::exchange(timed_out_, false)) return;
    terms_ = std::min(TermsAt(now) + 1, kTermsMax);
    last_term_at_ = now;
  }

  // Returns the factor for the election timeout.
  uint32_t Factor(base::MonotonicTime now) const {
    return terms_ <= 1 ? 1 : uint32_t{1} << std::max<int64_t>(TermsAt(now) - 1, 0);
  }

 private:
  static constexpr int64_t kTermsMax = 10;

  int64_t TermsAt(base::MonotonicTime now) const {
    return std::max<int64_t>(terms_ - (now - last_term_at_) / kHalvedAfter, 0);
  }

  bool timed_out_ = false;
  int64_t terms_ = 0;  // Started after a timeout, as of last_term_at_.
  base::MonotonicTime last_term_at_;
};

}  // namespace warren::replication
