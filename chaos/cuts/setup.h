// CutSetup: everything that a seed decides before a run.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "chaos/seed_runs/time.h"
#include "standby/planted_bug.h"

namespace warren::cut_sim {

using seed_runs::Duration;

struct CutSetup {
  uint64_t seed = 0;
  Duration length{0};  // Of the work and the faults.

  // The active cluster.
  size_t nodes = 3;
  size_t recent_bytes = 0;  // For standby::RecentEntries.
  Duration work_time{0};    // The longest time that a worker needs for a message.
  Duration follower_lag{0};
  bool has_length_limit = false;
  bool has_dead_letters = false;
  Duration detour_life{0};  // Of a queue between the first two; 0 if there is none.

  // The flow.
  Duration poll_interval{0};
  Duration read_time{0};
  Duration round_timeout{0};
  Duration link_delay{0};
  uint64_t link_bytes_per_second = 0;
  size_t piece_bytes = 0;
  Duration record_interval{0};

  // Mean times between faults; 0 for never.
  Duration source_faults{0};
  Duration link_breaks{0};
  Duration standby_faults{0};

  standby::PlantedBug bug = standby::PlantedBug::kNone;
};

CutSetup DrawSetup(uint64_t seed);
std::string Describe(const CutSetup& setup);

}  // namespace warren::cut_sim
