// Scans the segments of a log: their frames, and what is lost.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/containers/interval_set.h"
#include "replication/log/wal/frame.h"
#include "replication/log/wal/item.h"
#include "replication/log/wal/planted_bug.h"
#include "replication/log/wal/types.h"

namespace warren::log {

struct FoundItem {
  Item item;
  // Positions of the body and of each entry, in content bytes from the start of the frame. Invalid
  // for lost entries. If entry_offsets is empty, all entries are lost.
  uint32_t offset = 0;
  std::vector<uint32_t> entry_offsets;
  base::Bytes body;        // The body of a readable snapshot.
  bool body_lost = false;  // Snapshots: unreadable. Entries: at least one is unreadable.
  base::IntervalSet lost;  // The indexes of lost entries.
};

struct FoundFrame {
  // If the header is lost, only number, segment, position and size are set, and predecessor is 0.
  FrameHeader header;
  uint32_t block = 0;  // The first block of the frame.
  std::vector<FoundItem> items;
};

// For operators: "segment 7, block 12: frame 105: the payload of entry 9 of group no 4 is damaged".
struct Damage {
  SegmentNo segment;
  uint32_t block = 0;
  std::string what;
};

// The content of one segment. Depends only on the bytes of the file.
struct SegmentScan {
  SegmentHeader life;
  // Ordered by position; numbers increase.
  struct Frame {
    FoundFrame found;             // Without items if the directory is lost.
    bool directory_lost = false;  // The directory is unreadable.
    bool damaged = false;         // Some part is unreadable; see `faults`.
    // Some sector has the tag of an earlier life, or none. If the frame is also damaged, the reason
    // may be that it was never completely written.
    bool torn = false;
    std::optional<std::vector<Item>> table;  // Copy of the previous frame's directory, if readable.
    std::vector<std::string> faults;
  };
  std::vector<Frame> frames;
  // Blocks of frames without a readable directory or header, from `block` on. If the table of the
  // next frame lists the content of such a frame, its bodies are read from here.
  struct Region {
    uint32_t block = 0;
    std::string raw;
  };
  std::vector<Region> regions;
  // The first sector after the last frame, where another frame would begin.
  enum class End : uint8_t {
    kUntouched,  // Not written in this life, or outside of the file: the segment ends here.
    kWritten,    // Written in this life, but there is no frame.
    kDecayed,    // Its previous content is unknown.
  };
  End end = End::kUntouched;
  uint32_t end_block = 1;
  bool written_beyond = false;  // Some sector after the last frame was written in this life.
};
// `raw` is the complete file. `life` was decoded from one of its headers.
SegmentScan ScanSegment(const SegmentHeader& life, std::string_view raw,
                        PlantedBug bug = PlantedBug::kNone);

// The content of the complete log.
struct LogScan {
  // The frames to replay, the oldest first, including those known only from their successor's
  // table.
  std::vector<FoundFrame> frames;
  FrameNo last;                // The last frame; 0 if there is none.
  FrameNo next;                // The first number that was certainly never used.
  std::vector<Damage> damage;  // All damage that was found, even if it has no effect.
  // False if acknowledged data may be lost, and the log cannot tell which. Then the groups must not
  // vote.
  bool whole = true;
  std::string why_not_whole;
};

// Combines the segments: finds missing data, identifies it by the tables of the successors, and
// determines the end of the log.
//
// The log is a chain, from its last frame backwards along the predecessors. Frames outside of the
// chain are those that an earlier recovery has found to be incomplete. Each frame is synced before
// the next one is written, and each recovery starts a new segment. So only the last frame of a
// segment can be incomplete.
//
//   found                                          result
//   ---------------------------------------------  ------------------------------------------------
//   frame intact                                   replayed
//   bodies damaged, directory readable             replayed; the lost entries are named
//   directory lost, successor's table readable     the same; bodies are checked against the table
//   directory lost, no such table                  not whole
//   last frame incomplete (has older tags),        incomplete write: never acknowledged, the log
//     above the watermark                          ends before it
//   last frame complete or incomplete, at or       was acknowledged: treated as damage
//     below the watermark
//   last frame complete and damaged, above it      treated as damage: named entries are lost;
//                                                  without a directory the log is not whole
//   after the last frame, a sector of this life    not whole
//     or a decayed one, without a header
//   the log ends below the watermark               not whole
//   a segment is missing between two others, or    not whole, unless its content is below
//     its headers are lost                         `retired`
//
// `watermark`: from the watermark file; nullopt if it is unreadable; then only an empty log is
// whole. `retired`: segments up to this one are ignored. `unreadable`: number of segments without a
// readable header. Damage in frames up to `through` of the last readable kRecovered item has
// already been handled: it is not reported and does not make the log "not whole".
struct LogScanInput {
  std::vector<SegmentScan> segments;
  size_t unreadable = 0;
  SegmentNo retired;
  std::optional<FrameNo> watermark;
  PlantedBug bug = PlantedBug::kNone;
};
LogScan Assemble(LogScanInput input);

}  // namespace warren::log
