// MakeProgram(): the Raft simulator as a SeedProgram.
#pragma once

#include <cstdint>

#include "chaos/seed_runs/seed_program.h"

namespace warren::sim {

// The options of the command line that change all runs.
struct ProgramOptions {
  uint64_t nodes = 0;  // 0: chosen at random.
  bool calm = false;
};

// `options` must outlive the program.
seed_runs::SeedProgram MakeProgram(ProgramOptions* options);

}  // namespace warren::sim
