// HeadTable: how far the log of each queue has got, from the reports of all nodes.
#pragma once

#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"

#include "raft/node_set.h"
#include "standby/flow.h"
#include "standby/planted_bug.h"

namespace warren::standby {

struct ReplicaState {
  raft::Term term;
  bool leads = false;      // It has applied everything that was committed before its election.
  Index applied{};         // Only if it leads.
  raft::NodeSet voters{};  // Only if it leads.
  raft::Term applied_term{};
  BranchId applied_branch{};
  friend bool operator==(const ReplicaState&, const ReplicaState&) = default;
};

// A node's answer to a poll. An idle queue does not appear in it.
struct NodeReport {
  raft::NodeId node;
  // False: it has only the changes since the last report of this node that the table has got.
  bool is_whole = false;
  // nullopt: the replica was deleted, or must not vote because it is an amnesiac.
  std::vector<std::pair<GroupId, std::optional<ReplicaState>>> replicas{};
};

struct Head {
  raft::NodeId leader;
  Index index;        // Nothing after it was confirmed before the poll began.
  raft::Term term{};  // Of that entry.
  BranchId branch{};  // The same.
};

// A leader may have been replaced without knowing it. So its report counts only if a majority of
// the voters has answered the same poll, and is not in a later term. This is Raft's ReadIndex
// (thesis, section 6.4), with one message for each node instead of one for each replica.
//
// Thread safety: a plain value.
class HeadTable {
 public:
  explicit HeadTable(PlantedBug bug = PlantedBug::kNone) : bug_(bug) {}

  // Takes the answers to one poll. Returns the queues whose heads may have changed, some of them
  // several times: all queues if other nodes have answered than the last time.
  std::vector<GroupId> Update(std::span<const NodeReport> reports);

  std::optional<Head> Find(GroupId queue) const;  // nullopt: the last poll does not tell.

 private:
  using Replicas = absl::btree_map<raft::NodeId, ReplicaState>;

  void Erase(GroupId queue, raft::NodeId node);
  std::vector<GroupId> AllQueues() const;
  bool HasMajority(const ReplicaState& leader, const Replicas& replicas) const;

  PlantedBug bug_;
  absl::btree_map<GroupId, Replicas> queues_;
  raft::NodeSet answered_;
};

}  // namespace warren::standby
