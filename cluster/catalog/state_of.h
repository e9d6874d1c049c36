// Builds a copy of a catalog's state.
#pragma once

#include <memory>
#include <span>

#include "cluster/catalog/records/change.h"
#include "cluster/catalog/state.h"

namespace warren::cluster {

// Builds a state from the result of Catalog::Describe(). Use it for long operations, such as an
// export, that must not block the catalog. The records are shared. The next group id is missing.
std::unique_ptr<State> StateOf(std::span<const Change> description);

}  // namespace warren::cluster
