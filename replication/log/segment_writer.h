// SegmentWriter: writes frames at the end of the log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "replication/log/wal/frame_builder.h"
#include "replication/log/wal/segment_files.h"
#include "replication/log/wal/types.h"

namespace warren::log {

// Knows the segment that is being written, the position in it, and the previous frame, to which the
// next one must refer. Thread safety: for the writer's thread only.
class SegmentWriter {
 public:
  struct Predecessor {
    FrameNo number;
    SegmentNo segment;
    uint32_t block = 0;
    uint32_t blocks = 0;
    std::string directory;
  };

  void SetPredecessor(Predecessor predecessor) { predecessor_ = std::move(predecessor); }
  // Writes the next frames to `segment`. Requires: all frames are synced.
  void Switch(std::shared_ptr<Segment> segment);

  bool Fits(const FrameBuilder& frame) const;
  // Writes a frame at the end. Returns its first block. Call Sync() before the next Write().
  // Requires: it fits, and the previous frame is synced.
  absl::StatusOr<uint32_t> Write(FrameNo number, FrameNo synced, const FrameBuilder& frame);
  absl::Status Sync();

  // True if the last frame is a seal, or if there is no frame to repeat.
  bool sealed() const { return sealed_; }
  uint64_t bytes_written() const { return bytes_written_; }

 private:
  std::shared_ptr<Segment> segment_;
  uint32_t next_block_ = 0;
  Predecessor predecessor_;
  AlignedBuffer buffer_;
  bool unsynced_ = false;
  bool sealed_ = true;
  uint64_t bytes_written_ = 0;
};

}  // namespace warren::log
