// LogStore: storage for the logs of all groups of a node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/containers/interval_set.h"
#include "base/histogram.h"
#include "raft/event.h"
#include "raft/recovered.h"
#include "raft/snapshot.h"
#include "raft/types.h"

namespace warren::log {

// The changes of one group that are written in one round: those that a raft::Output requires, or a
// snapshot of the host. Applied in the order of the members here.
struct Write {
  raft::GroupId group;

  std::optional<raft::HardState> hard_state;
  // A leader's snapshot; the log is empty above it afterwards. `bodies` are live entries below it
  // that this node lacked, in ascending order. They can also be written alone, to restore lost
  // entries.
  raft::SnapshotRef install;
  std::vector<raft::Entry> bodies;
  // Remove all entries from this index on.
  std::optional<raft::Index> truncate_from;
  // Contiguous. They replace all entries from the first of them on.
  std::vector<raft::Entry> entries;
  // The host's own snapshot. Entries at or below it are dead unless they are live in the snapshot.
  // Must end at an entry that was submitted before; that entry need not be durable yet. Such a
  // write has no `install`, `truncate_from` or `entries`.
  raft::SnapshotRef snapshot;

  raft::WriteTicket ticket;  // Returned with the completion.
  // Complete the write when it is in memory. For data that may be lost in a power failure; it is
  // written together with later data.
  bool may_be_lost = false;
  // Do not start a round for this write. It goes with the next one, which the caller must ensure.
  bool may_wait = false;
  // Refuse the write while the disk is nearly full. False for writes that free space.
  bool brings_load = false;
  // Accept the write although the queue is full, up to twice its limit. For small writes that work
  // without a disk depends on.
  bool is_urgent = false;
  // With `snapshot`: the approximate size of its live entries. A decrease tells the log that it can
  // free disk space.
  uint64_t live_bytes = 0;
};

struct Completion {
  raft::GroupId group;
  raft::WriteTicket ticket;
  friend bool operator==(const Completion&, const Completion&) = default;
};

// Receives events of the log. Called on the log's threads or, for a log without threads, during
// Submit() and similar calls. The log holds no locks. Must not block.
class LogListener {
 public:
  virtual ~LogListener() = default;
  // The writes are durable, or in memory if may_be_lost was set. For each group in the order of
  // Submit().
  virtual void OnCompleted(std::span<const Completion> completions) = 0;
  // The groups have entries in segments that will retire soon. If they take a snapshot now, dead
  // entries need not be moved.
  virtual void OnRetirementNear(std::span<const raft::GroupId> groups) = 0;
  // The disk has failed to write or sync. No further write will be completed, and pending writes
  // may or may not be on the disk. The node must stop, and recovers when it starts again.
  virtual void OnFailed(const absl::Status& why) = 0;
  // Whether writes with `brings_load` are refused because of lack of disk space.
  virtual void OnSpace(bool short_of_space) = 0;
};

// The recovered state of a group.
struct RecoveredGroup {
  raft::GroupId group;
  raft::HardState hard_state;  // `amnesiac` is set, durably, if necessary.
  raft::SnapshotRef snapshot;  // The latest snapshot, or null.
  raft::EntryHead base;        // The log's entries follow this one.
  raft::EntryId last;          // Equal to base.id if there are no entries.
  raft::TermRuns terms;        // From the first live entry, or base, up to `last`.
  base::IntervalSet live;      // Entries at or below base that the snapshot requires.
  // The damaged entries of `live` and of the log. Their terms are known. Restore them with
  // Write::bodies.
  base::IntervalSet missing;
  // Entries that had been replaced by empty ones, and that the log has found in their
  // files again when it was opened.
  base::IntervalSet returned = {};
};

// Returns a raft::Recovered without `entries`, `applied` and `incarnation`. The host adds them; the
// entries are Read() from base + 1 to last.
raft::Recovered ToRecovered(const RecoveredGroup& group);

enum class DiskSpace : uint8_t {
  kEnough,
  kShort,  // Publishers must stop: see LogConfig::disk_free_min.
  kNone,   // Nothing can be written until there is space for the next segment.
};

// Two equal samples that wait show that the disk has completed nothing in between.
struct LogProgress {
  uint64_t rounds = 0;      // Written and synced.
  bool is_waiting = false;  // A round is being written, or is ready for that.
};

struct LogStats {
  uint64_t rounds = 0;  // Frames written, including seals.
  uint64_t seals = 0;
  uint64_t bytes_written = 0;  // Written to segments.
  uint64_t user_bytes = 0;     // Payloads of the accepted entries.
  uint64_t syncs = 0;
  base::Histogram sync_nanoseconds;
  uint64_t user_bytes_retired = 0;        // Payloads in retired segments.
  uint64_t user_bytes_moved = 0;          // The part of them that was moved to the store.
  uint64_t store_bytes_moved = 0;         // Written to the store by retirements.
  uint64_t store_bytes_compacted = 0;     // Written to the store by compactions.
  uint64_t entry_file_bytes_written = 0;  // Written to entry files.
  uint64_t entry_file_bytes_on_disk = 0;  // In entry files; a part of `bytes_on_disk`.
  uint64_t segments = 0;                  // Full or being written.
  uint64_t segments_free = 0;
  uint64_t bytes_on_disk = 0;
  uint64_t cache_bytes = 0;
  uint64_t refused = 0;  // Refused submissions.
  uint64_t groups = 0;   // Groups on disk.
  bool short_of_space = false;
  uint64_t memory_groups = 0;  // Groups in memory.
  uint64_t memory_bytes = 0;   // Memory of these groups: entries and snapshot states.
};

// One per node. Writes of all groups are collected into rounds; each round is written and synced as
// a whole. Writes of a group complete in the order of submission. Reads include submitted writes
// that are not durable yet.
//
// Errors of Submit() and Create(); a refused write changes nothing:
//   NOT_FOUND           the group does not exist;
//   ALREADY_EXISTS      Create(): the group exists;
//   RESOURCE_EXHAUSTED  the queue is full or the disk is nearly full: try again later;
//   INVALID_ARGUMENT    the write is invalid: for example, it is too large, there is a gap between
//                       entries, or a snapshot does not match the log;
//   ABORTED             the log has failed (LogListener::OnFailed).
//
// Thread safety: any thread.
class LogStore {
 public:
  virtual ~LogStore() = default;

