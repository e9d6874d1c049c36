#include "chaos/sim/seed_program.h"

#include <algorithm>
#include <iostream>
#include <map>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"

#include "CLI/CLI.hpp"
#include "chaos/seed_runs/command_line.h"
#include "chaos/seed_runs/planted_search.h"
#include "chaos/seed_runs/program.h"
#include "chaos/sim/crash_report.h"
#include "chaos/sim/failed_seeds.h"
#include "chaos/sim/report.h"
#include "chaos/sim/seed_pool.h"
#include "fmt/format.h"

namespace warren::sim {

void Tally::Add(std::string_view name, uint64_t value, std::string_view unit) {
  const auto found = std::find_if(counts_.begin(), counts_.end(),
                                  [name](const Count& count) { return count.name == name; });
  if (found != counts_.end()) {
    found->value += value;
  } else {
    counts_.push_back({.name = std::string(name), .unit = std::string(unit), .value = value});
  }
}

void Tally::AddTimes(std::string_view name, const base::Histogram& us) {
  const auto found = std::find_if(times_.begin(), times_.end(),
                                  [name](const Times& times) { return times.name == name; });
  if (found != times_.end()) {
    found->us.Merge(us);
  } else {
    times_.push_back({.name = std::string(name), .us = us});
  }
}

void Tally::Add(const Tally& other) {
  for (const Count& count : other.counts_) Add(count.name, count.value, count.unit);
  for (const Times& times : other.times_) AddTimes(times.name, times.us);
}

uint64_t Tally::Of(std::string_view name) const {
  const auto found = std::find_if(counts_.begin(), counts_.end(),
                                  [name](const Count& count) { return count.name == name; });
  return found == counts_.end() ? 0 : found->value;
}

void DisableFaults(const SeedChoice& choice, std::span<const std::string_view> names,
                   std::span<Duration> every) {
  for (size_t i = 0; i < names.size(); ++i) {
    if (absl::c_linear_search(choice.without, names[i])) every[i] = Duration(0);
  }
}

namespace {

using seed_runs::EarlyExit;
using seed_runs::ShowProgress;

// The parsed options, before their combination is checked.
struct SeedOptions {
  std::optional<uint64_t> seed;
  std::string seeds;
  std::string duration;
  std::optional<std::string> planted;
  std::vector<std::string> without;
  std::string store;
  std::string replay;
  size_t threads = 1;
  bool go_on = false;
  bool trace = false;
  bool verbose = false;
};

class SeedProgramRun {
 public:
  explicit SeedProgramRun(const SeedProgram& program) : program_(program) {}

  int Main(std::vector<std::string> words) {
    CLI::App app(std::string(program_.about), std::string(program_.name));
    Declare(app);
    if (const auto farewell = seed_runs::Read(app, std::move(words))) return Leave(*farewell);
    CrashReport::SetCommand(std::string(program_.command));
    const bool many = !options_.seeds.empty() || !options_.duration.empty();
    if (many && (options_.seed.has_value() || options_.planted.has_value())) {
      return Refuse("--seeds and --for cannot be used with --seed or --planted");
    }
    if (options_.trace && !options_.seed.has_value()) return Refuse("--trace requires --seed");
    if (!options_.without.empty() && !options_.seed.has_value()) {
      return Refuse("--without requires --seed");
    }
    if (!options_.replay.empty()) return Replay();
    std::vector<size_t> bugs;
    if (options_.planted.has_value()) {
      auto chosen = seed_runs::ChosenBugs(program_.bugs, *options_.planted);
      if (const auto* why = std::get_if<std::string>(&chosen)) return Refuse(*why);
      bugs = std::get<0>(std::move(chosen));
    }
    if (!options_.seed.has_value()) return bugs.empty() ? RunMany() : SearchPlanted(bugs);
    if (bugs.size() > 1) return Refuse("--seed can be used with only one planted bug");
    return RunOne({.seed = *options_.seed,
                   .bug = bugs.empty() ? 0 : bugs.front(),
                   .without = options_.without});
  }

