// Simulate(): one run of cluster formation.
#pragma once

#include "chaos/formation/setup.h"
#include "chaos/sim/seed_program.h"

namespace warren::formation_sim {

// Nodes start in any order. They are killed, lose their disks, are forgotten and cut off; calls are
// lost and delayed. Then the faults end, but the world stays slow. docs/simulator.md has the rules.
sim::SeedResult Simulate(const FormationSetup& setup, const sim::SeedTrace& trace = nullptr);

}  // namespace warren::formation_sim
