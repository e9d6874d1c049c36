// Timeline: the timeline of a run, with the counters of this simulator.
#pragma once

#include <cstdint>
#include <utility>

#include "chaos/partitions/stats.h"
#include "chaos/seed_runs/timeline.h"

namespace warren::partition_sim {

enum class RngUse : uint64_t { kNode = 1, kNetwork, kCatalog, kUsers, kNemesis };

class Timeline final : public seed_runs::Timeline {
 public:
  using seed_runs::Timeline::Timeline;

  void In(Duration delay, Action action) { seed_runs::Timeline::In(delay, 0, std::move(action)); }
  Stats& stats() { return stats_; }

 private:
  Stats stats_;
};

inline Duration DrawUpTo(base::Rng& rng, Duration max) {
  return Duration(static_cast<int64_t>(rng.Between(1, static_cast<uint64_t>(max.count()))));
}

}  // namespace warren::partition_sim
