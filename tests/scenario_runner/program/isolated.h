// Runs a function in a child process.
#pragma once

#include <functional>
#include <string>

#include "absl/status/statusor.h"

namespace warren::scenario_runner {

// Returns the result of `work`, which runs in a child process. So a failed check in the core ends
// only one script. Returns ABORTED if the process ended without a result. Requires: the caller has
// no other threads.
absl::StatusOr<std::string> RunIsolated(const std::function<std::string()>& work);

}  // namespace warren::scenario_runner
