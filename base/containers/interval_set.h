#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "base/containers/interval_set_tree.h"

namespace warren::base {

// A set of positions whose memory grows with the number of gaps, not with the number of positions.
// Used, for example, for the ready messages of a queue and the live entries of a log.
//
//   positions   0 .......................................................................> 2^64
//   chunks      |  2^16  |  2^16  |  2^16  |  2^16  |  2^16  |  2^16  |  2^16  |
//   the set      ....####|########|########|########|###.#...|        |#.#.#.#.|
//   segments     [runs  ] [          one full span  ][runs   ]         [bitmap ]
//
// A chunk stores a list of its runs, or a bitmap if that is smaller. Adjacent full chunks are
// stored as one span of any length. So a FIFO backlog of any length needs a few hundred bytes. A
// set never needs more than 1/8 byte per position in the chunks that it touches, plus about 100
// bytes per chunk (tested by IntervalSetTest.WorstCase...).
//
// Cost: Insert, Erase, Contains, NextRun and PopFirst are O(log segments) plus the work within one
// chunk. That work is at most a move or scan of 8 KiB; for a FIFO queue it is one run. Range
// operations change the chunks at both ends and remove the segments in between at O(1) each, which
// is amortised by their insertion.
//
// Iteration is in ascending order. Equal sets give equal results and equal bytes, regardless of
// their history, so replicas can hash or compare them.
//
// Thread safety: a plain value.
class IntervalSet {
 public:
  IntervalSet() = default;

  // UINT64_MAX is not a valid position. So size() and the position after a run always fit into 64
  // bits. Positions passed to modifying functions must be <= kPositionMax.
  static constexpr uint64_t kPositionMax = UINT64_MAX - 1;

  struct Run {
    uint64_t first = 0;
    uint64_t last = 0;  // Inclusive.
    friend bool operator==(const Run&, const Run&) = default;
  };

  // Return the number of positions that were added or removed. Ranges include both ends. Requires:
  // first <= last.
  uint64_t Insert(uint64_t position) { return InsertRange(position, position); }
  uint64_t InsertRange(uint64_t first, uint64_t last);
  uint64_t Erase(uint64_t position) { return EraseRange(position, position); }
  uint64_t EraseRange(uint64_t first, uint64_t last);
  std::optional<uint64_t> PopFirst();  // Removes and returns the lowest.
  void Clear() { tree_ = {}; }

  uint64_t size() const { return tree_.size(); }
  bool empty() const { return size() == 0; }
  bool Contains(uint64_t position) const;
  std::optional<uint64_t> First() const;
  std::optional<uint64_t> Last() const;

  // Returns the number of positions in the set that are below `position`.
  uint64_t Rank(uint64_t position) const;
  // Returns the position with exactly `rank` positions below it, so Select(Rank(p)) is p for each p
  // in the set. Returns nullopt if rank >= size().
  std::optional<uint64_t> Select(uint64_t rank) const;

  // Returns the first maximal run that ends at or after `from`, without its part below `from`. To
  // iterate over all maximal runs, start with 0 and continue with each run's last + 1. The set may
  // be changed between calls.
  std::optional<Run> NextRun(uint64_t from) const;

  // Iterates over all maximal runs: for (const IntervalSet::Run& run : set.Runs()). The set must
  // exist and must not change during the iteration.
  class RunIterator;
  class RunRange;
  RunRange Runs() const;

  // Modify this set in place. O(other's segments * log(segments)); two chunks are combined 64
  // positions at a time.
  void UnionWith(const IntervalSet& other);
  void Subtract(const IntervalSet& other);
  void IntersectWith(const IntervalSet& other);

  friend bool operator==(const IntervalSet& a, const IntervalSet& b);

  // The format is specified in docs/formats/interval_set.md. Deserialize() accepts only bytes that
  // Serialize() can produce. Otherwise it returns DATA_LOSS, or UNIMPLEMENTED for a later version.
  // It allocates at most kDecodedBytesPerByte bytes per input byte. Both are O(segments).
  std::string Serialize() const;
  static absl::StatusOr<IntervalSet> Deserialize(std::string_view bytes);
  static constexpr size_t kDecodedBytesPerByte = 64;

  // Includes this object and its heap memory, without the allocator's overhead. O(segments).
  size_t MemoryBytes() const { return sizeof(*this) + tree_.HeapBytes(); }

  // Stops the process if an internal invariant is violated. O(memory). For tests.
  void CheckInvariants() const;

 private:
  using ChangeChunk = absl::FunctionRef<void(interval_set_internal::Chunk&)>;

  explicit IntervalSet(interval_set_internal::SegmentTree tree) : tree_(std::move(tree)) {}

  // Modify one chunk. `grow` only adds positions and leaves the chunk non-empty; `shrink` only
  // removes positions.
  void GrowChunk(uint64_t chunk, ChangeChunk grow);
  void ShrinkChunk(uint64_t chunk, ChangeChunk shrink);
  uint64_t InsertIntoChunk(uint64_t chunk, interval_set_internal::OffsetRun range);
  uint64_t EraseFromChunk(uint64_t chunk, interval_set_internal::OffsetRun range);
  void InsertFullSpan(uint64_t first_chunk, uint64_t last_chunk);

  // Invariant: adjacent full chunks are in one segment, so equal sets have equal segments.
  interval_set_internal::SegmentTree tree_;
};

class IntervalSet::RunIterator {
 public:
  using value_type = Run;
  using difference_type = std::ptrdiff_t;

  RunIterator() = default;
  explicit RunIterator(const IntervalSet* set) : set_(set), run_(set->NextRun(0)) {}

  const Run& operator*() const { return *run_; }
  const Run* operator->() const { return &*run_; }
  RunIterator& operator++() {
    run_ = set_->NextRun(run_->last + 1);
    return *this;
  }
  RunIterator operator++(int) {
    RunIterator before = *this;
    ++*this;
    return before;
  }
  friend bool operator==(const RunIterator& a, const RunIterator& b) { return a.run_ == b.run_; }
  friend bool operator==(const RunIterator& a, std::default_sentinel_t) {
    return !a.run_.has_value();
  }

 private:
  const IntervalSet* set_ = nullptr;
  std::optional<Run> run_;
};

class IntervalSet::RunRange {
 public:
  explicit RunRange(const IntervalSet* set) : set_(set) {}
  RunIterator begin() const { return RunIterator(set_); }
  std::default_sentinel_t end() const { return {}; }

 private:
  const IntervalSet* set_;
};

inline IntervalSet::RunRange IntervalSet::Runs() const { return RunRange(this); }

}  // namespace warren::base
