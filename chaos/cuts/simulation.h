// Simulate(): one run of the flow between an active site and its standby.
#pragma once

#include "chaos/cuts/setup.h"
#include "chaos/seed_runs/seed_program.h"

namespace warren::cut_sim {

// Workers run while both sites and the link have faults. A failover is tried at random moments.
// Then the faults and the workers stop, and the standby must become equal to the active site.
seed_runs::SeedResult Simulate(const CutSetup& setup, const seed_runs::SeedTrace& trace = nullptr);

}  // namespace warren::cut_sim
