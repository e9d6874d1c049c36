// IsStranded(): whether a group can never elect a leader again.
#pragma once

#include <algorithm>
#include <cstddef>
#include <vector>

#include "raft/quorum.h"
#include "replication/host/group/group.h"

namespace warren::broker {

// Returns whether the voters among `remaining` are no majority, according to this replica. A
// replica with a longer log may know better.
//
// The members of a group can differ from those in the catalog: the catalog forgets a node at once,
// but a group needs its majority to do so.
inline bool IsStranded(const replication::Group& group,
                       const std::vector<replication::NodeId>& remaining) {
  const auto lacks_majority = [&remaining](const raft::NodeSet& voters) {
    const auto left = std::count_if(voters.begin(), voters.end(), [&remaining](auto voter) {
      return std::find(remaining.begin(), remaining.end(), voter) != remaining.end();
    });
    return !voters.empty() && static_cast<size_t>(left) < raft::MajorityOf(voters.size());
  };
  if (group.leads() || group.durability() == replication::Durability::kInMemory) return false;
  // If the replica is still fetching entries, only its log knows the members.
  if (group.core() == nullptr) return lacks_majority(group.Members());
  const raft::Membership& members = group.core()->membership();
  return lacks_majority(members.voters) || lacks_majority(members.outgoing);
}

}  // namespace warren::broker
