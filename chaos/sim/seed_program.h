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

#include "base/histogram.h"
#include "chaos/sim/oracles/verdict.h"
#include "chaos/sim/time.h"

namespace warren::sim {

// Named numbers and times of one or more runs, in the order in which they were first added.
class Tally {
 public:
  struct Count {
    std::string name;
    std::string unit;
    uint64_t value = 0;
  };
  struct Times {
    std::string name;
    base::Histogram us;
  };
  void Add(std::string_view name, uint64_t value, std::string_view unit);
  void AddTimes(std::string_view name, const base::Histogram& us);
  void Add(const Tally& other);
  uint64_t Of(std::string_view name) const;  // Returns 0 for an unknown name.
  const std::vector<Count>& counts() const { return counts_; }
  const std::vector<Times>& times() const { return times_; }

 private:
  std::vector<Count> counts_;
  std::vector<Times> times_;
};

struct SeedResult {
  std::optional<Violation> violation;
  uint64_t hash = 0;  // Equal for each run of the same seed.
  Duration simulated{0};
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
};

// The body of main(). --help lists the options.
int RunSeedProgram(const SeedProgram& program, int argc, char** argv);

}  // namespace warren::sim
