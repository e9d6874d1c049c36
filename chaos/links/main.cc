// The program warren-link-sim: simulates clusters with links and reports violations.
#include "chaos/links/simulation.h"

int main(int argc, char** argv) {
  using namespace warren;  // NOLINT(google-build-using-namespace): the whole of main().
  seed_runs::SeedProgram program;
  program.name = "warren-link-sim";
  program.command = "sim links";
  program.about =
      "Simulates two clusters with shovels and federation. Each seed runs in one thread.";
  program.figures = "links.sim";
  program.bugs = link_sim::kPlantedBugNames;
  program.faults = node_sim::kFaultNames;
  static constexpr auto kSetupOf = [](const seed_runs::SeedChoice& choice) {
    link_sim::LinkSetup setup = link_sim::DrawSetup(choice.seed);
    setup.planted_bug = static_cast<link_sim::PlantedBug>(choice.bug);
    seed_runs::DisableFaults(choice, node_sim::kFaultNames, setup.source.every);
    seed_runs::DisableFaults(choice, node_sim::kFaultNames, setup.destination.every);
    return setup;
  };
  program.run = [](const seed_runs::SeedChoice& choice, const seed_runs::SeedTrace& trace) {
    return link_sim::Simulate(kSetupOf(choice), trace);
  };
  program.describe = [](const seed_runs::SeedChoice& choice) {
    return link_sim::Describe(kSetupOf(choice));
  };
  return seed_runs::RunSeedProgram(program, argc, argv);
}
