// RewindWatch: when the logs of this site's queues may have gone backwards.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string_view>

#include "raft/types.h"
#include "standby/flow.h"

namespace warren::broker {

// Returns whether cluster::State::LastHistoryOf() proves that a deleted queue had all entries that
// its reader has.
bool HasLostNothing(std::string_view last_history, standby::Position reader);

// A log loses confirmed entries only if a majority of its nodes stops, or is removed. So a deletion
// needs no proof if the standby has read the queue after the last such event.
//
// Thread safety: a plain value.
class RewindWatch {
 public:
  struct NodeState {
    bool is_reachable = false;
    uint64_t interruptions = 0;  // See Shard::InterruptionsOf().
    friend bool operator==(const NodeState&, const NodeState&) = default;
  };
  void NoteNode(raft::NodeId node, NodeState state, raft::LogTime now);
  // Notes an event that concerns all queues: the start of this node, or a recovery.
  void NoteAll(raft::LogTime now);
  void ForgetEvents();  // Call when the standby begins with the current logs.

  // Returns whether a log with these members may have gone backwards at or after `time`. Without
  // members, it may have been on any node.
  bool MayHaveRewoundSince(raft::LogTime time, std::span<const raft::NodeId> members) const;

 private:
  struct Node {
    NodeState state{};
    raft::LogTime changed_at{};
  };

  std::map<raft::NodeId, Node> nodes_;
  raft::LogTime all_changed_at_;  // 0: never, as for each node.
};

}  // namespace warren::broker
