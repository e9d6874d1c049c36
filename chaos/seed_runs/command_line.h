// Parses the command line of a SeedProgram.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "chaos/seed_runs/seed_pool.h"
#include "chaos/seed_runs/seed_program.h"

namespace warren::seed_runs {

struct CommandLine {
  std::optional<uint64_t> seed;
  std::vector<size_t> bugs;  // Positions in SeedProgram::bugs; at most one if `seed` is set.
  std::vector<std::string> without;
  SeedPlan plan;
  uint64_t operations_max = UINT64_MAX;  // No new seed is started after this many operations.
  bool is_default_search = false;        // The user has not limited the search.
  std::optional<uint64_t> other_task_rounds;
  std::string store;
  std::string replay;
  bool go_on = false;
  bool trace = false;
  bool verbose = false;
};

// The program must print this text and exit, instead of running seeds.
struct EarlyExit {
  std::string text;
  int exit_code = 0;
};

// Reports wrong arguments.
EarlyExit Refuse(const SeedProgram& program, std::string_view why);

// Parses `words`, the arguments after the program's name, and sets the program's setup options.
// Returns an EarlyExit if the user asked for help, or if the arguments are wrong.
std::variant<CommandLine, EarlyExit> ParseCommandLine(const SeedProgram& program,
                                                      std::vector<std::string> words);

}  // namespace warren::seed_runs
