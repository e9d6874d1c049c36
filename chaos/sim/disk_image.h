// DiskImage: the content that a member's disk would have after a power failure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "raft/core/core.h"
#include "raft/types.h"

namespace warren::sim {

// Live entries below the base of the log, by index.
using Bodies = std::map<raft::Index, raft::Entry>;

// One write: the data of a raft::Output, or a snapshot taken by the host. The records are written
// in the order of the fields here; each entry is one record.
struct DiskWrite {
  struct Install {
    raft::SnapshotRef snapshot;
    Bodies bodies;  // Those that the member did not have.
  };
  struct Compaction {
    raft::SnapshotRef snapshot;
    raft::Index compact_to;  // The new base of the log; at most the snapshot's index.
  };

  std::optional<raft::HardState> hard_state{};
  std::optional<Install> install{};
  std::vector<raft::Entry> entries{};
  std::optional<Compaction> compaction{};
  bool sync = false;  // Must be durable when it is reported as done.

  bool IsEmpty() const { return Records() == 0; }
  size_t Records() const;
};

// The durable state of a member, which is the only state that survives a crash of its node.
//
//        bodies_             entries_
//   | .   ..  .  . |#######################|
//              base_                     Last()
//
// Invariants: entries_ are contiguous from base_ on; snapshot_ ends at or above base_; bodies_ are
// at or below base_ and live in snapshot_.
class DiskImage {
 public:
  // The disk of a member of a new group. `boot` is the initial snapshot of the group, if there is
  // one.
  DiskImage(raft::Membership membership, raft::SnapshotRef boot);

  void Apply(const DiskWrite& write) { ApplyTorn(write, write.Records()); }
  // Applies only the first `records` of a write. The commit index of the write is then ignored,
  // because it may refer to missing entries.
  void ApplyTorn(const DiskWrite& write, size_t records);

  // Makes the entries from `first` on unreadable, and with `vote_too` also the vote. The member is
  // marked as amnesiac, because it may have forgotten acknowledgements and votes. Requires: `first`
  // is above the snapshot.
  void Rot(raft::Index first, bool vote_too);

  // Returns the state for a restart and increments the incarnation.
  raft::Recovered Recover();

  const raft::HardState& hard_state() const { return hard_state_; }
  const raft::EntryHead& base() const { return base_; }
  const raft::SnapshotRef& snapshot() const { return snapshot_; }
  const std::deque<raft::Entry>& entries() const { return entries_; }
  const raft::Membership& membership() const;  // As of the snapshot.
  raft::EntryId Last() const { return entries_.empty() ? base_.id : entries_.back().id; }
  std::optional<raft::Term> TermAt(raft::Index index) const;  // nullopt outside of [base, Last()].
  // Returns the entry at `index`; null if it is not on this disk.
  const raft::Entry* Find(raft::Index index) const;
  // True if the entry `id` survives a crash, possibly as part of the snapshot.
  bool Holds(raft::EntryId id) const;
  raft::Index SnapshotIndex() const;
  // Returns the stored commit index, limited to a valid value: it is only a hint and may be lower
  // than the snapshot's index.
  raft::Index CommitHint() const;
  // The last entry on this disk before it lost entries; index 0 if it never did. Until the member
  // has recovered, other members may still rely on its acknowledgements up to this entry.
  raft::EntryId forgotten() const { return forgotten_; }

 private:
  void ApplyInstall(const DiskWrite::Install& install);
  void ApplyEntry(const raft::Entry& entry);
  void ApplyCompaction(const DiskWrite::Compaction& compaction);
  void CheckInvariants() const;

  raft::Membership first_membership_;
  raft::HardState hard_state_;
  raft::SnapshotRef snapshot_;
  raft::EntryHead base_;
  std::deque<raft::Entry> entries_;
  Bodies bodies_;
  raft::Incarnation incarnation_;
  raft::EntryId forgotten_;
};

}  // namespace warren::sim
