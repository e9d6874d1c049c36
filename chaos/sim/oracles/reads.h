// Oracle: reads are linearizable.
#pragma once

#include <map>

#include "chaos/sim/types.h"
#include "raft/types.h"

namespace warren::sim {

// ReadIsFresh: a read sees all entries that any leader had committed when the read was requested
// (Raft thesis, 6.4). Reads without an answer are not a violation, because messages can be lost.
class Reads {
 public:
  // `verdict` must outlive this object.
  explicit Reads(Verdict& verdict) : verdict_(verdict) {}

  void OnAsked(raft::ReadId id, raft::Index committed) { asked_.emplace(id, committed); }
  // `node` may use its state once `index` is applied.
  void OnAnswered(raft::NodeId node, raft::ReadId id, raft::Index index);

  // Removes reads before `id`, whose answers are no longer expected.
  void ForgetBefore(raft::ReadId id) { asked_.erase(asked_.begin(), asked_.lower_bound(id)); }

 private:
  Verdict& verdict_;
  std::map<raft::ReadId, raft::Index> asked_;
};

}  // namespace warren::sim
