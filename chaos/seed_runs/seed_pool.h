// Runs many seeds on several threads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include "absl/time/time.h"

namespace warren::seed_runs {

struct SeedPlan {
  uint64_t first = 1;
  uint64_t last = UINT64_MAX;
  absl::Duration time_max = absl::InfiniteDuration();  // No new seed is started after this time.
  size_t threads = 1;
};

// keep(function) calls `function` while holding a lock that all runs share. For storing results.
using KeepResult = std::function<void(const std::function<void()>&)>;
// Returns false to stop.
using RunSeed = std::function<bool(uint64_t seed, const KeepResult& keep)>;

// Runs the seeds of `plan` in ascending order on several threads until a run returns false. Then
// completes the started runs without starting new ones. Calls `on_progress()` regularly while
// holding the lock. Returns the CPU time of all threads.
absl::Duration RunOnThreads(const SeedPlan& plan, const RunSeed& run,
                            const std::function<void()>& on_progress);

}  // namespace warren::seed_runs