 private:
  void Declare(CLI::App& app) {
    app.add_option("--seed", options_.seed,
                   "Run one seed and print the hash of its trace. With --planted NAME: enable this "
                   "planted bug");
    app.add_option("--seeds", options_.seeds, "Run the seeds A to B");
    app.add_option("--for", options_.duration, "Run seeds from 1 for this time (default: 10s)");
    seed_runs::DeclarePlanted(app, options_.planted);
    seed_runs::DeclareThreads(app, options_.threads);
    if (!program_.faults.empty()) {
      app.add_option("--without", options_.without, "With --seed: disable these kinds of faults")
          ->delimiter(',')
          ->check(CLI::IsMember(
              std::vector<std::string>(program_.faults.begin(), program_.faults.end())));
    }
    app.add_option("--store", options_.store, "Append failing seeds to this file, reduced")
        ->type_name("FILE");
    app.add_option("--replay", options_.replay, "Run the seeds that --store has written")
        ->type_name("FILE")
        ->excludes("--seed", "--seeds", "--for", "--planted", "--store");
    app.add_flag("--go-on", options_.go_on, "Continue after a violation");
    app.add_flag("--trace", options_.trace, "With --seed: print all events");
    app.add_flag("--verbose", options_.verbose,
                 "Print the configuration, or the hash of each seed");
  }

  static int Leave(const EarlyExit& farewell) {
    (farewell.exit_code == 0 ? std::cout : std::cerr) << farewell.text;
    return farewell.exit_code;
  }
  int Refuse(std::string_view why) const {
    return Leave(
        seed_runs::Refuse(program_.name, fmt::format("./dev {} --help", program_.command), why));
  }

  std::string CommandOf(const SeedChoice& choice) const {
    std::string command = RepeatCommand(choice.seed);
    if (choice.bug != 0) command += fmt::format(" --planted {}", program_.bugs[choice.bug]);
    if (!choice.without.empty()) command += " --without " + absl::StrJoin(choice.without, ",");
    return command;
  }

  std::string Explain(const SeedChoice& choice, const Violation& violation) const {
    return fmt::format("violation: {}\n  {}\n  seed {}, commit {}\n{}  repeat with: {}\n",
                       violation.rule, violation.details, choice.seed, CommitName(),
                       program_.describe(choice), CommandOf(choice));
  }

  // Prints the failure, then its reduced form, and stores that if the user has asked for it.
  void ReportFailure(const SeedChoice& choice, const Violation& violation) const {
    std::cout << Explain(choice, violation) << std::flush;
    const SeedChoice reduced = Reduce(program_, choice, violation.rule);
    if (reduced.without != choice.without) {
      std::cout << fmt::format("reduced to:\n{}  repeat with: {}\n", program_.describe(reduced),
                               CommandOf(reduced));
    }
    if (options_.store.empty()) return;
    const absl::Status stored = StoreSeed(options_.store, reduced, violation.rule);
    if (!stored.ok()) std::cerr << program_.name << ": " << stored.message() << "\n";
  }

  int RunOne(const SeedChoice& choice) const {
    const CrashReport report(choice.seed);
    if (options_.verbose) std::cout << program_.describe(choice) << std::flush;
    SeedTrace trace;
    // Flushed line by line: a failed check ends the process.
    if (options_.trace) trace = [](std::string_view line) { std::cout << line << std::endl; };
    const SeedResult result = program_.run(choice, trace);
    std::cout << fmt::format("seed {} hash {:016x}\n", choice.seed, result.hash);
    if (!result.violation.has_value()) return 0;
    if (options_.store.empty()) {
      std::cout << Explain(choice, *result.violation);
    } else {
      ReportFailure(choice, *result.violation);
    }
    return seed_runs::kExitViolation;
  }

  int Replay() const {
    const absl::StatusOr<std::vector<SeedChoice>> stored = LoadSeeds(options_.replay, program_);
    if (!stored.ok()) return Refuse(std::string(stored.status().message()));
    uint64_t failed = 0;
    for (const SeedChoice& choice : *stored) failed += RunOne(choice) == 0 ? 0 : 1;
    std::cout << FigureOf("replayed", uint64_t{stored->size()}, "runs")
              << FigureOf("violations", failed, "violations");
    return failed == 0 ? 0 : seed_runs::kExitViolation;
  }

