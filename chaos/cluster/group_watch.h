// GroupWatch: observes the members of groups, and checks that they agree.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "chaos/cluster/timeline.h"
#include "queue/machine/machine.h"
#include "raft/types.h"
#include "replication/host/group/group.h"
#include "replication/protocol/message.h"
#include "replication/session/queue_replica.h"

namespace warren::cluster_sim {

class World;

// Checks applied entries, sent messages and visible state:
//
//   AppliedAlike        all members apply the same entries
//   DigestsAreEqual     all members have the same state after the same entry
//   OneLeader           each term has at most one leader
//   LogTimeIsReal       log time advances like real time, even if wall clocks are wrong
//   RemovedForEver      a removed group does not reappear on the node
//   InstalledIsWhole    a member that acknowledges a snapshot has all entries of the snapshot
//   MembersFail         no member fails
//   EntriesMakeSense    all entries can be decoded
class GroupWatch {
 public:
  explicit GroupWatch(World* world);

  // ---- Called by WatchedMachine

  void BeforeApply(NodeId node, GroupId group, const raft::Entry& entry,
                   const queue::Machine& machine);
  void AfterApply(NodeId node, GroupId group, const raft::Entry& entry,
                  const replication::QueueReplica& replica);
  void OnOutcome(GroupId group, const replication::Outcome& outcome);
  void OnLeads(NodeId node, GroupId group, raft::Term term);
  void OnProposes(NodeId node, GroupId group, raft::LogTime time);
  void OnRemoved(NodeId node, GroupId group);

  // ---- Called for whole nodes

  void Look(Node& node, const replication::Group& group);   // After each pass.
  void Audit(Node& node, const replication::Group& group);  // Less often, because it takes longer.
  // The node has lost some of its state.
  void OnForgot(NodeId node);
  // Returns whether the node was a member when the group was removed.
  bool WasMember(GroupId group, NodeId node) const;
  // Compares with the digest of the first member that applied the entry.
  void CompareDigest(NodeId node, GroupId group, raft::Index index, uint64_t digest);

 private:
  struct Applied {
    uint32_t crc = 0;
    raft::Term term;
  };
  struct Seen {
    std::map<raft::Index, Applied> entries;
    std::map<raft::Index, std::pair<uint64_t, NodeId>> digests;
    std::map<raft::Term, NodeId> leaders;
    std::set<NodeId> removed;
    raft::NodeSet members_when_removed;
    raft::Index last;                      // The last index that any member has applied.
    std::optional<int64_t> log_time_zero;  // The log time at the start of the run.
  };
  void SeeLeader(NodeId node, GroupId group, raft::Term term);
  void OnFirstApplied(GroupId group, const raft::Entry& entry, const queue::Machine& machine);

  World* const world_;
  Timeline* const timeline_;
  std::map<GroupId, Seen> groups_;
  queue::Command command_;
};

}  // namespace warren::cluster_sim
