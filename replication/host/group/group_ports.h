// GroupPorts: the services that a shard provides to its groups.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "raft/message.h"
#include "raft/output.h"
#include "replication/host/group/fetch_message.h"
#include "replication/host/group/fetch_rate_limiter.h"
#include "replication/host/haste.h"
#include "replication/liveness/connectivity.h"
#include "replication/log/log_store.h"
#include "replication/protocol/message.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// Identifies the purpose of a read when its result arrives.
struct ReadTag {
  enum class Purpose : uint8_t { kCatchUp, kMachine, kFetch };
  Purpose purpose = Purpose::kCatchUp;
  uint64_t number = 0;
};

class Group;

// Observes all groups of a shard. Its functions must not change a group.
class GroupWatcher {
 public:
  virtual ~GroupWatcher() = default;
  // Also for Raft's own entries. `previous` is the entry that was applied or restored before.
  virtual void OnApplied(const Group& group, raft::Index previous, const raft::Entry& entry) = 0;
  virtual void OnChanged(GroupId group) = 0;  // It may have changed in any way, or be gone.
};

// Borrowed; must outlive the groups. No function calls back before it returns. Messages may be
// lost.
class GroupPorts {
 public:
  virtual ~GroupPorts() = default;

  virtual NodeId self() const = 0;
  virtual Incarnation incarnation() const = 0;
  virtual const base::Clock& clock() const = 0;
  // Returns the cluster's log clock, or nothing until enough nodes are known. See
  // liveness/clock_choice.h.
  virtual std::optional<raft::LogTime> ClusterTime() const = 0;
  virtual raft::LogTime EstimatedTime() const = 0;  // ClusterTime(), or else the node's own.
  // Returns true for a few seconds after the start, while ClusterTime() is unknown. An entry would
  // get the time before the downtime, and its messages would then expire early.
  virtual bool AwaitsClock() = 0;
  // Returns the cluster's wall clock minus its log clock.
  virtual absl::Duration ClockCorrection() const = 0;
  virtual log::LogStore& log() = 0;
  // Returns a logger for lines about this group. It adds the queue's name, if known.
  virtual base::Logger LoggerOf(GroupId group) const = 0;

  // Moves the contents out of `message`. Returns false if the message was dropped immediately.
  virtual bool SendRaft(GroupId group, raft::Message& message, Haste haste) = 0;
  // Returns true if the node will soon start a round that the group's new entries can wait for.
  virtual bool JoinRound(size_t members) = 0;
  virtual void SendFetch(NodeId to, GroupId group, const FetchRequest& request) = 0;
  virtual void SendFetched(NodeId to, GroupId group, const FetchAnswer& answer) = 0;
  virtual void SendToSession(NodeId to, ShardNo shard, GroupId group, SessionMessage message) = 0;

  // Start a read of the group's log. The results arrive in Group::OnRead(), possibly in another
  // order.
  virtual void Read(GroupId group, ReadTag tag, raft::Index first, raft::Index last,
                    size_t bytes_max) = 0;
  virtual void ReadSparse(GroupId group, ReadTag tag, std::vector<raft::Index> indexes) = 0;

  virtual bool Trusts(NodeId node) const = 0;
  virtual const Connectivity& connectivity() const = 0;
  // Returns the nodes that this node reaches, directly or through another one, and itself.
  virtual const raft::NodeSet& reached() const = 0;
  using NodeFn = absl::FunctionRef<void(NodeId, NodeNews, Incarnation)>;
  // Calls `tell` for each node, including this one, with kTrusted or kSuspected.
  virtual void ForEachNode(NodeFn tell) const = 0;
  // The limits for fetching missing entries, shared by all groups of the shard.
  virtual FetchRateLimiter& fetch_budget() = 0;
  // Returns false while too many bytes wait to be written: proposals are then refused.
  virtual bool HasRoom() const = 0;
  // Returns whether any write of the shard waits because the log accepts no more.
  virtual bool HasRefusedWrites() const = 0;
  // Returns the version of formats that all nodes can read; see protocol/versions.h.
  virtual uint32_t protocol() const = 0;
  // Returns false while publishers must wait because the disk is short of space.
  virtual bool TakesMessages() const = 0;

  // The buffer for outputs of Raft cores. Shared by all groups of a shard; empty between calls of
  // Group::Pump().
  virtual raft::Output& output() = 0;
  virtual GroupWatcher* watcher() const = 0;  // Null if there is none.

  // Schedules the group for processing in this pass or the next one.
  virtual void Touch(GroupId group) = 0;
  // The group was removed permanently. The shard destroys it and records its number.
  virtual void OnRemoved(GroupId group) = 0;
  // The group has moved from memory to disk; see RemovedGroups::KeepAtRestart().
  virtual absl::Status KeepAtRestart(GroupId group) = 0;
  // A replica has won an election after its group had lost its leader. Transfers do not count.
  virtual void OnElected() = 0;
};

}  // namespace warren::replication
