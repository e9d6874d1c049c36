// Searches for planted bugs: known errors that the oracles must detect.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "chaos/seed_runs/seed_program.h"
#include "chaos/seed_runs/verdict.h"

namespace warren::seed_runs {

// Runs the choice in a child process, so that a failed check is a violation, too. No other thread
// may be running.
std::optional<Violation> ViolationInChild(const SeedProgram& program, const SeedChoice& choice);

// A run that detected the bug. `by` is the violated rule or the failed check.
struct Finding {
  uint64_t seed = 0;
  std::string by;
};

// Returns the lowest seed, starting at 1, that fails with the bug and passes without it. Runs
// `processes` child processes at a time; the result does not depend on their number.
std::optional<Finding> FindPlanted(const SeedProgram& program, size_t bug, size_t processes);

}  // namespace warren::seed_runs
