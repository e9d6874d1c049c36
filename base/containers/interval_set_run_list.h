#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/container/inlined_vector.h"
#include "absl/types/span.h"

namespace warren::base::interval_set_internal {

// An IntervalSet is divided into chunks of 2^16 positions. Within a chunk, a position is given by
// its offset. Runs include both ends.
inline constexpr uint32_t kChunkPositions = 1 << 16;

struct OffsetRun {
  uint16_t first = 0;
  uint16_t last = 0;
  friend bool operator==(const OffsetRun&, const OffsetRun&) = default;
};

constexpr uint32_t LengthOf(OffsetRun run) { return uint32_t{run.last} - run.first + 1; }

// A list with this many runs needs 8 KiB, as much as a bitmap.
inline constexpr size_t kRunsMax = 2048;

// A chunk as a sorted list of its maximal runs: 4 bytes per run of any length.
//
// Invariants: runs are ascending and not adjacent; size() is the sum of their lengths.
//
// Cost: a change is O(log runs) plus moving the following runs. The list accepts any number of
// runs, and needs at most 8 KiB up to kRunsMax; above that, Chunk converts it to a bitmap. Thread
// safety: a plain value.
class RunList {
 public:
  // Return the change of size().
  uint32_t Insert(OffsetRun range);
  uint32_t Erase(OffsetRun range);

  uint32_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  size_t run_count() const { return runs_.size(); }
  absl::Span<const OffsetRun> runs() const { return runs_; }

  bool Contains(uint16_t offset) const;
  // Returns the first run that ends at or after `from`, without its part below `from`.
  std::optional<OffsetRun> NextRun(uint16_t from) const;
  uint16_t Last() const { return runs_.back().last; }  // Requires: !empty().
  uint32_t Rank(uint16_t offset) const;                // Number of positions below `offset`.
  uint16_t Select(uint32_t rank) const;                // Requires: rank < size().

  size_t HeapBytes() const;
  void CheckInvariants() const;

 private:
  // This many runs fit into the space of the vector's pointers, so they need no heap memory.
  static constexpr size_t kInlineRuns = 4;
  using Runs = absl::InlinedVector<OffsetRun, kInlineRuns>;

  void InsertAt(size_t index, OffsetRun run);
  void SetCapacity(size_t runs);

  Runs runs_;
  uint32_t size_ = 0;
};

}  // namespace warren::base::interval_set_internal
