// GroupState: the log's state of one group.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "base/containers/interval_set.h"
#include "base/containers/ring.h"
#include "raft/snapshot.h"
#include "raft/term_runs.h"
#include "raft/types.h"
#include "replication/log/entry_location_index.h"
#include "replication/log/files/entry_file_set.h"
#include "replication/log/log_store.h"
#include "replication/log/store/group_record.h"
#include "replication/log/wal/types.h"

namespace warren::log {

// The shape of a group's log (where it begins and ends, its terms, what is missing), including all
// submitted writes, and the locations of its entries:
//
//     sparse: snapshot->live          in the store       in segments    in segments and recent
//   |-----------------------------|-------------------|--------------|------------------------|
//                                base              (retired)                                last
//
// Also used for replaying a log; see Replay below. Performs no I/O.
//
// Invariants: base <= last; the terms of base .. last are known; `missing` is a subset of the
// needed entries. Thread safety: a plain value.
class GroupState {
 public:
  GroupState(GroupNo no, raft::GroupId id);
  explicit GroupState(GroupRecord record);

  GroupNo no() const { return no_; }
  raft::GroupId id() const { return id_; }

  // ---- Changes. They do not include the entries' locations or recent entries.

  void SetHardState(const raft::HardState& hard_state) { hard_state_ = hard_state; }
  void SetCommit(raft::Index commit) { hard_state_.commit = commit; }
  // Replaces all entries from `first` on with [first, first + count) of `term`. Requires: base <
  // first <= last + 1, and `term` is not lower than that of the previous entry.
  void Append(raft::Index first, uint64_t count, raft::Term term);
  void TruncateFrom(raft::Index first);  // Requires: base < first.
  void BringBack(raft::Index first, uint64_t count);
  // Sets this replica's own snapshot. Requires: CanCover().
  void TakeSnapshot(raft::SnapshotRef snapshot);
  // Installs a leader's snapshot; the log is then empty above it. Entries that it requires and that
  // are not here become missing. Returns the entries below it that remain: they are live and
  // identical in both histories. Forgets the locations of all others below it.
  base::IntervalSet Install(raft::SnapshotRef snapshot);
  void Lose(raft::Index index) { missing_.Insert(index.value()); }
  // Records that entry files lack these entries. Ignores those that are dead or have a newer copy
  // in a segment. Returns the number of new losses.
  uint64_t LoseInFiles(base::IntervalSet indexes);
  // The same for all entries whose entry file does not exist. The record omits these losses, so
  // that they end if the file is back at the next start.
  uint64_t LoseWithoutFile();
  // Reads these entries from their entry files again, instead of their replacements.
  void ReturnToFiles(const base::IntervalSet& indexes);

  // Returns whether a snapshot that ends at `end` matches this log.
  bool CanCover(raft::EntryId end) const;

  // ---- Replay. The record already includes frames up to `as_of`. For these, replay changes only
  //      the part of the log that is not in the store.
  FrameNo as_of() const { return as_of_; }
  void ReplayEntries(FrameNo frame, raft::Index first, uint64_t count, raft::Term term);
  void ReplayTruncate(FrameNo frame, raft::Index first);
  // ReplayInstall(): `snapshot` is null if it could not be read. All entries up to `end` that are
  // not in the log are then missing, and the group is amnesiac unless an earlier recovery has
  // already handled that (`handled`).
  void ReplayBodies(FrameNo frame, raft::Index first, uint64_t count);
  void ReplayInstall(FrameNo frame, raft::EntryId end, raft::SnapshotRef snapshot, bool handled);
  void FinishReplay();

  // ---- State

  const raft::HardState& hard_state() const { return hard_state_; }
  const raft::EntryHead& base() const { return base_; }
  raft::EntryId Last() const {
    return {.index = terms_.last(), .term = *terms_.TermAt(terms_.last())};
  }
  std::optional<raft::Term> TermAt(raft::Index index) const { return terms_.TermAt(index); }
  const raft::TermRuns& terms() const { return terms_; }
  const raft::SnapshotRef& snapshot() const { return snapshot_; }
  const base::IntervalSet& missing() const { return missing_; }
  bool IsLive(raft::Index index) const;    // At or below base, and required by the snapshot.
  bool IsNeeded(raft::Index index) const;  // Live, or above base and at or below last.
  RecoveredGroup Describe() const;

  EntryLocationIndex& places() { return places_; }
  const EntryLocationIndex& places() const { return places_; }
  // Contiguous, up to last; see RecentEntries.
  base::Ring<raft::Entry>& recent() { return recent_; }
  const base::Ring<raft::Entry>& recent() const { return recent_; }

  // ---- Retirement

  // Returns the record for the store after all frames up to `retired` have moved there, without any
  // later entries.
  GroupRecord RecordUpTo(FrameNo retired, FrameNo as_of) const;
  uint64_t NeededInStore() const;  // The number of needed entries up to `stored_last`.

  // The first frame with a change, except new entries, that the store lacks; 0 if there is none.
  FrameNo untold_from;
  raft::EntryId snapshot_in_store;
  raft::Index stored_last;    // The store may contain entries up to here, including replaced ones.
  uint64_t recent_epoch = 0;  // For RecentEntries.
  std::optional<uint64_t> live_bytes;  // Of the last snapshot; see Write::live_bytes.
  // Unneeded entries below this index in segments may belong to another history.
  raft::Index history_from;
  // Restored entries that are not written yet.
  std::map<raft::Index, raft::Entry> unwritten_bodies;
  bool uses_files = false;  // See LogPlatform::uses_files. Changes only while recent() is empty.
  EntryFileSet entry_files;

 private:
  raft::Index Floor(FrameNo frame) const;
  void KeepRecordedLosses(FrameNo frame);
  void DropDead();
  void CheckInvariants() const;

  GroupNo no_;
  raft::GroupId id_;
  FrameNo as_of_;
  raft::Index recorded_last_;
  base::IntervalSet recorded_missing_;
  bool lost_install_ = false;
  raft::HardState hard_state_;
  raft::EntryHead base_;
  raft::TermRuns terms_{raft::EntryId{}};
  raft::SnapshotRef snapshot_;
  base::IntervalSet missing_;
  base::IntervalSet without_file_;  // See LoseWithoutFile().
  base::IntervalSet returned_;      // See RecoveredGroup.
  EntryLocationIndex places_;
  base::Ring<raft::Entry> recent_;
};

}  // namespace warren::log
