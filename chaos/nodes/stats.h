// Counters of nodes and streams in a run.
#pragma once

#include <cstdint>

#include "chaos/seed_runs/seed_program.h"

namespace warren::node_sim {

struct Stats {
  uint64_t frames = 0;  // Between nodes.
  uint64_t streams_broken = 0;
  uint64_t connect_timeouts = 0;
  uint64_t stragglers = 0;
  uint64_t late_requests = 0;  // Requests and answers that arrived late or again.
  uint64_t starts = 0;         // Of processes.

  void AddTo(seed_runs::Tally& tally) const {
    tally.Add("frames", frames, "frames");
    tally.Add("streams_broken", streams_broken, "times");
    tally.Add("connect_timeouts", connect_timeouts, "times");
    tally.Add("stragglers", stragglers, "frames");
    tally.Add("late_requests", late_requests, "messages");
    tally.Add("starts", starts, "processes");
  }
};

}  // namespace warren::node_sim
