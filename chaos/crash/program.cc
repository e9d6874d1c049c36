#include "chaos/crash/program.h"

#include <deque>
#include <iostream>
#include <optional>
#include <string>

#include "chaos/crash/kill_loop.h"
#include "chaos/crash/setup.h"
#include "chaos/crash/trial.h"
#include "chaos/seed_runs/child_run.h"
#include "fmt/format.h"
#include "replication/log/wal/planted_bug.h"

namespace warren::crash {
namespace {

using seed_runs::SeedChoice;

// The default search fails if it has fewer power failures in total, or at one of the log's steps.
constexpr uint64_t kPointsMin = 3000;
constexpr uint64_t kPointsOfKindMin = 100;
constexpr size_t kStoryLines = 60;

seed_runs::SeedResult RunChoice(const SeedChoice& choice, const seed_runs::SeedTrace& trace) {
  const TrialResult trial =
      RunTrial(DrawSetup(choice.seed), static_cast<log::PlantedBug>(choice.bug), trace);
  const auto count_of = [&](Verdict verdict) {
    return trial.verdicts[static_cast<size_t>(verdict)];
  };
  seed_runs::SeedResult result;
  if (trial.fault.has_value()) result.violation = seed_runs::ViolationOf(*trial.fault);
  trial.points.AddTo(result.tally);
  result.tally.Add("damages.sound", count_of(Verdict::kSound), "damages");
  result.tally.Add("damages.named", count_of(Verdict::kNamed), "damages");
  result.tally.Add("damages.residual", count_of(Verdict::kResidual), "damages");
  result.tally.Add("damages.amnesiac", count_of(Verdict::kAmnesiac), "damages");
  result.tally.Add("damages.refused", trial.refusals, "damages");
  result.tally.Add("lives", trial.lives, "lives");
  result.tally.Add("operations", trial.acts, "operations");
  result.tally.Add("damages", trial.damages, "damages");
  result.tally.Add("points", trial.points.total(), "points");
  return result;
}

// Runs the choice again, and returns the last operations before the trial failed.
std::string StoryOf(const SeedChoice& choice) {
  seed_runs::ChildRun run([&](uint64_t& /*step*/) -> std::optional<std::string> {
    std::deque<std::string> lines;
    const auto trace = [&lines](std::string_view line) {
      lines.emplace_back(line);
      if (lines.size() > kStoryLines) lines.pop_front();
    };
    if (!RunChoice(choice, trace).violation.has_value()) return std::nullopt;
    return fmt::format("  {}\n", fmt::join(lines, "\n  "));
  });
  return run.Result().value_or("  it does not fail again\n");
}

std::optional<std::string> CheckCoverage(const seed_runs::Tally& tally) {
  const uint64_t least = CrashPoints::LeastIn(tally);
  if (tally.Of("points") >= kPointsMin && least >= kPointsOfKindMin) return std::nullopt;
  return fmt::format(
      "too few power failures: {} in total (minimum {}), {} at the rarest position (minimum {})",
      tally.Of("points"), kPointsMin, least, kPointsOfKindMin);
}

int RunKillLoop(uint64_t rounds) {
  const KillOutcome outcome = KillInLoop(rounds);
  seed_runs::Tally tally;
  tally.Add("kills", outcome.kills, "kills");
  tally.Add("kills.acknowledged", outcome.acknowledged, "entries");
  tally.Add("kills.violations", outcome.fault.has_value() ? 1 : 0, "violations");
  std::cout << tally.Figures("crash");
  if (!outcome.fault.has_value()) return 0;
  std::cout << fmt::format("violation: {}\n", *outcome.fault);
  return seed_runs::kExitViolation;
}

}  // namespace

seed_runs::SeedProgram MakeProgram() {
  seed_runs::SeedProgram program;
  program.name = "warren-crash";
  program.command = "crash";
  program.about = "Tests the log's recovery after power failures and disk damage.";
  program.figures = "crash";
  program.bugs = log::kPlantedBugNames;
  program.run = RunChoice;
  program.describe = [](const SeedChoice& choice) {
    const CrashSetup setup = DrawSetup(choice.seed);
    return fmt::format("  {} lives of up to {} operations, up to {} groups\n", setup.lives,
                       setup.acts_max, setup.groups_max);
  };
  program.explain = StoryOf;
  program.default_seeds = 1200;
  program.check_coverage = CheckCoverage;
  program.other_task = seed_runs::OtherTask{.option = "--kills",
                                            .help = "Kill a real process this number of times",
                                            .default_rounds = 20,
                                            .run = RunKillLoop};
  return program;
}

}  // namespace warren::crash
