// MemoryGroup: the log of one group in memory.
#pragma once

#include <cstddef>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/containers/ring.h"
#include "replication/log/group_state.h"
#include "replication/log/log_store.h"

namespace warren::log {

// Contains only the needed entries:
//
//     entries that the snapshot requires      tail: all entries
//   |--- . . -- . ------- . . --------|=====================|
//                                   base                  last
//
// A snapshot immediately frees the entries that it does not require. Thread safety: a plain value.
class MemoryGroup {
 public:
  explicit MemoryGroup(raft::GroupId id) : shape_(GroupNo(), id) {}

  // See LogStore::Submit(). Changes nothing if it returns INVALID_ARGUMENT.
  absl::Status Carry(Write&& write);

  // See LogStore::Read().
  absl::StatusOr<std::vector<raft::Entry>> Read(raft::Index first, raft::Index last,
                                                size_t bytes_max) const;
  RecoveredGroup Describe() const { return shape_.Describe(); }

  // Returns the sum of raft::AccountedBytes and the size of the snapshot's state.
  size_t bytes() const {
    const raft::SnapshotRef& snapshot = shape_.snapshot();
    return entry_bytes_ + (snapshot == nullptr ? 0 : snapshot->state.size());
  }

 private:
  void Install(raft::SnapshotRef snapshot);
  void BringBack(std::vector<raft::Entry> bodies);
  void TruncateFrom(raft::Index first);
  void Append(std::vector<raft::Entry> entries);
  void TakeSnapshot(raft::SnapshotRef snapshot);
  void Keep(raft::Entry entry);
  void Drop(const base::IntervalSet& dead);
  const raft::Entry* Find(raft::Index index) const;
  absl::Status WhyNot(raft::Index index) const;

  GroupState shape_;  // Its locations and recent entries are not used.
  absl::btree_map<raft::Index, raft::Entry> kept_;
  base::Ring<raft::Entry> tail_;
  size_t entry_bytes_ = 0;
};

}  // namespace warren::log
