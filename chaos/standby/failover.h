// CheckFailover(): the rules for a failover at the current moment.
#pragma once

#include "chaos/standby/standby_site.h"
#include "chaos/standby/workers.h"

namespace warren::standby_sim {

// Promotes a clone of the standby, and compares its messages with the workers' book.
// docs/simulator.md has the rules.
void CheckFailover(Run& run, const ActiveSite& source, const Workers& workers,
                   const StandbySite& standby);

}  // namespace warren::standby_sim
