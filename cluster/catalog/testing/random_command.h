// Random commands that use few names, so that they affect each other.
#pragma once

#include "base/rng.h"
#include "cluster/catalog/records/command.h"

namespace warren::cluster::testing {

// Fields have any value that their type allows; many commands are refused.
Step AnyStep(base::Rng& rng);
Command AnyCommand(base::Rng& rng);  // Sometimes a batch.

}  // namespace warren::cluster::testing
