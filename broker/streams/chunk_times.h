// ChunkTimes: the times that clients see on the chunks of a stream.

#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "formats/stream/types.h"

namespace warren::broker::streams {

// At the log time `logged`, the cluster's wall clock showed `shown`.
struct ClockSetting {
  stream::Timestamp logged = {};
  stream::Timestamp shown = {};
  bool is_slow = false;  // Log time advances a tenth slower than real time.

  stream::Timestamp ShownAt(stream::Timestamp log_time) const;
};

// The chunks with log times later than `after`, up to the next period.
struct ClockPeriod {
  stream::Timestamp after = {};
  stream::Timestamp floor = {};  // The time of the chunk before them.
  ClockSetting setting = {};
};

// Log time ignores steps of wall clocks, so that retention measures real ages. After a step, the
// leader logs a ClockSetting before the next chunk. A chunk keeps its time. The times never
// decrease: after a step backward, they stay equal until the wall clock has reached them again.
//
// A stream that has never seen a step has no periods, and shows its log times.
//
// Deterministic. Thread safety: a plain value.
class ChunkTimes {
 public:
  // Beyond this number, the oldest periods are merged, which changes the times of their chunks.
  static constexpr size_t kPeriodsMax = 1024;

  ChunkTimes() = default;
  explicit ChunkTimes(std::vector<ClockPeriod> periods) : periods_(std::move(periods)) {}

  // No chunk so far has a later log time than `last_chunk`.
  void Set(const ClockSetting& setting, stream::Timestamp last_chunk);
  // Keeps the times of all chunks when their log times change by `ms`.
  void Shift(int64_t ms);

  stream::Timestamp Shown(stream::Timestamp log_time) const;
  // Returns the earliest log time that is shown as `time` or later.
  stream::Timestamp FirstLogged(stream::Timestamp time) const;

  ClockSetting setting() const {
    return periods_.empty() ? ClockSetting() : periods_.back().setting;
  }
  const std::vector<ClockPeriod>& periods() const { return periods_; }

 private:
  std::vector<ClockPeriod> periods_;
};

}  // namespace warren::broker::streams
