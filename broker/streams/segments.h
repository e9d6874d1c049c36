// Segments: the log entries that a stream keeps, and its retention.

#pragma once

#include <optional>
#include <vector>

#include "base/containers/interval_set.h"
#include "broker/ports/planted_bug.h"
#include "broker/streams/formats.h"
#include "queue/config.h"
#include "raft/types.h"

namespace warren::broker::streams {

// All that the state of a stream uses of a log entry, apart from its record.
struct EntryFacts {
  raft::Index index;
  raft::LogTime time;
  uint64_t payload_bytes = 0;
  uint64_t data_bytes = 0;  // Of its chunk.
};

// The log of a stream is divided into segments, which are only positions and sums; they do not
// correspond to files. Each begins with a chunk. Entries without messages, such as stored offsets,
// do not count towards the limits, and the snapshot has all that they say. Some of them stay
// between the chunks, because consecutive entries are cheaper to store and to read. Each chunk pays
// for a few. If the entries after a chunk would cause too much debt, none of them stays: they are a
// hole. The first version has no holes. It ends the segment with a gap instead, and much later.
// Holes are part of the snapshot, so a stream that has very many makes only ever larger ones.
//
//       deleted   | segment   | segment | segment      |
//                 first()                  last_chunk() end()
//
// Retention deletes the oldest segment if the others have max_length_bytes without it, or if its
// last chunk is older than max_age. So it never deletes a message that is within the limits.
//
// Thread safety: a plain value.
class Segments {
 public:
  Segments() = default;
  explicit Segments(const Image& image);

  void Upgrade() { has_second_version_ = true; }
  void Add(const EntryFacts& entry, const RecordHead& record, const queue::QueueConfig& config);
  // Returns whether it has deleted a segment.
  bool Retain(raft::LogTime now, const queue::QueueConfig& config, PlantedBug bug);
  // Deletes the segments that end at or before `floor`, except the last one.
  bool DeleteBefore(stream::Offset floor);
  // Returns when Retain() has something to delete without further entries.
  std::optional<raft::LogTime> NextDeadline(const queue::QueueConfig& config) const;

  Position first() const { return list_.empty() ? end_ : list_.front().first; }
  Position last_chunk() const { return has_chunks() ? last_chunk_ : end_; }
  Position end() const { return end_; }
  bool has_chunks() const { return !list_.empty(); }

  bool Keeps(raft::Index index) const;
  raft::Index FirstKeptFrom(raft::Index index) const;  // Requires: index <= last_chunk().index.
  // Returns the last entry before the next gap or hole, at most the last chunk. Requires:
  // Keeps(index).
  raft::Index LastKeptFrom(raft::Index index) const;
  raft::Index SkipHole(raft::Index index) const;  // Returns `index` if it is in no hole.
  base::IntervalSet KeptUpTo(raft::Index last) const;

  // A consumer starts at the first entry in [from, to] for which IsAtOrAfter() holds, or at `to`.
  struct Range {
    raft::Index from;
    Position to;
  };
  Range Find(const stream::OffsetSpec& start) const;

  void AddTo(StreamStatus* status) const;
  void AddTo(Image* image) const;
  size_t MemoryBytes() const { return list_.capacity() * sizeof(Segment) + holes_.MemoryBytes(); }

 private:
  void AddWithoutChunk(const EntryFacts& entry);
  bool DeleteUpTo(std::vector<Segment>::const_iterator kept);
  void SettleBefore(raft::Index chunk);
  bool EndsInHole() const { return holes_.Contains(last_chunk_.index.value() + 1); }
  bool IsFull(const Segment& last, raft::LogTime now, const queue::StreamConfig& config) const;
  // Returns the first segment that begins after the entry.
  std::vector<Segment>::const_iterator After(raft::Index index) const;

  bool has_second_version_ = false;
  std::vector<Segment> list_;
  base::IntervalSet holes_;  // Each begins after a chunk, and ends before the next one.
  uint64_t hole_count_ = 0;
  uint64_t debt_bytes_ = 0;
  uint64_t bytes_ = 0;
  uint64_t bytes_after_last_chunk_ = 0;
  Position last_chunk_;
  Position end_;
};

// Requires: `start` is an offset or a time. If it holds for an entry, it holds for all later ones.
bool IsAtOrAfter(const raft::Entry& entry, const RecordHead& record,
                 const stream::OffsetSpec& start);

}  // namespace warren::broker::streams
