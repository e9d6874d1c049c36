// The program warren-formation-sim: simulates how nodes create and join clusters, and prints
// violations.
#include "chaos/formation/simulation.h"

int main(int argc, char** argv) {
  using namespace warren;  // NOLINT(google-build-using-namespace): the whole of main().
  seed_runs::SeedProgram program;
  program.name = "warren-formation-sim";
  program.command = "sim formation";
  program.about = "Simulates how nodes create and join clusters. Each seed runs in one thread.";
  program.figures = "formation.sim";
  program.bugs = cluster::kFormationPlantedBugNames;
  program.planted_seeds_max = 5000;
  program.run = [](const seed_runs::SeedChoice& choice, const seed_runs::SeedTrace& trace) {
    formation_sim::FormationSetup setup = formation_sim::DrawSetup(choice.seed);
    setup.bug = static_cast<cluster::FormationPlantedBug>(choice.bug);
    return formation_sim::Simulate(setup, trace);
  };
  program.describe = [](const seed_runs::SeedChoice& choice) {
    return formation_sim::Describe(formation_sim::DrawSetup(choice.seed));
  };
  return seed_runs::RunSeedProgram(program, argc, argv);
}
