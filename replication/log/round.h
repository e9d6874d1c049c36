// Round: the writes that are written and synced together.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "replication/log/log_store.h"
#include "replication/log/wal/frame_builder.h"
#include "replication/log/wal/types.h"

namespace warren::log {

struct Round {
  FrameNo number;
  FrameBuilder frame;
  std::vector<Completion> completions;
  bool closed = false;  // Accepts no further writes, regardless of its size.
  // Contains a write that must be durable, so the round is written without waiting for more.
  bool must_sync = false;
  uint64_t user_bytes = 0;
  size_t large_write_bytes = 0;  // The part of bytes() that does not count as queued.
  // Groups whose restored entries can be read from disk afterwards.
  std::vector<GroupNo> with_bodies;

  // Prepares the round for reuse.
  void Reset() {
    frame.Clear();
    completions.clear();
    with_bodies.clear();
    closed = must_sync = false;
    user_bytes = 0;
    large_write_bytes = 0;
  }
  size_t bytes() const { return frame.body_bytes() + frame.directory().size(); }
};

}  // namespace warren::log
