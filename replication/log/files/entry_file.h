// EntryFile: consecutive entries of one group, in a file that is written once.
#pragma once

#include <cstdint>

#include "raft/types.h"
#include "replication/log/wal/types.h"

namespace warren::log {

// All members are part of the file's name, so a start opens no file. The format is specified in
// docs/formats/stream_files.md.
struct EntryFile {
  GroupNo group;
  SegmentNo segment;  // The segment whose retirement wrote the file.
  raft::Index first;
  raft::Index last;
  uint32_t bytes = 0;  // Size of the file.

  uint64_t count() const { return last - first + 1; }
  friend bool operator==(const EntryFile&, const EntryFile&) = default;
};

}  // namespace warren::log
