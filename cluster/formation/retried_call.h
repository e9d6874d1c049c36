// RetriedCall: the timing of a call that is repeated for ever.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"

#include "base/growing_timeout.h"
#include "base/monotonic_time.h"
#include "cluster/formation/planted_bug.h"

namespace warren::cluster {

// A call that the host must make. It reports exactly one result, which is DEADLINE_EXCEEDED if
// there is no answer within `timeout`.
struct SeedCall {
  std::string address;
  absl::Duration timeout;
};

// At most one attempt is pending. The time limit doubles after each timeout. The pause after a slow
// answer is longer, so that the calls do not add to the load of a starved machine.
class RetriedCall {
 public:
  RetriedCall(absl::Duration timeout, FormationPlantedBug bug);

  // Returns whether the next attempt may begin, if attempts are at least `pause` apart.
  bool IsDue(base::MonotonicTime now, absl::Duration pause) const;
  absl::Duration Begin(base::MonotonicTime now);  // Returns the time limit.
  void End(const absl::Status& result, base::MonotonicTime now);

  bool is_pending() const { return is_pending_; }
  uint64_t results() const { return results_; }
  const absl::Status& last_result() const { return last_result_; }  // OK before the first one.

 private:
  base::GrowingTimeout timeout_;
  FormationPlantedBug bug_;
  bool is_pending_ = false;
  uint64_t results_ = 0;
  absl::Status last_result_;
  base::MonotonicTime changed_;  // The last Begin() or End().
  absl::Duration pause_min_;
};

}  // namespace warren::cluster
