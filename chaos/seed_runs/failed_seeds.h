// Reduces failing runs of a SeedProgram, and stores them in a file for later replay.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "chaos/seed_runs/seed_program.h"

namespace warren::seed_runs {

// Disables one kind of fault after the other, as long as the run still violates `rule`. The runs
// take place in child processes, so no other thread may be running.
SeedChoice Reduce(const SeedProgram& program, SeedChoice choice, const std::string& rule);

// The file has one line per run: the seed, and the disabled faults if there are any. "#" begins a
// comment. A planted bug is not stored.
//
//     17 pause,slow_link  # ConfirmedMessagesAreDelivered
absl::Status StoreSeed(const std::string& path, const SeedChoice& choice, std::string_view rule);
absl::StatusOr<std::vector<SeedChoice>> LoadSeeds(const std::string& path,
                                                  const SeedProgram& program);

}  // namespace warren::seed_runs
