// EntryLocationIndex: the positions of a group's entries in the segments.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/containers/interval_set.h"
#include "raft/types.h"
#include "replication/log/wal/types.h"

namespace warren::log {

struct EntryLocation {
  FrameNo frame;
  uint32_t offset = 0;  // Of the entry's content, relative to the start of the frame.
  uint32_t bytes = 0;   // Size of header and payload.
  friend bool operator==(const EntryLocation&, const EntryLocation&) = default;
};

// Entries are stored in runs, one for each append. A run takes 40 bytes, plus 4 for each further
// entry. The oldest runs are removed when their segment retires, so the size is bounded by the
// number of segments.
//
//   log      |--run in frame 7--|---run in frame 9---|-run in 12-|     indexes and frames increase
//   bodies    . .  .                                                   restored entries
//
// Does not know which entries are needed: entries below a snapshot remain until their segment
// retires. Thread safety: a plain value.
class EntryLocationIndex {
 public:
  // Adds entries from `first` on, at `offsets` in the frame; the last one ends at `end`. Removes
  // all positions at or above `first`. Requires: the index contains no later frame.
  void Append(raft::Index first, FrameNo frame, std::span<const uint32_t> offsets, uint32_t end);
  // Adds restored entries. They replace lost ones, so nothing is removed. Find() prefers them to
  // the log.
  void AddBodies(raft::Index first, FrameNo frame, std::span<const uint32_t> offsets, uint32_t end);
  void EraseBodies(raft::Index first, raft::Index last);  // Removes what AddBodies() has added.
  void TruncateFrom(raft::Index first);
  // Call when a snapshot was installed and the log above it is empty: removes all positions except
  // `kept`.
  void KeepOnly(const base::IntervalSet& kept);
  // Removes all positions in frames up to `last`.
  void DropFrames(FrameNo last);

  std::optional<EntryLocation> Find(raft::Index index) const;
  // Returns the first index that the log (without `bodies`) has in a later frame than this one.
  std::optional<raft::Index> FirstAbove(FrameNo frame) const;
  // Calls visit(index, place) for every entry in frames up to this one. Of a restored entry, only
  // the newer position counts, so the entry is not visited if that is in a later frame.
  template <typename Visit>
  void ForEachUpTo(FrameNo frame, Visit&& visit) const;
  // Returns whether there is any entry in frames up to this one.
  bool TouchesUpTo(FrameNo frame) const;
  bool empty() const { return start_ == runs_.size() && bodies_.empty(); }

 private:
  struct Run {
    raft::Index first;
    FrameNo frame;
    uint32_t count = 0;
    uint32_t offset = 0;               // Of the first entry.
    uint32_t end = 0;                  // End of the last entry.
    std::unique_ptr<uint32_t[]> more;  // Offsets of the other entries.

    raft::Index last() const { return first + (count - 1); }
    EntryLocation At(size_t i) const;
    Run Part(raft::Index from, raft::Index to) const;
  };
  static Run MakeRun(raft::Index first, FrameNo frame, std::span<const uint32_t> offsets,
                     uint32_t end);
  static std::optional<EntryLocation> FindIn(const Run& run, raft::Index index);
  std::optional<EntryLocation> FindBody(raft::Index index) const;
  void AddBodies(Run run);

  // A queue: runs before start_ are removed. Sorted by index and by frame.
  std::vector<Run> runs_;
  size_t start_ = 0;
  std::map<raft::Index, Run> bodies_;  // By first index. They do not overlap.
};

template <typename Visit>
void EntryLocationIndex::ForEachUpTo(FrameNo frame, Visit&& visit) const {
  for (size_t r = start_; r < runs_.size() && runs_[r].frame <= frame; ++r) {
    for (uint32_t i = 0; i < runs_[r].count; ++i) {
      const raft::Index index = runs_[r].first + i;
      if (bodies_.empty() || !FindBody(index).has_value()) visit(index, runs_[r].At(i));
    }
  }
  for (const auto& [first, run] : bodies_) {
    for (uint32_t i = 0; i < run.count && run.frame <= frame; ++i) visit(first + i, run.At(i));
  }
}

}  // namespace warren::log
