// Types of chaos/seed_runs/ that the simulator uses.
#pragma once

#include "chaos/seed_runs/time.h"
#include "chaos/seed_runs/verdict.h"

namespace warren::sim {

using seed_runs::Duration;
using seed_runs::Microseconds;
using seed_runs::Milliseconds;
using seed_runs::Seconds;
using seed_runs::Time;
using seed_runs::Verdict;
using seed_runs::Violation;

}  // namespace warren::sim
