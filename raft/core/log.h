// Log: the entries of one group.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "absl/status/statusor.h"

#include "base/containers/interval_set.h"
#include "base/containers/ring.h"
#include "raft/event.h"
#include "raft/planted_bug.h"
#include "raft/recovered.h"
#include "raft/snapshot.h"
#include "raft/term_runs.h"
#include "raft/types.h"

namespace warren::raft {

// The result of appending a leader's batch. A mismatch is normal while a new leader searches for
// the last common entry, so it is not reported as an absl::Status.
struct AppendResult {
  bool accepted = false;
  Index last;                       // If accepted: the last index of the batch.
  std::optional<EntryId> replaced;  // The first local entry that was replaced, with its old term.
};

// Tracks which entries exist, which are durable on this node, and which are committed.
//
//       sparse: only Live()     on disk only      in memory
//   |-----------------------|----------------|------------------------------|
//                     Base().index      evicted              Last().index
//   Within (base, last]: DurableIndex() <= HandedIndex(). Entries up to DurableIndex() are on disk;
//   entries up to HandedIndex() have been handed out for writing.
//
// Does no I/O and does not know the peers. TakeUnwritten() returns the entries to write, and
// MarkDurable() records that they are written. The leader decides which entries are committed.
//
// Invariants, checked after every change, in release builds too:
//   - Base().index <= CommitIndex() <= Last().index; likewise for DurableIndex(). CommitIndex() may
//     exceed DurableIndex(): other nodes can commit an entry before it is written here.
//   - DurableIndex() <= HandedIndex() <= Last().index.
//   - Indexes are contiguous from Base().index + 1; terms never decrease. The term of every index
//     from the first live one on is known.
//   - Entries at or below CommitIndex() are never replaced.
// Errors: Recover() returns a Status, because data read from disk can be damaged. Violating a
// "Requires" stops the process.
//
// Thread safety: belongs to one shard; call it only on that shard's thread.
class Log {
 public:
  // Builds the log from the state found on disk and moves it out of `recovered`. Returns DATA_LOSS
  // if the parts are inconsistent.
  static absl::StatusOr<Log> Recover(Recovered& recovered);

  // Appends `batch`, which follows `prev` in the leader's log, and replaces conflicting local
  // entries. Idempotent: a batch that the log already contains changes nothing.
  //
  // Requires: the batch is contiguous, prev.index >= CommitIndex(), and no committed entry
  // conflicts. With the planted bug kAppendIgnoresTerm, the term of `prev` is ignored.
  AppendResult TryAppend(EntryId prev, std::span<const Entry> batch,
                         PlantedBug bug = PlantedBug::kNone);

  // Appends an entry of this leader and returns the assigned id. The entry's time is raised to that
  // of the last entry if it is lower, because log time must not decrease when the leader and its
  // clock change. Requires: term is not below that of the last entry.
  EntryId Append(Term term, Entry entry, PlantedBug bug = PlantedBug::kNone);

  // Appends the entries that have not been written yet to `out`. Afterwards HandedIndex() ==
  // Last().index.
  void TakeUnwritten(std::vector<Entry>& out);
  bool HasUnwritten() const { return handed_ < Last().index; }
  // Records that the write identified by `ticket` is durable: the entries and snapshot returned by
  // TakeUnwritten() and TakePendingSnapshot(), and everything before them. Ignores the entries if,
  // since Ticket(), the term has changed or entries were replaced (WriteEpoch).
  //
  // Comparing the term of the last entry would not be enough: a third leader can restore the first
  // leader's entry while the second leader's entry is still being written.
  void MarkDurable(const WriteTicket& ticket, PlantedBug bug = PlantedBug::kNone);
  // The ticket for writing everything that is unwritten now. Call it before TakeUnwritten().
  WriteTicket Ticket() const;
  // Invalidates the tickets of writes in progress. Called when the term changes.
  void StartWriteEpoch() { epoch_ = epoch_ + 1; }

  void CommitTo(Index index);  // Never decreases. Requires: index <= Last().index.

  // Removes the entries up to `index`, except the live entries of the latest snapshot. Requires:
  // index is committed, durable, and covered by LatestSnapshot().
  void CompactTo(Index index);
  // Drops the entries up to `index` from memory. Requires: committed and durable.
  void EvictTo(Index index);

  // Sets the snapshot for members whose next entries are no longer in the log.
  void OfferSnapshot(SnapshotRef snapshot);
  const SnapshotRef& LatestSnapshot() const { return snapshot_; }

  // Replaces the whole log by a snapshot from the leader. The snapshot is pending until
  // MarkDurable() reports it as written.
  void Restore(SnapshotRef snapshot);
  bool HasPendingSnapshot() const { return pending_ != Pending::kNone; }
  bool HasUnwrittenSnapshot() const { return pending_ == Pending::kUnwritten; }
  SnapshotRef TakePendingSnapshot();

  // Appends the entries from `first` to `last` to `out`, up to `bytes_max` (AccountedBytes). Always
  // appends at least one entry, so that an oversized entry cannot block replication. Requires:
  // InMemory(first).
  void ReadFrom(Index first, Index last, size_t bytes_max, std::vector<Entry>& out) const;
  bool InMemory(Index index) const { return index > evicted_.id.index && index <= Last().index; }
  const Entry& At(Index index) const;  // Requires: InMemory(index).
  Index FirstInMemory() const { return evicted_.id.index + 1; }

  // nullopt if `index` is beyond the log or below the first live entry.
  std::optional<Term> TermAt(Index index) const { return terms_.TermAt(index); }
  bool Holds(EntryId id) const { return TermAt(id.index) == id.term && id.index >= base_.index; }
  // Returns the largest entry at or below `index` with a term not above `term`: the last place
  // where a log that ends with (index, term) can agree with this one. The term is 0 if there
  // is none from Base() on, or if `index` is outside the log.
  EntryId FindCandidateMatch(Index index, Term term) const;
  // True if a log that ends with `other` is at least as up to date as this one (Raft paper section
  // 5.4.1).
  bool IsUpToDate(EntryId other) const;

  EntryId Base() const { return base_; }
  EntryId Last() const { return LastHead().id; }
  LogTime LastTime() const { return LastHead().time; }
  Index CommitIndex() const { return commit_; }
  Index DurableIndex() const { return durable_; }
  Index HandedIndex() const { return handed_; }
  WriteEpoch Epoch() const { return epoch_; }
  const base::IntervalSet& Live() const { return live_; }

 private:
  enum class Pending : uint8_t { kNone, kUnwritten, kWriting };

  Log() = default;
  EntryHead LastHead() const { return entries_.empty() ? evicted_ : entries_.back().Head(); }
  void Replace(Index from);
  void PushBack(Entry entry);
  void CheckInvariants() const;

  EntryId base_;
  EntryHead evicted_;          // The entry before the first one in memory; at or above base_.
  base::Ring<Entry> entries_;  // entries_[i].id.index == evicted_.id.index + 1 + i.
  TermRuns terms_;             // Covers the range from base_ or the first live entry up to Last().
  base::IntervalSet live_;
  Index commit_;
  Index durable_;
  Index handed_;
  WriteEpoch epoch_;
  SnapshotRef snapshot_;
  Pending pending_ = Pending::kNone;
};

}  // namespace warren::raft