  // Creates a group with the hard state, snapshot and entries of `first`. Requires: `first.base` is
  // the end of the snapshot. Completes like a write.
  virtual absl::Status Create(raft::GroupId group, const raft::Recovered& first,
                              raft::WriteTicket ticket) = 0;
  // Creates a group that is stored in memory only. It is never synced and ends with the process.
  // Returns UNIMPLEMENTED if this log does not support it.
  virtual absl::Status CreateInMemory(raft::GroupId group, const raft::Recovered& first,
                                      raft::WriteTicket ticket);
  // Creates a group in memory also on disk, with its hard state and snapshot but without entries.
  // Completes like a write. From then on, Submit() and Describe() concern the disk, and the caller
  // must write the entries there. Reads still find those in memory. Returns UNIMPLEMENTED if this
  // log does not support it.
  virtual absl::Status BeginMoveToDisk(raft::GroupId group);
  virtual void FinishMoveToDisk(raft::GroupId /*group*/) {}  // Frees the memory.
  // Removes the group immediately; its disk space is freed later. Completes like a write.
  virtual absl::Status Destroy(raft::GroupId group, raft::WriteTicket ticket) = 0;
  // Moves the contents out of `write`, unless the write is refused.
  virtual absl::Status Submit(Write&& write) = 0;

  // Returns contiguous entries from `first` up to at most `last`, limited to `bytes_max`
  // (raft::AccountedBytes) but at least one. May read from the disk. Returns NOT_FOUND if `first`
  // does not exist or is dead, and DATA_LOSS if it is damaged. Damaged entries are listed in
  // RecoveredGroup::missing; newly detected ones are added there.
  virtual absl::StatusOr<std::vector<raft::Entry>> Read(raft::GroupId group, raft::Index first,
                                                        raft::Index last, size_t bytes_max) = 0;
  // Returns single entries, also below the snapshot, in the given order. Returns the same errors if
  // any of them is not available.
  virtual absl::StatusOr<std::vector<raft::Entry>> ReadSparse(
      raft::GroupId group, std::span<const raft::Index> indexes) = 0;

  // Returns the current state, including submitted writes.
  virtual absl::StatusOr<RecoveredGroup> Describe(raft::GroupId group) = 0;

  // Does not wait for writes to the disk.
  virtual LogStats GetStats() = 0;
  // Does not wait.
  virtual DiskSpace GetDiskSpace() const { return DiskSpace::kEnough; }
  // While `wanted` is true, the log frees the space of unneeded entries soon, not only when new
  // entries need it. Costs additional writes. Does not wait.
  virtual void WantDiskSpace(bool /*wanted*/) {}
};

}  // namespace warren::log
