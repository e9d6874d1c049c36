// Simulate(): one run of cluster formation.
#pragma once

#include "chaos/formation/setup.h"
#include "chaos/seed_runs/seed_program.h"

namespace warren::formation_sim {

// Nodes start in any order. They are killed, lose their disks, are forgotten and cut off; calls are
// lost and delayed. Then the faults end, but the world stays slow. docs/simulator.md has the rules.
seed_runs::SeedResult Simulate(const FormationSetup& setup,
                               const seed_runs::SeedTrace& trace = nullptr);

}  // namespace warren::formation_sim
