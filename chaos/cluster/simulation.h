// Simulate(): runs one simulation and returns its result.
#pragma once

#include "chaos/cluster/setup.h"
#include "chaos/seed_runs/seed_program.h"

namespace warren::cluster_sim {

seed_runs::SeedResult Simulate(const ClusterSetup& setup,
                               const seed_runs::SeedTrace& trace = nullptr);

}  // namespace warren::cluster_sim
