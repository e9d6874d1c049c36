#include "chaos/seed_runs/command_line.h"

#include <algorithm>
#include <sstream>
#include <thread>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"

#include "CLI/CLI.hpp"
#include "fmt/format.h"

namespace warren::seed_runs {
namespace {

constexpr absl::Duration kSearchTimeByDefault = absl::Seconds(10);

using UsageError = std::optional<std::string>;

// The options that need further parsing.
struct RawOptions {
  std::string seeds;
  std::string duration;
  std::optional<uint64_t> operations;
  std::optional<std::string> planted;
};

void DeclareCommonOptions(CLI::App& app, RawOptions& raw, CommandLine& line) {
  app.add_option("--seed", line.seed, "Run one seed. With --planted NAME: enable this planted bug");
  app.add_option("--seeds", raw.seeds, "Run the seeds A to B");
  app.add_option("--for", raw.duration, "Run seeds for this time");
  app.add_option("--planted", raw.planted, "Search for this planted bug, or for all")
      ->expected(0, 1);
  line.plan.threads = std::max(1U, std::thread::hardware_concurrency());
  app.add_option("--threads", line.plan.threads,
                 "Number of seeds to run in parallel (default: number of cores)")
      ->check(CLI::Range(1, 1024));
  app.add_option("--store", line.store, "Append failing seeds to this file, reduced")
      ->type_name("FILE");
  app.add_option("--replay", line.replay, "Run the seeds that --store has written")
      ->type_name("FILE")
      ->excludes("--seed", "--seeds", "--for", "--planted", "--store");
  app.add_flag("--go-on", line.go_on, "Continue after a violation");
  app.add_flag("--trace", line.trace, "With --seed: print all events");
  app.add_flag("--verbose", line.verbose, "Print the configuration, or the hash of each seed");
}

void DeclareOwnOptions(const SeedProgram& program, CLI::App& app, RawOptions& raw,
                       CommandLine& line) {
  if (!program.faults.empty()) {
    app.add_option("--without", line.without, "With --seed: disable these kinds of faults")
        ->delimiter(',')
        ->check(
            CLI::IsMember(std::vector<std::string>(program.faults.begin(), program.faults.end())));
  }
  if (program.default_operations != 0) {
    app.add_option("--operations", raw.operations, "Run seeds for this number of operations")
        ->excludes("--replay");
  }
  for (const SetupOption& option : program.setup_options) {
    CLI::Option* const added = option.flag != nullptr
                                   ? app.add_flag(option.name, *option.flag, option.help)
                                   : app.add_option(option.name, *option.number, option.help)
                                         ->check(CLI::Range(option.min, option.max));
    added->excludes("--store", "--replay");  // The file has no place for the option.
  }
  if (const std::optional<OtherTask>& task = program.other_task) {
    app.add_option(task->option, line.other_task_rounds, task->help)
        ->expected(0, 1)
        ->default_str(std::to_string(task->default_rounds))
        ->excludes("--seed", "--seeds", "--for", "--planted", "--replay");
  }
}

std::string DescribeDefaultSearch(const SeedProgram& program) {
  if (program.default_seeds != 0) return fmt::format("--seeds 1..{}", program.default_seeds);
  if (program.default_operations != 0) {
    return fmt::format("--operations {}", program.default_operations);
  }
  return "--for " + absl::FormatDuration(kSearchTimeByDefault);
}

UsageError SetLimits(const SeedProgram& program, const RawOptions& raw, CommandLine& line) {
  SeedPlan& plan = line.plan;
  line.is_default_search = raw.seeds.empty() && raw.duration.empty() && !raw.operations.has_value();
  if (line.is_default_search) {
    if (program.default_seeds != 0) {
      plan.last = program.default_seeds;
    } else if (program.default_operations != 0) {
      line.operations_max = program.default_operations;
    } else {
      plan.time_max = kSearchTimeByDefault;
    }
    return std::nullopt;
  }
  if (line.seed.has_value() || raw.planted.has_value()) {
    return "the limits of a search cannot be used with --seed or --planted";
  }
  line.operations_max = raw.operations.value_or(UINT64_MAX);
  if (!raw.seeds.empty()) {
    const std::vector<std::string> ends = absl::StrSplit(raw.seeds, "..");
    const bool is_valid = ends.size() == 2 && absl::SimpleAtoi(ends[0], &plan.first) &&
                          absl::SimpleAtoi(ends[1], &plan.last) && plan.first <= plan.last;
    if (!is_valid) return fmt::format("--seeds must be A..B with A <= B, not '{}'", raw.seeds);
  }
  if (!raw.duration.empty() && (!absl::ParseDuration(raw.duration, &plan.time_max) ||
                                plan.time_max <= absl::ZeroDuration())) {
    return fmt::format("--for must be a duration such as 60s or 5m, not '{}'", raw.duration);
  }
  return std::nullopt;
}

// An empty name selects all bugs.
UsageError SelectBugs(const SeedProgram& program, const std::string& name, CommandLine& line) {
  for (size_t bug = 1; bug < program.bugs.size(); ++bug) {
    if (name.empty() || name == program.bugs[bug]) line.bugs.push_back(bug);
  }
  if (line.bugs.empty()) {
    return fmt::format("unknown planted bug '{}'; the planted bugs are: {}", name,
                       fmt::join(program.bugs.subspan(1), ", "));
  }
  if (line.seed.has_value() && line.bugs.size() > 1) {
    return "--seed can be used with only one planted bug";
  }
  return std::nullopt;
}

UsageError Interpret(const SeedProgram& program, const RawOptions& raw, CommandLine& line) {
  if (line.trace && !line.seed.has_value()) return "--trace requires --seed";
  if (!line.without.empty() && !line.seed.has_value()) return "--without requires --seed";
  if (UsageError error = SetLimits(program, raw, line)) return error;
  if (!raw.planted.has_value()) return std::nullopt;
  return SelectBugs(program, *raw.planted, line);
}

}  // namespace

EarlyExit Refuse(const SeedProgram& program, std::string_view why) {
  return {.text = fmt::format("{}: {}\n./dev {} --help lists the options.\n", program.name, why,
                              program.command),
          .exit_code = kExitUsage};
}

std::variant<CommandLine, EarlyExit> ParseCommandLine(const SeedProgram& program,
                                                      std::vector<std::string> words) {
  CLI::App app(fmt::format("{}\nDefault: {}", program.about, DescribeDefaultSearch(program)),
               std::string(program.name));
  RawOptions raw;
  CommandLine line;
  DeclareCommonOptions(app, raw, line);
  DeclareOwnOptions(program, app, raw, line);
  try {
    std::reverse(words.begin(), words.end());  // CLI11 expects the arguments in reverse order.
    app.parse(std::move(words));
  } catch (const CLI::ParseError& error) {
    std::ostringstream text;
    const int code = app.exit(error, text, text);
    return EarlyExit{.text = text.str(), .exit_code = code == 0 ? 0 : kExitUsage};
  }
  if (const UsageError error = Interpret(program, raw, line)) return Refuse(program, *error);
  return line;
}

}  // namespace warren::seed_runs
