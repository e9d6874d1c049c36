// MakeProgram(): the comparison of the queue machine with its model, as a SeedProgram.
#pragma once

#include "chaos/seed_runs/seed_program.h"

namespace warren::queue_model {

seed_runs::SeedProgram MakeProgram();

}  // namespace warren::queue_model
