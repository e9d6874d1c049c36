// The program warren-link-sim: simulates clusters with links and reports violations.
#include "chaos/links/simulation.h"

int main(int argc, char** argv) {
  using namespace warren;  // NOLINT(google-build-using-namespace): the whole of main().
  sim::SeedProgram program;
  program.name = "warren-link-sim";
  program.command = "sim links";
  program.about =
      "Simulates two clusters with shovels and federation. Each seed runs in one thread.";
  program.figures = "links.sim";
  program.bugs = link_sim::kPlantedBugNames;
  program.faults = node_sim::kFaultNames;
  static constexpr auto kSetupOf = [](const sim::SeedChoice& choice) {
    link_sim::LinkSetup setup = link_sim::DrawSetup(choice.seed);
    setup.planted_bug = static_cast<link_sim::PlantedBug>(choice.bug);
    sim::DisableFaults(choice, node_sim::kFaultNames, setup.source.every);
    sim::DisableFaults(choice, node_sim::kFaultNames, setup.destination.every);
    return setup;
  };
  program.run = [](const sim::SeedChoice& choice, const sim::SeedTrace& trace) {
    return link_sim::Simulate(kSetupOf(choice), trace);
  };
  program.describe = [](const sim::SeedChoice& choice) {
    return link_sim::Describe(kSetupOf(choice));
  };
  return sim::RunSeedProgram(program, argc, argv);
}
