#include "chaos/sim/program/program.h"

#include <string>

#include "chaos/sim/program/swarm.h"
#include "chaos/sim/simulation.h"
#include "raft/planted_bug.h"

namespace warren::sim {
namespace {

using seed_runs::SeedChoice;

RunSetup SetupOf(const SeedChoice& choice, const ProgramOptions& options) {
  RunSetup setup =
      options.calm ? CalmSetup(choice.seed, options.nodes) : DrawSetup(choice.seed, options.nodes);
  setup.core.planted_bug = static_cast<raft::PlantedBug>(choice.bug);
  seed_runs::DisableFaults(choice, kStrikeNames, setup.nemesis.every);
  return setup;
}

seed_runs::Tally TallyOf(const Stats& stats) {
  seed_runs::Tally tally;
  tally.Add("steps", stats.steps, "steps");
  for (size_t i = 0; i < kFaultNames.size(); ++i) {
    tally.Add("fault." + std::string(kFaultNames[i]), stats.faults[i], "times");
  }
  tally.Add("messages", stats.messages, "messages");
  tally.Add("commits", stats.commits, "entries");
  tally.Add("elections", stats.elections, "elections");
  tally.Add("reads", stats.reads, "reads");
  tally.Add("snapshots", stats.snapshots, "snapshots");
  tally.Add("installs", stats.installs, "installs");
  tally.Add("fetched", stats.fetched, "bodies");
  tally.Add("loads", stats.loads, "loads");
  tally.Add("truncations", stats.truncations, "truncations");
  tally.Add("changes", stats.changes, "changes");
  tally.Add("joint_changes", stats.joint_changes, "changes");
  tally.Add("transfers", stats.transfers, "transfers");
  tally.Add("amnesia", stats.amnesia, "times");
  tally.Add("cures", stats.cures, "times");
  return tally;
}

}  // namespace

seed_runs::SeedProgram MakeProgram(ProgramOptions* options) {
  seed_runs::SeedProgram program;
  program.name = "warren-sim";
  program.command = "sim";
  program.about = "Simulates clusters of the Raft core. Each seed runs in one thread.";
  program.figures = "sim";
  program.bugs = raft::kPlantedBugNames;
  program.planted_seeds_max = 2000;
  program.faults = kStrikeNames;
  program.setup_options = {{.name = "--calm",
                            .help = "No faults, three nodes, 100 proposals per second",
                            .flag = &options->calm},
                           {.name = "--nodes",
                            .help = "Number of nodes in each cluster (default: random)",
                            .number = &options->nodes,
                            .min = 3,
                            .max = kNodesMax}};
  program.run = [options](const SeedChoice& choice, const seed_runs::SeedTrace& trace) {
    const RunResult result = Simulate(SetupOf(choice, *options), trace);
    return seed_runs::SeedResult{.violation = result.violation,
                                 .hash = result.hash,
                                 .simulated = result.stats.simulated,
                                 .tally = TallyOf(result.stats)};
  };
  program.describe = [options](const SeedChoice& choice) {
    return Describe(SetupOf(choice, *options)) + "\n";
  };
  return program;
}

}  // namespace warren::sim
