// SpaceRelief: decides when segments retire early, to free disk space.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/monotonic_time.h"
#include "replication/log/wal/segment_files.h"

namespace warren::log {

// The bytes of dead entries are released only when their segment retires, or when the store
// receives a newer snapshot of their group with a retiring segment. Publishers, which fill the
// segments, are blocked while the disk is full, and a quiet node has none. So a *relief* asks all
// groups for snapshots, makes the writer start the next segment, and retires the segments before
// it.
//
// Thread safety: OnFreed() on any thread. Begin() needs the engine's mutex, because the writer
// calls Includes(). All else is for the maintenance thread.
class SpaceRelief {
 public:
  // A previous process may have left any amount of dead entries.
  explicit SpaceRelief(uint64_t freed_bytes_min)
      : freed_bytes_min_(freed_bytes_min), freed_bytes_(freed_bytes_min) {}

  void OnFreed(uint64_t bytes) { freed_bytes_ += bytes; }  // Entries have died in the store.
  // Once many entries have died, returns after a while the segment that was the newest then. A busy
  // log has retired it by now. Otherwise a relief is due.
  std::optional<SegmentNo> TakeReclaim(base::MonotonicTime now, SegmentNo newest) {
    if (!reclaim_) {
      if (freed_bytes_ < freed_bytes_min_) return std::nullopt;
      freed_bytes_ = 0;
      reclaim_ = {.at = now, .through = newest};
    }
    if (now - reclaim_->at < kInterval) return std::nullopt;
    return std::exchange(reclaim_, std::nullopt)->through;
  }

  bool IsRecent(base::MonotonicTime now) const { return relief_ && now - relief_->at < kInterval; }
  // `user_bytes` is what users have written so far.
  bool HasNews(uint64_t user_bytes) const { return !relief_ || user_bytes_ != user_bytes; }
  void Begin(base::MonotonicTime now, SegmentNo newest, uint64_t user_bytes) {
    relief_ = {.at = now, .through = newest};
    user_bytes_ = user_bytes;
  }
  bool Includes(SegmentNo segment) const { return relief_ && segment <= relief_->through; }
  // Groups get a second to write their snapshots.
  bool IsDue(SegmentNo segment, base::MonotonicTime now) const {
    return Includes(segment) && now - relief_->at >= absl::Seconds(1);
  }

 private:
  static constexpr absl::Duration kInterval = absl::Seconds(10);
  struct Mark {
    base::MonotonicTime at;
    SegmentNo through;
  };

  const uint64_t freed_bytes_min_;
  std::atomic<uint64_t> freed_bytes_;  // An estimate, since the last `reclaim_` began.
  std::optional<Mark> reclaim_;
  std::optional<Mark> relief_;  // The last one.
  uint64_t user_bytes_ = 0;     // At its beginning.
};

}  // namespace warren::log
