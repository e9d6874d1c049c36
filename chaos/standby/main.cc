// The program warren-standby-sim: simulates the flow from an active site to its standby, and prints
// violations.
#include "chaos/standby/simulation.h"

int main(int argc, char** argv) {
  using namespace warren;  // NOLINT(google-build-using-namespace): the whole of main().
  seed_runs::SeedProgram program;
  program.name = "warren-standby-sim";
  program.command = "sim standby";
  program.about = "Simulates the flow from an active site to its standby, and failovers.";
  program.figures = "standby.sim";
  program.bugs = standby::kPlantedBugNames;
  program.planted_seeds_max = 1000;
  program.run = [](const seed_runs::SeedChoice& choice, const seed_runs::SeedTrace& trace) {
    standby_sim::StandbySetup setup = standby_sim::DrawSetup(choice.seed);
    setup.bug = static_cast<standby::PlantedBug>(choice.bug);
    return standby_sim::Simulate(setup, trace);
  };
  program.describe = [](const seed_runs::SeedChoice& choice) {
    return standby_sim::Describe(standby_sim::DrawSetup(choice.seed));
  };
  return seed_runs::RunSeedProgram(program, argc, argv);
}
