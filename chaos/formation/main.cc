// The program warren-formation-sim: simulates how nodes create and join clusters, and prints
// violations.
#include "chaos/formation/simulation.h"

int main(int argc, char** argv) {
  using namespace warren;  // NOLINT(google-build-using-namespace): the whole of main().
  sim::SeedProgram program;
  program.name = "warren-formation-sim";
  program.command = "sim formation";
  program.about = "Simulates how nodes create and join clusters. Each seed runs in one thread.";
  program.figures = "formation.sim";
  program.bugs = cluster::kFormationPlantedBugNames;
  program.planted_seeds_max = 5000;
  program.run = [](const sim::SeedChoice& choice, const sim::SeedTrace& trace) {
    formation_sim::FormationSetup setup = formation_sim::DrawSetup(choice.seed);
    setup.bug = static_cast<cluster::FormationPlantedBug>(choice.bug);
    return formation_sim::Simulate(setup, trace);
  };
  program.describe = [](const sim::SeedChoice& choice) {
    return formation_sim::Describe(formation_sim::DrawSetup(choice.seed));
  };
  return sim::RunSeedProgram(program, argc, argv);
}
