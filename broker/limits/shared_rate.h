// SharedRate: one node's view of a rate that all nodes share.
#pragma once

#include <cstdint>

#include "absl/time/time.h"

#include "base/monotonic_time.h"

namespace warren::broker {

// Each node has a token bucket that fills at the whole rate. It takes out the use of all nodes, so
// the rate holds however the clients are spread. The bucket can be in debt: what nodes have used at
// the same time, before they knew of each other, delays later requests.
//
// The buckets of the nodes differ slightly, so one busy node could starve the others. Therefore a
// second bucket guarantees each node an equal share.
//
// Thread safety: a plain value.
class SharedRate {
 public:
  SharedRate(uint64_t per_second, base::MonotonicTime now);  // Requires: per_second > 0.

  // Call before the other functions. `nodes` includes this one.
  void Refill(base::MonotonicTime now, uint32_t nodes);
  absl::Duration DelayOf(uint64_t amount) const;
  void Take(uint64_t amount);  // The caller must wait for DelayOf(amount), as it was before.
  void NoteUseOfOtherNode(uint64_t amount) { whole_ -= static_cast<double>(amount); }

 private:
  double SecondsForWhole(double amount) const { return (amount - whole_) / rate_; }
  double SecondsForShare(double amount) const { return (amount - share_) * nodes_ / rate_; }

  double rate_;
  double nodes_ = 1;
  double whole_;  // Tokens, like share_.
  double share_;
  base::MonotonicTime refilled_at_;
};

}  // namespace warren::broker
