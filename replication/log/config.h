// Configuration of the log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"

namespace warren::log {

struct LogConfig {
  // Contains `log/` (segments and the watermark), `store/` (RocksDB) and `streams/` (entry files).
  // Created if missing.
  std::string directory;
  // Set it if the caller holds the directory's DataLock for as long as the log is open. Otherwise
  // ThreadedLog takes that lock.
  bool is_locked_by_caller = false;

  // Each segment file is allocated completely. Larger segments retire later, so more of their
  // entries are dead by then; smaller ones save disk space. A multiple of 4 KiB, 1 MiB to 1 GiB. A
  // write is refused if it is larger than a quarter of a segment.
  uint32_t segment_bytes = 64 * 1024 * 1024;
  // Number of full segments that are kept before they retire. Higher values: fewer bytes are
  // written to the store.
  uint32_t segments_kept = 4;
  // Maximum number of segments. If the store cannot keep up, writes are refused until some have
  // retired. At least segments_kept + 3.
  uint32_t segments_max = 16;

  // A round of this size accepts no more writes. Larger rounds: less CPU per byte, more latency.
  size_t round_bytes_max = 1024 * 1024;
  // Maximum size of the submitted writes that are not durable yet, including those that are being
  // written. Further writes are refused. One write above half of this size does not count.
  size_t queued_bytes_max = 8 * 1024 * 1024;

  // Cache for recent entries. Payloads that are also referenced elsewhere count fully. The
  // entries of groups with entry files have a separate cache of a quarter of this size.
  size_t memory_bytes = 32 * 1024 * 1024;
  size_t store_cache_bytes = 8 * 1024 * 1024;

  // An idle log seals its last frame after this time. Shorter times cost a sync after each lone
  // write; longer ones lengthen the gap that decision 0012 describes.
  absl::Duration seal_after = absl::Milliseconds(200);
  // How often the watermark is written while the log is busy. Damage to frames above the watermark
  // can look as if they had never been written; a shorter interval reduces the number of such
  // frames.
  absl::Duration watermark_interval = absl::Milliseconds(200);

  // Size of the reserve file. If the disk is full, its space is used for writes that free other
  // space: the next segment, and moves from an old segment to the store. At least two segments.
  // Above 0, the log keeps a second reserve for its next start, which is 1.25 segments larger.
  uint64_t reserve_bytes = 2 * 64 * 1024 * 1024;
  // Publishers are stopped while less than this is free on the disk. Until they have stopped, the
  // log may use up to two more segments.
  uint64_t disk_free_min = 256 * 1024 * 1024;

  // Returns all faults of the configuration, not only the first one.
  std::vector<std::string> Faults() const;
};

}  // namespace warren::log
