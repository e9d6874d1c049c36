#include "chaos/queue_model/program/program.h"

#include <optional>
#include <string>

#include "chaos/queue_model/describe.h"
#include "chaos/queue_model/machine_subject.h"
#include "chaos/queue_model/program/shrink.h"
#include "chaos/queue_model/program/trial.h"
#include "chaos/seed_runs/child_run.h"
#include "fmt/format.h"
#include "queue/planted_bug.h"

namespace warren::queue_model {
namespace {

using seed_runs::ChildRun;
using seed_runs::SeedChoice;

constexpr size_t kShrinkTriesMax = 4000;

MakeSubject SubjectOf(const SeedChoice& choice) {
  return MachineWith(static_cast<queue::PlantedBug>(choice.bug));
}

std::string LineOf(const Entry& entry) {
  return fmt::format("  [{}] at {} {}{}", entry.index.value(), Describe(entry.time),
                     Describe(entry.command),
                     entry.restores ? "; then the second machine is restored" : "");
}

// Runs a history again. Returns the first difference as text.
seed_runs::ChildTask ReplayOf(const History& history, const MakeSubject& make_subject) {
  return [&history, &make_subject](uint64_t& step) -> std::optional<std::string> {
    Trial trial(history.config, make_subject);
    for (step = 0; step < history.entries.size(); ++step) {
      Entry entry = history.entries[step];
      const auto difference = trial.Step(entry, Trial::Look::kYes);
      if (!difference.has_value()) continue;
      return fmt::format("{}\n  {}\n", difference->rule, difference->details);
    }
    return std::nullopt;
  };
}

// Fills in the stamps, which depend on the state of the model.
void Complete(History& history) {
  Model model(history.config);
  Effects effects;
  for (Entry& entry : history.entries) {
    Trial::CompleteStamp(model, entry);
    model.Apply(entry.index, entry.time, entry.command, effects);
  }
}

// Returns the shortest failing history that was found, and the difference at its end.
std::string ShrunkStory(const SeedChoice& choice) {
  const RunSetup setup = DrawSetup(choice.seed);
  const MakeSubject make_subject = SubjectOf(choice);
  // Ignore other failures that are found while shortening the history.
  std::string rule;
  const FailsAt fails_at = [&](const History& history) -> std::optional<size_t> {
    ChildRun replay(ReplayOf(history, make_subject));
    const std::optional<std::string> fault = replay.Result();
    if (!fault.has_value()) return std::nullopt;
    const std::string its_rule = seed_runs::ViolationOf(*fault).rule;
    if (rule.empty()) rule = its_rule;
    if (its_rule != rule) return std::nullopt;
    return replay.step();
  };
  History history = Shrink(HistoryOf(setup, setup.commands), fails_at, kShrinkTriesMax);
  Complete(history);
  std::string story = fmt::format("shortened to {} commands\n  config {}\n", history.entries.size(),
                                  Describe(history.config));
  for (const Entry& entry : history.entries) story += LineOf(entry) + "\n";
  ChildRun replay(ReplayOf(history, make_subject));
  return story + replay.Result().value_or("the shortened run does not fail\n");
}

seed_runs::SeedResult RunChoice(const SeedChoice& choice, const seed_runs::SeedTrace& trace) {
  OnEntry on_entry;
  if (trace) on_entry = [&trace](const Entry& entry) { trace(LineOf(entry)); };
  const Outcome outcome = RunSetupOf(DrawSetup(choice.seed), SubjectOf(choice), on_entry);
  seed_runs::SeedResult result;
  if (outcome.difference.has_value()) {
    result.violation = {.rule = outcome.difference->rule, .details = outcome.difference->details};
  }
  result.tally.Add("operations", outcome.operations, "operations");
  return result;
}

}  // namespace

seed_runs::SeedProgram MakeProgram() {
  seed_runs::SeedProgram program;
  program.name = "warren-queue-sim";
  program.command = "sim queue";
  program.about =
      "Compares the queue machine with a simple model by giving both the same commands.";
  program.figures = "queue.model";
  program.bugs = queue::kPlantedBugNames;
  program.planted_seeds_max = 200;
  program.run = RunChoice;
  program.describe = [](const SeedChoice& choice) {
    return fmt::format("  config {}\n", Describe(DrawSetup(choice.seed).config));
  };
  program.explain = ShrunkStory;
  program.default_operations = 10'000'000;
  return program;
}

}  // namespace warren::queue_model
