// StallWatch: finds the members of a group that do not catch up.
#pragma once

#include <map>

#include "absl/time/time.h"

#include "base/monotonic_time.h"
#include "raft/node_set.h"
#include "raft/types.h"

namespace warren::replication {

// A member is stalled if it lacks committed entries, and has acknowledged no further entry for some
// time although its node is alive. It does not protect the messages of the group. That includes a
// member that is still fetching the entries of a snapshot.
//
// Used by the leader. Thread safety: a plain value.
class StallWatch {
 public:
  static constexpr absl::Duration kStalledAfter = absl::Seconds(10);

  // Returns true once a second: the members must then be checked.
  bool TakeTurn(base::MonotonicTime now) {
    if (now < next_turn_) return false;
    next_turn_ = now + absl::Seconds(1);
    return true;
  }
  // Call regularly for each member that lacks committed entries. `match` is the last entry that the
  // member has acknowledged. Returns true if the member has just become stalled.
  bool OnBehind(base::MonotonicTime now, raft::NodeId node, raft::Index match) {
    const auto [at, is_new] = behind_.try_emplace(node);
    if (is_new || at->second.match != match) {
      at->second = {.match = match, .since = now};
      stalled_.Erase(node);
    }
    return now - at->second.since >= kStalledAfter && stalled_.Insert(node);
  }
  // Call for a member that has caught up, or whose node is not alive.
  void Forget(raft::NodeId node) {
    behind_.erase(node);
    stalled_.Erase(node);
  }
  void Clear() {
    behind_.clear();
    stalled_.Clear();
  }

  const raft::NodeSet& stalled() const { return stalled_; }

 private:
  struct Behind {
    raft::Index match;
    base::MonotonicTime since;
  };
  std::map<raft::NodeId, Behind> behind_;
  raft::NodeSet stalled_;
  base::MonotonicTime next_turn_;
};

}  // namespace warren::replication
