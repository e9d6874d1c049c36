#include "chaos/seed_runs/seed_program.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <map>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"

#include "chaos/seed_runs/command_line.h"
#include "chaos/seed_runs/crash_report.h"
#include "chaos/seed_runs/failed_seeds.h"
#include "chaos/seed_runs/planted_search.h"
#include "chaos/seed_runs/seed_pool.h"
#include "fmt/format.h"

namespace warren::seed_runs {
namespace {

// Shows one line of progress that replaces the last one, if standard error is a terminal.
void ShowProgress(const std::string& text) {
  static const bool terminal = isatty(STDERR_FILENO) != 0;
  if (terminal) std::cerr << "\r\033[K" << text << std::flush;
}

std::string_view CommitName() {
  const char* commit = std::getenv("WARREN_COMMIT");
  return commit == nullptr || *commit == '\0' ? "unknown" : commit;
}

std::string HashLine(uint64_t seed, uint64_t hash) {
  return fmt::format("seed {} hash {:016x}\n", seed, hash);
}

int Leave(const EarlyExit& early) {
  (early.exit_code == 0 ? std::cout : std::cerr) << early.text;
  return early.exit_code;
}

struct SearchTotals {
  uint64_t runs = 0;
  Duration simulated{0};
  absl::Duration cpu;
  Tally tally;
  std::map<uint64_t, Violation> failures;  // By seed.
  std::map<uint64_t, uint64_t> hashes;     // By seed.
};

class SeedProgramRun {
 public:
  SeedProgramRun(const SeedProgram& program, const CommandLine& options)
      : program_(program), options_(options) {}

  int Main() const {
    if (program_.other_task.has_value() && options_.other_task_rounds.has_value()) {
      return program_.other_task->run(*options_.other_task_rounds);
    }
    if (!options_.replay.empty()) return Replay();
    if (!options_.seed.has_value()) return options_.bugs.empty() ? RunMany() : SearchPlanted();
    return RunOne({.seed = *options_.seed,
                   .bug = options_.bugs.empty() ? 0 : options_.bugs.front(),
                   .without = options_.without});
  }

 private:
  std::string CommandOf(const SeedChoice& choice) const {
    std::string command = fmt::format("./dev {}", program_.command);
    for (const SetupOption& option : program_.setup_options) {
      if (option.flag != nullptr && *option.flag) command += " " + option.name;
      if (option.number != nullptr && *option.number != 0) {
        command += fmt::format(" {} {}", option.name, *option.number);
      }
    }
    command += fmt::format(" --seed {}", choice.seed);
    if (choice.bug != 0) command += fmt::format(" --planted {}", program_.bugs[choice.bug]);
    if (!choice.without.empty()) command += " --without " + absl::StrJoin(choice.without, ",");
    return command;
  }

  // `context` has whole lines, or is empty.
  std::string Report(const SeedChoice& choice, const Violation& violation,
                     std::string_view context) const {
    return fmt::format("violation: {}{}{}\n  seed {}, commit {}\n{}  repeat with: {}\n",
                       violation.rule, violation.details.empty() ? "" : "\n  ", violation.details,
                       choice.seed, CommitName(), context, CommandOf(choice));
  }

  void PrintFailure(const SeedChoice& choice, const Violation& violation) const {
    std::string context = program_.describe(choice);
    if (Explains()) context += program_.explain(choice);
    std::cout << Report(choice, violation, context) << std::flush;
  }

  // A trace has all steps already.
  bool Explains() const { return program_.explain && !options_.trace; }

  // Prints the reduced form of a failure, and stores it if the user has asked for that.
  void ReduceAndStore(const SeedChoice& choice, const Violation& violation) const {
    const SeedChoice reduced = Reduce(program_, choice, violation.rule);
    if (reduced.without != choice.without) {
      std::cout << fmt::format("reduced to:\n{}  repeat with: {}\n", program_.describe(reduced),
                               CommandOf(reduced));
    }
    if (options_.store.empty()) return;
    const absl::Status stored = StoreSeed(options_.store, reduced, violation.rule);
    if (!stored.ok()) std::cerr << program_.name << ": " << stored.message() << "\n";
  }

  SeedResult RunInProcess(const SeedChoice& choice) const {
    const CrashReport report(Report(choice, {.rule = "a check failed (above)", .details = ""}, ""));
    SeedTrace trace;
    // Flushed line by line: a failed check ends the process.
    if (options_.trace) trace = [](std::string_view line) { std::cout << line << std::endl; };
    return program_.run(choice, trace);
  }

  int RunOne(const SeedChoice& choice) const {
    if (options_.verbose) std::cout << program_.describe(choice) << std::flush;
    SeedResult result;
    if (Explains()) {  // This process must survive a failed check to explain it.
      result.violation = ViolationInChild(program_, choice);
    } else {
      result = RunInProcess(choice);
    }
    if (result.hash.has_value()) std::cout << HashLine(choice.seed, *result.hash);
    if (!result.violation.has_value()) {
      if (!result.hash.has_value()) std::cout << "seed " << choice.seed << ": no violation\n";
      return 0;
    }
    PrintFailure(choice, *result.violation);
    if (!options_.store.empty()) ReduceAndStore(choice, *result.violation);
    return kExitViolation;
  }

