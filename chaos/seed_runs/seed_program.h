// RunSeedProgram(): the common main() of simulators. Runs seeds, searches for planted bugs, and
// prints figures and the command that repeats a run.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/seed_runs/tally.h"
#include "chaos/seed_runs/time.h"
#include "chaos/seed_runs/verdict.h"

namespace warren::seed_runs {

inline constexpr int kExitViolation = 1;
inline constexpr int kExitUsage = 2;

struct SeedResult {
  std::optional<Violation> violation;
  std::optional<uint64_t> hash;  // Of all events, if the simulator computes one.
  Duration simulated{0};         // 0 if the simulator has no clock.
  Tally tally;
};

using SeedTrace = std::function<void(std::string_view line)>;

// Determines a run.
struct SeedChoice {
  uint64_t seed = 0;
  size_t bug = 0;                      // Position in SeedProgram::bugs.
  std::vector<std::string> without{};  // Kinds of faults that are disabled.
};

// Disables the kinds of faults that the choice leaves out. `every` has an interval for each name.
void DisableFaults(const SeedChoice& choice, std::span<const std::string_view> names,
                   std::span<Duration> every);

// An option of one simulator that changes the setup of all runs. The command line sets `*flag` or
// `*number`; the other pointer is null. Both start as zero, which means that the option is absent.
struct SetupOption {
  std::string name;  // "--nodes"
  std::string help;
  bool* flag = nullptr;
  uint64_t* number = nullptr;
  uint64_t min = 1;
  uint64_t max = UINT64_MAX;
};

// A test without seeds. Its option takes a number of rounds.
struct OtherTask {
  std::string option;  // "--kills"
  std::string help;
  uint64_t default_rounds = 1;
  std::function<int(uint64_t rounds)> run;  // Returns the exit code.
};

struct SeedProgram {
  std::string_view name;                     // "warren-broker-sim"
  std::string_view command;                  // The arguments of ./dev: "sim broker"
  std::string_view about;                    // The first line of the help.
  std::string_view figures;                  // The prefix of all figures: "broker.sim"
  std::span<const std::string_view> bugs;    // Names of planted bugs; the first one means none.
  uint64_t planted_seeds_max = 1000;         // Maximum number of seeds to try for each bug.
  std::span<const std::string_view> faults;  // The kinds of faults that a choice can disable.
  // Called by several threads.
  std::function<SeedResult(const SeedChoice& choice, const SeedTrace& trace)> run;
  std::function<std::string(const SeedChoice& choice)> describe;  // Describes the setup of a run.

  // The following members are optional.

  // Returns the steps that lead to the failure of a run. Must run the choice only in child
  // processes, because the failure may be a failed check.
  std::function<std::string(const SeedChoice& choice)> explain;
  // A search without limits on the command line runs for 10 seconds, unless one of these is set.
  uint64_t default_seeds = 0;
  uint64_t default_operations = 0;  // For the tally's "operations". Adds the option --operations.
  // Returns a message if this default search has tested too little.
  std::function<std::optional<std::string>(const Tally& tally)> check_coverage;
  std::vector<SetupOption> setup_options;
  std::optional<OtherTask> other_task;
};

// The body of main(). --help lists the options.
int RunSeedProgram(const SeedProgram& program, int argc, char** argv);

}  // namespace warren::seed_runs
