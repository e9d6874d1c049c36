// Timeline: the timeline of a run with simulated nodes, and their counters.
#pragma once

#include <cstdint>

#include "chaos/nodes/stats.h"
#include "chaos/seed_runs/timeline.h"

namespace warren::node_sim {

enum class RngUse : uint64_t {
  kNode = 1,
  kDisk,
  kLogSecrets,
  kNetwork,
  kWorkload,
  kClient,
  kNemesis,
  kDecay,
  kProcess,
};

class Timeline : public seed_runs::Timeline {
 public:
  using seed_runs::Timeline::Timeline;

  Stats& stats() { return stats_; }

 private:
  Stats stats_;
};

}  // namespace warren::node_sim