  int RunMany() const {
    const bool is_open = options_.seeds.empty() && options_.duration.empty();
    const auto range = seed_runs::SeedRangeOf(options_.seeds, is_open ? "10s" : options_.duration);
    if (const auto* why = std::get_if<std::string>(&range)) return Refuse(*why);
    const auto& seeds = std::get<seed_runs::SeedRange>(range);
    uint64_t runs = 0;
    Duration simulated{0};
    Tally tally;
    std::map<uint64_t, Violation> failures;
    std::map<uint64_t, uint64_t> hashes;
    const auto run = [&](uint64_t seed, const KeepResult& keep) {
      const CrashReport report(seed);
      const SeedResult result = program_.run({.seed = seed}, nullptr);
      keep([&] {
        ++runs;
        simulated += result.simulated;
        tally.Add(result.tally);
        hashes.emplace(seed, result.hash);
        if (result.violation.has_value()) failures.emplace(seed, *result.violation);
      });
      return !result.violation.has_value() || options_.go_on;
    };
    const absl::Duration cpu =
        RunOnThreads({.first = seeds.first,
                      .last = seeds.last,
                      .time_max = seeds.time_max,
                      .threads = options_.threads},
                     run, [&] { ShowProgress(fmt::format("{} seeds", runs)); });
    ShowProgress("");
    if (options_.verbose) {
      for (const auto& [seed, hash] : hashes) {
        std::cout << fmt::format("seed {} hash {:016x}\n", seed, hash);
      }
    }
    const double seconds = static_cast<double>(simulated.count()) / 1e6;
    const double cpu_seconds = absl::ToDoubleSeconds(cpu);
    std::cout << FigureOf("speedup", cpu_seconds > 0 ? seconds / cpu_seconds : 0,
                          "simulated_s/cpu_s")
              << FigureOf("seeds", runs, "runs")
              << FigureOf("violations", uint64_t{failures.size()}, "violations")
              << FigureOf("simulated", seconds, "s");
    for (const Tally::Count& count : tally.counts()) {
      std::cout << FigureOf(count.name, count.value, count.unit);
    }
    for (const Tally::Times& times : tally.times()) std::cout << FiguresOf(times);
    for (const auto& [seed, violation] : failures) ReportFailure({.seed = seed}, violation);
    return failures.empty() ? 0 : seed_runs::kExitViolation;
  }

  template <typename Value>
  std::string FigureOf(std::string_view name, Value value, std::string_view unit) const {
    return Figure(fmt::format("{}.{}", program_.figures, name), value, unit);
  }

  std::string FiguresOf(const Tally::Times& times) const {
    const auto line = [&](std::string_view what, uint64_t us) {
      return fmt::format("figure {}.{}.{} {:.3f} s\n", program_.figures, times.name, what,
                         static_cast<double>(us) / 1e6);
    };
    return line("p50", times.us.Quantile(base::Histogram::kP50)) +
           line("p99", times.us.Quantile(base::Histogram::kP99)) + line("worst", times.us.Max());
  }

  seed_runs::ChildTask TrialOf(uint64_t seed, size_t bug) const {
    return [this, seed, bug](uint64_t& /*step*/) -> std::optional<std::string> {
      const SeedResult result = program_.run({.seed = seed, .bug = bug}, nullptr);
      if (!result.violation.has_value()) return std::nullopt;
      return fmt::format("{}: {}", result.violation->rule, result.violation->details);
    };
  }

  int SearchPlanted(const std::vector<size_t>& bugs) const {
    using Search = seed_runs::PlantedSearch<size_t>;
    const auto is_fine_without = [this](uint64_t seed) {
      return !seed_runs::FaultInChild(TrialOf(seed, 0)).has_value();
    };
    const auto find = [&](size_t bug) {
      return Search{.bug = bug,
                    .finding = seed_runs::FindLowest(
                        {.seeds_max = program_.planted_seeds_max,
                         .processes = options_.threads,
                         .with_bug = [&](uint64_t seed) { return TrialOf(seed, bug); },
                         .is_fine_without = is_fine_without})};
    };
    const auto describe = [this](const std::vector<Search>& searches) {
      std::vector<uint64_t> seeds = seed_runs::SeedsFound(searches);
      std::string text = seed_runs::Table(searches, program_.bugs);
      text += FigureOf("planted.found", uint64_t{seeds.size()}, "bugs");
      text += FigureOf("planted.total", uint64_t{searches.size()}, "bugs");
      if (seeds.empty()) return text;
      std::sort(seeds.begin(), seeds.end());
      return text + FigureOf("planted.median_seeds", seeds[seeds.size() / 2], "seeds");
    };
    return seed_runs::SearchAll(
        bugs, [this](size_t bug) { return program_.bugs[bug]; }, find, describe);
  }

  const SeedProgram& program_;
  SeedOptions options_;
};

}  // namespace

int RunSeedProgram(const SeedProgram& program, int argc, char** argv) {
  return seed_runs::MainOf(program.name, argc, argv, [&program](std::vector<std::string> words) {
    return SeedProgramRun(program).Main(std::move(words));
  });
}

}  // namespace warren::sim
