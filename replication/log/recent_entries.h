// RecentEntries: a cache of the newest entries of all groups.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "absl/functional/function_ref.h"

#include "raft/types.h"
#include "replication/log/group_state.h"
#include "replication/log/wal/types.h"

namespace warren::log {

// The entries are stored in their group's ring (GroupState::recent), contiguous up to the last one.
// This class evicts them, the oldest of all groups first, when they exceed the limit. Entries that
// are not written yet are never evicted, because there is no other copy; so the cache can exceed
// its limit by the size of the queued writes.
//
// Thread safety: a plain value.
class RecentEntries {
 public:
  // The memory of an entry apart from its payload: its slot in a ring that may be half empty, its
  // turn, and the allocations of the payload. For small entries, such as those of the catalog,
  // this is most of their memory.
  static constexpr size_t kEntryOverheadBytes = 320;

  explicit RecentEntries(size_t bytes_max) : bytes_max_(bytes_max) {}

  // Adds entries at the end of the group's log. They will be written with `frame`.
  void Add(GroupState& group, std::vector<raft::Entry> entries, FrameNo frame);
  // Removes the entries from `first` on.
  void Truncate(GroupState& group, raft::Index first, FrameNo frame);
  void Forget(GroupState& group);

  // Evicts entries in frames up to `written`, which can be read from disk. `find` returns null for
  // a group that was destroyed.
  void Evict(FrameNo written, absl::FunctionRef<GroupState*(GroupNo)> find);

  size_t bytes() const { return bytes_; }
  size_t TurnsForTest() const { return turns_.size(); }

 private:
  // A group's entries up to `last` are in frames up to `frame`. Invalid if the group was destroyed,
  // or if its epoch has changed because of a truncation.
  struct Turn {
    GroupNo group;
    raft::Index last;
    FrameNo frame;
    uint64_t epoch = 0;
  };

  void DropInvalidTurns(absl::FunctionRef<GroupState*(GroupNo)> find);

  size_t bytes_max_;
  size_t bytes_ = 0;
  std::deque<Turn> turns_;  // Frame numbers increase.
};

}  // namespace warren::log
