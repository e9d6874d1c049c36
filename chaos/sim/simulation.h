// Runs a single simulation.
#pragma once

#include <cstdint>
#include <optional>

#include "chaos/sim/setup.h"
#include "chaos/sim/stats.h"
#include "chaos/sim/types.h"
#include "chaos/sim/world.h"

namespace warren::sim {

struct RunResult {
  std::optional<Violation> violation;
  uint64_t hash = 0;  // Hash of all events; equal for equal setups.
  Stats stats;
};

// Deterministic and independent of other runs; may be called on any thread.
RunResult Simulate(const RunSetup& setup, World::TraceSink trace = nullptr);

}  // namespace warren::sim
