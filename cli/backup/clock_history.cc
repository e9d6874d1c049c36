#include "cli/backup/clock_history.h"

#include <algorithm>
#include <cstddef>

#include "absl/time/time.h"

namespace warren::backup {
namespace {

// The nodes differ slightly, and that must not change the times that a restore has printed.
constexpr absl::Duration kCorrectionChangeMin = absl::Milliseconds(250);
constexpr size_t kClockPeriodsMax = 1024;  // Beyond it, the oldest ones are merged.

raft::LogTime MovedBy(raft::LogTime time, absl::Duration by) {
  const int64_t moved = absl::ToInt64Microseconds(absl::Microseconds(time.value()) + by);
  return raft::LogTime(static_cast<uint64_t>(std::max<int64_t>(moved, 0)));
}

}  // namespace

bool ClockHistory::Note(raft::LogTime from, int64_t correction_us) {
  const auto same = std::ranges::find_if(periods_, [correction_us](const Period& each) {
    return absl::AbsDuration(absl::Microseconds(each.correction_us) -
                             absl::Microseconds(correction_us)) <= kCorrectionChangeMin;
  });
  if (same == periods_.end() - 1) return false;
  if (same != periods_.end()) {
    periods_.erase(same + 1, periods_.end());
  } else if (from <= periods_.back().from) {
    periods_.back().correction_us = correction_us;
  } else {
    periods_.push_back({from, correction_us});
  }
  if (periods_.size() > kClockPeriodsMax) periods_.erase(periods_.begin() + 1);
  return true;
}

raft::LogTime ClockHistory::Shown(raft::LogTime logged) const {
  int64_t lowest = INT64_MAX;
  for (auto period = periods_.rbegin(); period != periods_.rend(); ++period) {
    lowest = std::min(lowest, period->correction_us);
    if (period->from <= logged) break;
  }
  return MovedBy(logged, absl::Microseconds(lowest));
}

raft::LogTime ClockHistory::Logged(raft::LogTime shown) const {
  int64_t lowest = INT64_MAX;
  raft::LogTime logged;
  raft::LogTime last(UINT64_MAX);
  for (auto period = periods_.rbegin(); period != periods_.rend(); ++period) {
    lowest = std::min(lowest, period->correction_us);
    logged = std::min(MovedBy(shown, -absl::Microseconds(lowest)), last);
    if (period->from <= logged) break;
    last = period->from - 1;
  }
  return logged;
}

int64_t ClockHistory::MovedBackUs(raft::LogTime logged) const {
  const auto period = std::find_if(periods_.rbegin(), periods_.rend(),
                                   [logged](const Period& each) { return each.from <= logged; });
  return static_cast<int64_t>(MovedBy(logged, absl::Microseconds(period->correction_us)) -
                              Shown(logged));
}

void ClockHistory::AppendTo(std::string* out) const {
  if (periods_.size() == 1 && correction_us() == 0) return;
  for (const Period& period : periods_) {
    base::PutFixed64(out, period.from.value());
    base::PutFixed64(out, static_cast<uint64_t>(period.correction_us));
  }
}

ClockHistory ClockHistory::Read(base::Reader& in) {
  ClockHistory history;
  for (size_t i = 0; i < kClockPeriodsMax && in.remaining() >= 2 * sizeof(uint64_t); ++i) {
    const raft::LogTime from(in.Fixed64().value_or(0));
    const auto correction = static_cast<int64_t>(in.Fixed64().value_or(0));
    if (i == 0) {
      history.periods_.front().correction_us = correction;
    } else {
      history.periods_.push_back({from, correction});
    }
  }
  return history;
}

}  // namespace warren::backup
