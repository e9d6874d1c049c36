// ApplyProgress: records how far each node has applied the catalog's log.
#pragma once

#include <algorithm>
#include <map>
#include <optional>

#include "raft/node_set.h"
#include "replication/protocol/types.h"

namespace warren::broker {

// Used by the catalog's leader. A change is confirmed when all reachable members of the catalog's
// group have applied it. So the client sees the change on each node to which it connects next.
// Other nodes do not count: a node that joins or leaves the cluster applies nothing.
//
// Thread safety: a plain value.
class ApplyProgress {
 public:
  void Clear() { nodes_.clear(); }
  void OnNode(replication::NodeId node, bool is_trusted) { nodes_[node].is_trusted = is_trusted; }
  void OnApplied(replication::NodeId node, raft::Index index) {
    raft::Index& applied = nodes_[node].applied;
    applied = std::max(applied, index);
  }
  // Does not wait for the node any more, until it applies another entry.
  void GiveUp(replication::NodeId node) { nodes_[node].given_up_at = nodes_[node].applied; }
  bool Covers(raft::Index index, const raft::NodeSet& members) const {
    return std::all_of(nodes_.begin(), nodes_.end(), [&](const auto& each) {
      const bool counts = each.second.is_trusted && members.Contains(each.first) &&
                          each.second.given_up_at != each.second.applied;
      return !counts || each.second.applied >= index;
    });
  }

 private:
  struct Node {
    bool is_trusted = false;
    raft::Index applied;
    std::optional<raft::Index> given_up_at;
  };
  std::map<replication::NodeId, Node> nodes_;
};

}  // namespace warren::broker
