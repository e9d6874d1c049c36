// Simulate(): one run of two sites with switchovers and failovers.
#pragma once

#include "chaos/seed_runs/seed_program.h"
#include "chaos/standby/setup.h"

namespace warren::standby_sim {

// The rules are in docs/simulator.md.
seed_runs::SeedResult Simulate(const StandbySetup& setup,
                               const seed_runs::SeedTrace& trace = nullptr);

}  // namespace warren::standby_sim
