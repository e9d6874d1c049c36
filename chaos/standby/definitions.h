// The definitions of a run, their changes, and their comparison between the sites.
#pragma once

#include <string>

#include "base/rng.h"
#include "chaos/broker/world.h"
#include "chaos/standby/setup.h"
#include "cluster/catalog/records/command.h"
#include "cluster/catalog/state.h"

namespace warren::standby_sim {

inline constexpr char kDelayingExchange[] = "later";  // Routes to the second queue.

// For site A, in addition to those of broker_sim::World.
cluster::Batch FirstDefinitions(const StandbySetup& setup, const broker_sim::World& world);
// Declares what the catalog of this node lacks of the chain and the depots.
cluster::Batch MissingDefinitions(const StandbySetup& setup, const broker_sim::World& world,
                                  const Node& node);
// Returns a command that does not affect the chain. It may be invalid at this moment.
cluster::Command DrawChange(base::Rng& rng);
// Describes a definition that only one site has; empty if there is none.
std::string FindDifference(const cluster::State& active, const cluster::State& standby);

}  // namespace warren::standby_sim
