// The program warren-cut-sim: simulates the flow from an active site to its standby, and prints
// violations.
#include <span>

#include "chaos/cuts/simulation.h"

int main(int argc, char** argv) {
  using namespace warren;  // NOLINT(google-build-using-namespace): the whole of main().
  seed_runs::SeedProgram program;
  program.name = "warren-cut-sim";
  program.command = "sim cuts";
  program.about = "Simulates the flow from an active site to its standby, and failovers.";
  program.figures = "cuts.sim";
  program.bugs = std::span(standby::kPlantedBugNames)
                     .first(static_cast<size_t>(standby::kFirstBugAboutLosses));
  program.planted_seeds_max = 1000;
  program.run = [](const seed_runs::SeedChoice& choice, const seed_runs::SeedTrace& trace) {
    cut_sim::CutSetup setup = cut_sim::DrawSetup(choice.seed);
    setup.bug = static_cast<standby::PlantedBug>(choice.bug);
    return cut_sim::Simulate(setup, trace);
  };
  program.describe = [](const seed_runs::SeedChoice& choice) {
    return cut_sim::Describe(cut_sim::DrawSetup(choice.seed));
  };
  return seed_runs::RunSeedProgram(program, argc, argv);
}