  int Replay() const {
    const absl::StatusOr<std::vector<SeedChoice>> stored = LoadSeeds(options_.replay, program_);
    if (!stored.ok()) return Leave(Refuse(program_, std::string(stored.status().message())));
    uint64_t failed = 0;
    for (const SeedChoice& choice : *stored) failed += RunOne(choice) == 0 ? 0 : 1;
    Tally tally;
    tally.Add("replayed", stored->size(), "runs");
    tally.Add("violations", failed, "violations");
    std::cout << tally.Figures(program_.figures);
    return failed == 0 ? 0 : kExitViolation;
  }

  SearchTotals Search() const {
    SearchTotals totals;
    const auto run = [&](uint64_t seed, const KeepResult& keep) {
      const SeedResult result = RunInProcess({.seed = seed});
      bool goes_on = !result.violation.has_value() || options_.go_on;
      keep([&] {
        ++totals.runs;
        totals.simulated += result.simulated;
        totals.tally.Add(result.tally);
        if (result.hash.has_value()) totals.hashes.emplace(seed, *result.hash);
        if (result.violation.has_value()) totals.failures.emplace(seed, *result.violation);
        goes_on = goes_on && totals.tally.Of("operations") < options_.operations_max;
      });
      return goes_on;
    };
    totals.cpu = RunOnThreads(options_.plan, run,
                              [&] { ShowProgress(fmt::format("{} seeds", totals.runs)); });
    ShowProgress("");
    return totals;
  }

  void PrintFigures(const SearchTotals& totals) const {
    if (totals.simulated > Duration(0)) {
      const double seconds = static_cast<double>(totals.simulated.count()) / 1e6;
      const double cpu_seconds = absl::ToDoubleSeconds(totals.cpu);
      std::cout << fmt::format(
          "figure {0}.speedup {1:.1f} simulated_s/cpu_s\nfigure {0}.simulated {2:.1f} s\n",
          program_.figures, cpu_seconds > 0 ? seconds / cpu_seconds : 0, seconds);
    }
    Tally tally;
    tally.Add("seeds", totals.runs, "runs");
    tally.Add("violations", totals.failures.size(), "violations");
    std::cout << tally.Figures(program_.figures) << totals.tally.Figures(program_.figures)
              << std::flush;
  }

  int RunMany() const {
    const SearchTotals totals = Search();
    if (options_.verbose) {
      for (const auto& [seed, hash] : totals.hashes) std::cout << HashLine(seed, hash);
    }
    PrintFigures(totals);
    for (const auto& [seed, violation] : totals.failures) {
      PrintFailure({.seed = seed}, violation);
      ReduceAndStore({.seed = seed}, violation);
    }
    if (!totals.failures.empty()) return kExitViolation;
    if (!options_.is_default_search || !program_.check_coverage) return 0;
    const std::optional<std::string> missing = program_.check_coverage(totals.tally);
    if (!missing.has_value()) return 0;
    std::cout << *missing << "\n";
    return kExitViolation;
  }

  int SearchPlanted() const {
    const auto row = [](std::string_view bug, std::string_view seeds, std::string_view by) {
      return fmt::format("{:<30} {:>6}  {}\n", bug, seeds, by);
    };
    std::string table = row("planted bug", "seeds", "found by");
    std::vector<uint64_t> found;
    for (const size_t bug : options_.bugs) {
      const std::string_view name = program_.bugs[bug];
      ShowProgress(fmt::format("looking for {}", name));
      const std::optional<Finding> finding = FindPlanted(program_, bug, options_.plan.threads);
      table += finding.has_value() ? row(name, std::to_string(finding->seed), finding->by)
                                   : row(name, "-", "not found");
      if (finding.has_value()) found.push_back(finding->seed);
    }
    ShowProgress("");
    std::sort(found.begin(), found.end());
    Tally tally;
    tally.Add("planted.found", found.size(), "bugs");
    tally.Add("planted.total", options_.bugs.size(), "bugs");
    if (!found.empty()) tally.Add("planted.median_seeds", found[found.size() / 2], "seeds");
    std::cout << table << tally.Figures(program_.figures);
    return found.size() == options_.bugs.size() ? 0 : kExitViolation;
  }

  const SeedProgram& program_;
  const CommandLine& options_;
};

}  // namespace

void DisableFaults(const SeedChoice& choice, std::span<const std::string_view> names,
                   std::span<Duration> every) {
  for (size_t i = 0; i < names.size(); ++i) {
    if (absl::c_linear_search(choice.without, names[i])) every[i] = Duration(0);
  }
}

int RunSeedProgram(const SeedProgram& program, int argc, char** argv) {
  try {
    const auto parsed = ParseCommandLine(program, std::vector<std::string>(argv + 1, argv + argc));
    if (const auto* early = std::get_if<EarlyExit>(&parsed)) return Leave(*early);
    return SeedProgramRun(program, std::get<CommandLine>(parsed)).Main();
  } catch (const std::exception& failure) {  // Thrown by libraries.
    std::cerr << program.name << ": " << failure.what() << "\n";
    return 1;
  }
}

}  // namespace warren::seed_runs
