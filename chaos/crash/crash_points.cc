#include "chaos/crash/crash_points.h"

#include <algorithm>

#include "fmt/format.h"

namespace warren::crash {

uint64_t CrashPoints::total() const {
  uint64_t sum = changes_ + openings_ + failures_;
  for (const auto& [before, after] : counts_) sum += before + after;
  return sum;
}

void CrashPoints::AddTo(seed_runs::Tally& tally) const {
  for (size_t step = 0; step < counts_.size(); ++step) {
    tally.Add(fmt::format("points.before.{}", log::kLogStepNames[step]), counts_[step][0],
              "points");
    tally.Add(fmt::format("points.after.{}", log::kLogStepNames[step]), counts_[step][1], "points");
  }
  tally.Add("points.disk_operation", changes_, "points");
  tally.Add("points.opening", openings_, "points");
  tally.Add("points.failure", failures_, "points");
}

uint64_t CrashPoints::LeastIn(const seed_runs::Tally& tally) {
  uint64_t least = UINT64_MAX;
  for (const std::string_view step : log::kLogStepNames) {
    least = std::min({least, tally.Of(fmt::format("points.before.{}", step)),
                      tally.Of(fmt::format("points.after.{}", step))});
  }
  return least;
}

}  // namespace warren::crash
