// CheckFailover(): the rules for a failover at the current moment.
#pragma once

#include "chaos/cuts/standby_site.h"
#include "chaos/cuts/workers.h"

namespace warren::cut_sim {

// Promotes a clone of the standby, and compares its messages with the workers' book.
// docs/simulator.md has the rules.
void CheckFailover(Run& run, const ActiveSite& source, const Workers& workers,
                   const StandbySite& standby);

}  // namespace warren::cut_sim
