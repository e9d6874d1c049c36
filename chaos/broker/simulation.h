// Simulate(): runs one simulation and returns its result.
#pragma once

#include "chaos/broker/setup.h"
#include "chaos/seed_runs/seed_program.h"

namespace warren::broker_sim {

class World;

seed_runs::SeedResult Simulate(const BrokerSetup& setup,
                               const seed_runs::SeedTrace& trace = nullptr);

// Returns the verdict and the figures of a run that has ended.
seed_runs::SeedResult ResultOf(World& world);

}  // namespace warren::broker_sim
