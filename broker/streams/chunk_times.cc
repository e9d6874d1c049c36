#include "broker/streams/chunk_times.h"

#include <algorithm>
#include <iterator>

namespace warren::broker::streams {
namespace {

using stream::Timestamp;

// Later than all log times, and small enough that no stored value causes an overflow.
constexpr int64_t kChunkTimeMax = int64_t{1} << 55;

int64_t BoundedMs(Timestamp time) { return std::clamp<int64_t>(time.ms, 0, kChunkTimeMax); }

}  // namespace

Timestamp ClockSetting::ShownAt(Timestamp log_time) const {
  const int64_t passed = BoundedMs(log_time) - BoundedMs(logged);
  return {BoundedMs(shown) + passed + (is_slow ? passed / 9 : 0)};
}

void ChunkTimes::Set(const ClockSetting& setting, Timestamp last_chunk) {
  if (!periods_.empty() && last_chunk <= periods_.back().after) {
    periods_.back().setting = setting;  // The period has no chunk.
    return;
  }
  periods_.push_back({.after = last_chunk, .floor = Shown(last_chunk), .setting = setting});
  if (periods_.size() > kPeriodsMax) periods_.erase(periods_.begin() + 1);
}

void ChunkTimes::Shift(int64_t ms) {
  if (periods_.empty() || periods_.front().after.ms > 0)
    periods_.insert(periods_.begin(), ClockPeriod());
  for (ClockPeriod& period : periods_) {
    if (period.after.ms > 0) period.after.ms = std::max<int64_t>(BoundedMs(period.after) + ms, 1);
    period.setting.logged.ms = BoundedMs(period.setting.logged) + ms;
  }
}

Timestamp ChunkTimes::Shown(Timestamp log_time) const {
  const auto next = std::ranges::partition_point(
      periods_, [log_time](const ClockPeriod& each) { return each.after < log_time; });
  Timestamp shown = log_time;
  if (next != periods_.begin()) {
    shown = std::max(std::prev(next)->floor, std::prev(next)->setting.ShownAt(log_time));
  }
  return next == periods_.end() ? shown : std::min(shown, next->floor);
}

Timestamp ChunkTimes::FirstLogged(Timestamp time) const {
  if (periods_.empty()) return time;
  int64_t low = 0;
  for (int64_t high = kChunkTimeMax; low < high;) {
    const int64_t middle = low + (high - low) / 2;
    if (Shown({middle}) < time) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return {low};
}

}  // namespace warren::broker::streams
