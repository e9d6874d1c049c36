// Retirement: moves needed entries from the oldest segment to the store and to entry files.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "absl/status/status.h"

#include "raft/types.h"
#include "replication/log/entry_location_index.h"
#include "replication/log/files/entry_file_directory.h"
#include "replication/log/group_state.h"
#include "replication/log/store/store.h"
#include "replication/log/wal/planted_bug.h"
#include "replication/log/wal/segment_files.h"
#include "replication/log/wal/types.h"

namespace warren::log {

// The steps of a retirement. The log continues to work meanwhile:
//
//   1. capture  record the state of each group, its needed entries in the segment, and what must be
//               deleted from the store; a few groups at a time. `as_of` is the last frame included.
//   2. wait     until `as_of` is durable: the store must not be ahead of the log.
//   3. read     the needed entries and check them. Some groups write them to new files.
//   4. move     everything else into the store, atomically and durably.
//   5. settle   update the groups' positions; snapshots in the store now determine what is dead.
//   6. recycle  the segment file.
//
// A crash before step 4 changes nothing; after step 4 the segment is not read again.
struct Retirement {
  std::shared_ptr<const Segment> segment;
  FrameNo through;  // The segment's last frame.
  FrameNo as_of;
  GroupNo captured;  // All groups up to this one have been captured.
  Move move;

  struct Wanted {
    GroupNo group;
    raft::GroupId id;
    raft::Index index;
    raft::Term term;
    SegmentPiece piece;
  };
  std::vector<Wanted> wanted;
  // Entries for files, at or below their snapshots. They are committed, so a file with them never
  // has to change.
  std::vector<Wanted> wanted_for_files;

  // Entries that step 3 found damaged; also in `missing` of their records.
  struct Lost {
    GroupNo group;
    raft::Index index;
  };
  std::vector<Lost> lost;
  uint64_t user_bytes_moved = 0;

  // The values of GroupState::untold_from, which the capture resets. Restored if the move fails.
  struct Untold {
    GroupNo group;
    FrameNo from;
  };
  std::vector<Untold> untold;
};

// Step 1, for one group. Returns whether the store needs an update when frames up to `through` are
// removed.
bool MustCapture(const GroupState& group, FrameNo through);
// Captures the group's record and tombstones.
void CaptureRecord(GroupState& group, Retirement& retirement, PlantedBug bug);
// Captures an entry that is stored in the segment. Ignores entries that are not needed. Requires:
// the last captured record is that of the group.
void CaptureEntry(const GroupState& group, raft::Index index, const EntryLocation& place,
                  uint32_t block, Retirement& retirement);

// Consecutive entries of `wanted_for_files`, and their file.
struct FileRun {
  EntryFile file;
  std::span<const Retirement::Wanted> entries;
};
// Step 3, first part. Returns the runs of at least `bytes_min`, and adds them to the records of
// their groups. Adds the entries of shorter runs to `wanted`.
std::vector<FileRun> SelectFileRuns(Retirement& retirement, size_t bytes_min);
// Copies a run to its file, a megabyte at a time. Unreadable entries go to `lost`.
absl::Status WriteFileRun(const FileRun& run, EntryFileDirectory& directory, Caching caching,
                          Retirement& retirement);

// Step 3, last part. Fills `move.entries`; unreadable entries go to `lost`.
void ReadWanted(Retirement& retirement);

}  // namespace warren::log
