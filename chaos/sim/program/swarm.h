// Generates the setup of a run from its seed.
#pragma once

#include <cstddef>
#include <cstdint>

#include "chaos/sim/setup.h"

namespace warren::sim {

// The setup depends only on the arguments. First, each kind of fault, each limit and each option is
// randomly enabled or disabled. A run with all faults at once would spend its time recovering, and
// would not reach the states that frequent faults of a single kind lead to.
//
// If `nodes` is 0, the number is chosen at random. Otherwise it must be from 3 to kNodesMax.
RunSetup DrawSetup(uint64_t seed, size_t nodes = 0);

// A setup without faults and with 100 proposals per second, for measuring the cost of simulating
// and checking. If `nodes` is 0, there are three.
RunSetup CalmSetup(uint64_t seed, size_t nodes = 0);

}  // namespace warren::sim
