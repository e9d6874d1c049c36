// MakeProgram(): the trials of the log and the kill loop, as a SeedProgram.
#pragma once

#include "chaos/seed_runs/seed_program.h"

namespace warren::crash {

seed_runs::SeedProgram MakeProgram();

}  // namespace warren::crash
