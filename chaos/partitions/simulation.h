// Simulate(): runs one simulation and returns its result.
#pragma once

#include "chaos/partitions/setup.h"
#include "chaos/seed_runs/seed_program.h"

namespace warren::partition_sim {

seed_runs::SeedResult Simulate(const PartitionSetup& setup,
                               const seed_runs::SeedTrace& trace = nullptr);

}  // namespace warren::partition_sim
