// StateMachine: the interface for the state that a group replicates.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "base/bytes.h"
#include "base/containers/interval_set.h"
#include "raft/event.h"
#include "raft/node_set.h"
#include "raft/snapshot.h"
#include "raft/types.h"
#include "replication/protocol/message.h"
#include "replication/protocol/types.h"
#include "replication/protocol/versions.h"

namespace warren::replication {

// The functions that a group provides to its state machine. The group outlives the state machine.
// No function calls the state machine before it returns.
class GroupHandle {
 public:
  virtual ~GroupHandle() = default;

  virtual GroupId group() const = 0;
  virtual NodeId self() const = 0;
  virtual raft::NodeSet Members() const = 0;  // Voters and learners.
  // Returns whether the node's disk hangs. The node is still trusted.
  virtual bool IsStalled(NodeId /*node*/) const { return false; }
  // Returns the log time for the next proposal. Advances while this member leads.
  virtual raft::LogTime Clock() const = 0;
  struct Times {
    raft::LogTime log;     // Clock().
    absl::Time wall;       // The cluster's wall clock at the same moment.
    bool is_slow = false;  // The log is ahead, so its time advances a tenth slower.
  };
  // Returns nothing while the clocks of the cluster are unknown.
  virtual std::optional<Times> ReadTimes() const { return std::nullopt; }

  // Appends one entry for each payload if this member leads; all of them or none. Returns kBusy if
  // the group or the node has too many pending writes.
  virtual raft::StepResult Propose(std::span<const SealedPayload> payloads) = 0;
  // Returns false while entries that store messages must wait, because the disk is short of space.
  // Entries that acknowledge messages are still accepted, since they free space.
  virtual bool TakesMessages() const { return true; }
  // Returns the latest protocol version that all readers of the log support. A leader uses it to
  // choose what it proposes. Apply() must not use it, since members learn it at different times.
  virtual uint32_t protocol() const { return kProtocolMax; }
  // Returns a random number above 0 that this replica has drawn at its start. Unlike a term, it
  // does not repeat after the disks were restored.
  virtual uint64_t nonce() const { return 1; }

  // Returns how many live entries this replica has given up since the last call.
  virtual uint64_t TakeLostEntries() { return 0; }

  // Reads single entries from memory or disk. The result arrives in StateMachine::OnRead() with the
  // same `tag`. Results of several calls may arrive in any order.
  virtual void Read(uint64_t tag, std::vector<raft::Index> indexes) = 0;
  // Returns an upper bound for the size of an applied entry, or 0 if none is known.
  virtual uint64_t EntryBytesMax(raft::Index /*index*/) const { return 0; }

  // Sends a message to a session on any node, including this one. It may be lost.
  virtual void Send(NodeId to, ShardNo shard, SessionMessage message) = 0;

  // Call when an applied entry has permanently deleted the queue. Every member's machine calls it
  // once, whether it leads or not.
  virtual void Removed() = 0;
};

// The state that results from the entries of a group's log, and the services that the leader
// provides with it. All functions are called on one thread.
//
// Apply() must be deterministic: equal entries result in equal state on all members. Only the
// leader sends the resulting answers and deliveries.
class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // Called in the order of the log. Indexes may be missing, for entries that are not for the
  // machine. Never called for an entry that the state already includes.
  virtual void Apply(const raft::Entry& entry) = 0;
  // Returns the answer to the request that has caused the last applied entry. Called on all members
  // directly after Apply(), if the entry was proposed with a ticket.
  virtual Reply LastResult() const { return {}; }
  // Called on the leader when an executed request is repeated. Returns true if the machine will
  // send `result` itself; otherwise the group sends it at once.
  virtual bool DelaysResult(NodeId /*to*/, ShardNo /*shard*/, const Reply& /*result*/) {
    return false;
  }

  // The state after the last Apply(), and the entries that must remain readable: those that the
  // state refers to, and those that this member needs for a pending delivery (claims).
  struct Image {
    base::IntervalSet live;
    std::string state;
  };
  virtual Image TakeImage() = 0;
  // Returns whether this member needs entries for pending deliveries.
  virtual bool HasClaims() const { return false; }
  // Returns whether the state refers to this applied entry. Claims do not count.
  virtual bool IsLive(raft::Index index) const = 0;
  // Returns the approximate number of bytes of entries that the state refers to; 0 if unknown. Must
  // be fast, since it is called often.
  virtual uint64_t LiveBytes() const { return 0; }
  // Replaces the state. Returns DATA_LOSS if `state` is invalid.
  virtual absl::Status Restore(std::string_view state) = 0;
  // For a copy, instead of Restore(): begins with the state of the queue or stream that its group
  // has been until the entry `index`. `note` is that of the request BecomeCopy.
  virtual absl::Status Succeed(std::string_view /*state*/, const base::Bytes& /*note*/,
                               raft::Index /*index*/) {
    return absl::UnimplementedError("this state machine cannot succeed another one");
  }
  // Equal states have equal digests.
  virtual uint64_t Digest() const = 0;

  // This member is the leader and has applied all entries that were committed before its election.
  virtual void StartLeading(raft::Term term) = 0;
  // This member is no longer the leader. `leader` is the new one, if known.
  virtual void StopLeading(NodeId leader) = 0;

  // A message from a session. Also called on members that do not lead; `leader` is the current
  // leader.
  virtual void OnMessage(NodeId from, NodeId leader, SessionMessage message) = 0;
  virtual void OnRead(uint64_t tag, absl::StatusOr<std::vector<raft::Entry>> entries) = 0;

  // Called only while this member leads: after StartLeading() for each node, including this one,
  // with kTrusted or kSuspected; then for each change. `incarnation` is the node's current one, or
  // 0 if unknown.
  virtual void OnNode(NodeId node, NodeNews news, Incarnation incarnation) = 0;

  // Only while leading: returns when to call OnDeadline(), in log time. It may also be called
  // earlier.
  virtual std::optional<raft::LogTime> NextDeadline() const = 0;
  virtual void OnDeadline() = 0;

  // Called at the end of each pass of the shard's event loop. Sends the collected messages.
  virtual void Flush() = 0;
};

}  // namespace warren::replication
