// CrashPoints: counts power failures by the log's step at which they occurred.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "chaos/seed_runs/tally.h"
#include "replication/log/log_point.h"

namespace warren::crash {

// Thread safety: a plain value.
class CrashPoints {
 public:
  void Count(log::LogStep step, log::Moment moment) {
    ++counts_[static_cast<size_t>(step)][static_cast<size_t>(moment)];
  }
  void CountChange() { ++changes_; }    // During a change of the disk.
  void CountOpening() { ++openings_; }  // While the log was being opened.
  void CountFailure() { ++failures_; }  // After the disk had failed.

  uint64_t total() const;
  void AddTo(seed_runs::Tally& tally) const;
  // Returns the smallest count of all steps and moments that AddTo() has added to `tally`.
  static uint64_t LeastIn(const seed_runs::Tally& tally);

 private:
  std::array<std::array<uint64_t, 2>, log::kLogStepNames.size()> counts_{};
  uint64_t changes_ = 0;
  uint64_t openings_ = 0;
  uint64_t failures_ = 0;
};

}  // namespace warren::crash
