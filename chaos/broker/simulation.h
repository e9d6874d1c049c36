// Simulate(): runs one simulation and returns its result.
#pragma once

#include <memory>
#include <vector>

#include "chaos/broker/setup.h"
#include "chaos/mqtt/devices.h"
#include "chaos/seed_runs/seed_program.h"

namespace warren::broker_sim {

class World;

seed_runs::SeedResult Simulate(const BrokerSetup& setup,
                               const seed_runs::SeedTrace& trace = nullptr);

// Returns the verdict and the figures of a run that has ended.
seed_runs::SeedResult ResultOf(World& world);

// For mqtt_sim::Devices.
std::unique_ptr<mqtt_sim::Socket> ConnectDevice(const World& world, base::Rng& rng,
                                                mqtt_sim::Socket::Events events);
std::vector<broker::mqtt::Store*> StoresOf(const World& world);  // Of the nodes that run.

}  // namespace warren::broker_sim
