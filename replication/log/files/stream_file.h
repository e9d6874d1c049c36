// StreamFile: consecutive entries of one stream, in a file that is written once.
#pragma once

#include <cstdint>

#include "raft/types.h"
#include "replication/log/wal/types.h"

namespace warren::log {

// All members are part of the file's name, so a start opens no file. The format is specified in
// docs/formats/stream_files.md.
struct StreamFile {
  GroupNo group;
  SegmentNo segment;  // The segment whose retirement wrote the file.
  raft::Index first;
  raft::Index last;
  uint32_t bytes = 0;  // Size of the file.

  uint64_t count() const { return last - first + 1; }
  friend bool operator==(const StreamFile&, const StreamFile&) = default;
};

}  // namespace warren::log
