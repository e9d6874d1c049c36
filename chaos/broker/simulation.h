// Simulate(): runs one simulation and returns its result.
#pragma once

#include "chaos/broker/setup.h"
#include "chaos/sim/seed_program.h"

namespace warren::broker_sim {

class World;

sim::SeedResult Simulate(const BrokerSetup& setup, const sim::SeedTrace& trace = nullptr);

// Returns the verdict and the figures of a run that has ended.
sim::SeedResult ResultOf(World& world);

}  // namespace warren::broker_sim
