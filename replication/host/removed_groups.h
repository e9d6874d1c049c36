// RemovedGroups: the numbers of removed and lost groups.
#pragma once

#include <cstdint>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"

#include "base/containers/interval_set.h"
#include "raft/types.h"
#include "replication/host/planted_bug.h"
#include "replication/log/log_store.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// The group of the log that stores data of the node itself. Never used for a group of the cluster.
inline constexpr GroupId kNodeGroup(UINT64_MAX);

// Prevents a delayed message, or a member that was offline, from creating a removed group again.
// Stored in the log: the record of a removal is durable no later than the deletion of the group's
// log that follows it.
//
// A group in memory is recorded when it is created. It ends with the process, and the restarted
// node must not create it again (docs/decisions/0017).
//
// All numbers are written each time. Consecutive ones take almost no space. So the application
// should also add the groups that were only on other nodes.
//
// If a node loses its log but not its identity, it may have lost any group. A replica that is
// created again must not vote like a new one (docs/decisions/0015). This node makes that decision,
// because the node that orders the creation cannot detect the loss. Thread safety: any thread.
class RemovedGroups {
 public:
  enum class Start : uint8_t { kFirst, kLater };  // Of the node with this directory.

  explicit RemovedGroups(HostBug bug) : bug_(bug) {}

  // `found` is the recovered state of kNodeGroup. If it is null, Open() creates that group. If it
  // is null although the node has started before, the node has lost its log.
  absl::Status Open(log::LogStore* log, const log::RecoveredGroup* found, Start start);

  bool Holds(GroupId group) const;
  // Returns whether this node may have lost a replica of the group.
  bool MayHaveLost(GroupId group) const;
  // Returns whether this node cannot have had a replica of the group, even if its directory was
  // restored from an older copy: the group did not exist when the node started.
  bool IsNew(GroupId group) const;
  // Declares that groups numbered `first` or higher did not exist when the node started. Call after
  // each start. Before this call, MayHaveLost() is true for all groups if the log was lost.
  void SetFirstNew(GroupId first);
  // Records a removed group. Returns RESOURCE_EXHAUSTED if the log has no room at present.
  absl::Status RecordRemoved(GroupId group);
  // Records a group that counts as removed after the next restart of the node. RecordRemoved() then
  // needs no write. Returns the same errors.
  absl::Status RecordRemovedAtRestart(GroupId group);
  // Reverts RecordRemovedAtRestart(). Returns the same errors.
  absl::Status KeepAtRestart(GroupId group);
  // Call when another node has the group. If it counts as removed only because it was in memory,
  // it has moved to the disk since, and this directory is an older copy. It then counts as lost.
  void NoteReplicaElsewhere(GroupId group);
  // Records that MayHaveLost() is true for the group. Returns the same errors.
  absl::Status RecordLost(GroupId group);
  // Adds a group that no node has any more. Stored by the next record of another group.
  void Add(GroupId group);

 private:
  absl::Status WriteWith(GroupId group) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Write(base::IntervalSet gone) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const HostBug bug_;
  log::LogStore* log_ = nullptr;
  mutable absl::Mutex mutex_;
  // The number of each removed group, and number + kLost for each group that may be lost.
  // Also a mark for each group that has ended with an earlier process; see MemoryMarkOf().
  base::IntervalSet gone_ ABSL_GUARDED_BY(mutex_);
  // Recorded as removed for the next start, but still in use.
  base::IntervalSet removed_at_restart_ ABSL_GUARDED_BY(mutex_);
  GroupId first_new_ ABSL_GUARDED_BY(mutex_);  // None until SetFirstNew().
  raft::Index version_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::replication
