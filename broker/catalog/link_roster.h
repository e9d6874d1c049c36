// LinkRoster: the nodes that may run links, such as shovels.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "absl/time/time.h"

#include "raft/node_set.h"
#include "replication/protocol/types.h"

namespace warren::broker {

// Kept in the memory of the catalog's leader, so that all nodes place links on the same list of
// nodes, also if they do not all reach each other. A node that can run links requests the list
// several times per second. Each request keeps the node on the list for one lease.
//
// Thread safety: a plain value.
class LinkRoster {
 public:
  // Also the time after a request for which its sender may use the answer. So a node has stopped
  // its links when it leaves the list. Must be equal on all nodes. It is multiplied by the timeout
  // factor of the failure detector.
  static constexpr absl::Duration kLease = absl::Milliseconds(700);

  // Applies to later requests.
  void SetTimeoutFactor(uint32_t factor) { lease_ = kLease * factor; }

  // Call when this node becomes the leader. The former leader has probably listed all members, so
  // they are listed for one lease. Otherwise links would move to the node whose request arrives
  // first.
  void Begin(const raft::NodeSet& members, raft::LogTime now) {
    until_.clear();
    for (const replication::NodeId node : members) Renew(node, now);
    assumed_ = members;
  }
  void Renew(replication::NodeId node, raft::LogTime now) {
    until_[node] = now + static_cast<uint64_t>(absl::ToInt64Microseconds(lease_));
    assumed_.Erase(node);
  }
  // Removes a node that is listed only because of Begin(), such as the former leader.
  void OnSuspected(replication::NodeId node) {
    if (assumed_.Contains(node)) until_.erase(node);
  }

  std::vector<replication::NodeId> Nodes(raft::LogTime now) const {  // Sorted.
    std::vector<replication::NodeId> nodes;
    for (const auto& [node, until] : until_) {
      if (now < until) nodes.push_back(node);
    }
    return nodes;
  }

 private:
  absl::Duration lease_ = kLease;
  std::map<replication::NodeId, raft::LogTime> until_;
  raft::NodeSet assumed_;  // Members that have sent no request since Begin().
};

}  // namespace warren::broker
