// ReadPlan: where to read the entries of one request.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "raft/types.h"
#include "replication/log/files/entry_file.h"
#include "replication/log/wal/segment_files.h"
#include "replication/log/wal/types.h"

namespace warren::log {

// Consecutive entries that one access returns: from memory, from neighbouring frames of a segment,
// from the store, or from an entry file.
struct ReadStretch {
  enum class From : uint8_t { kMemory, kSegment, kStore, kEntryFile };
  From from = From::kMemory;
  raft::Index first;
  raft::Index last;
  std::vector<raft::Entry> entries;        // For kMemory.
  std::shared_ptr<const Segment> segment;  // For kSegment.
  std::vector<SegmentPiece> pieces;        // For kSegment: one for each entry.
  FrameNo frame_no;                        // For kSegment: the frame of the first entry.
  EntryFile file;                          // For kEntryFile.
};

// Created under the log's lock, executed without it.
struct ReadPlan {
  raft::GroupId group;
  GroupNo no;
  // Earlier segments are read through the page cache. For groups with files, whose entries have
  // many readers; not for the segment that is being written, whose writer would have to wait.
  SegmentNo cached_below;
  std::vector<ReadStretch> stretches;
  std::vector<std::optional<raft::Term>> terms;  // Of all entries; nullopt if unknown.

  std::optional<raft::Term> TermAt(raft::Index index) const {
    return terms[index - stretches.front().first];
  }
};

}  // namespace warren::log
