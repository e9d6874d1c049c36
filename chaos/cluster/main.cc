// The program warren-cluster-sim: simulates clusters of replicated queues, and prints violations.
#include "chaos/cluster/planted.h"
#include "chaos/cluster/simulation.h"

int main(int argc, char** argv) {
  using namespace warren;  // NOLINT(google-build-using-namespace): the whole of main().
  seed_runs::SeedProgram program;
  program.name = "warren-cluster-sim";
  program.command = "sim cluster";
  program.about = "Simulates clusters with replicated queues. Each seed runs in one thread.";
  program.figures = "cluster.sim";
  program.bugs = cluster_sim::kPlantedBugNames;
  program.faults = cluster_sim::kFaultNames;
  static constexpr auto kSetupOf = [](const seed_runs::SeedChoice& choice) {
    cluster_sim::ClusterSetup setup = cluster_sim::DrawSetup(choice.seed);
    cluster_sim::Plant(static_cast<cluster_sim::PlantedBug>(choice.bug), setup);
    seed_runs::DisableFaults(choice, cluster_sim::kFaultNames, setup.every);
    return setup;
  };
  program.run = [](const seed_runs::SeedChoice& choice, const seed_runs::SeedTrace& trace) {
    return cluster_sim::Simulate(kSetupOf(choice), trace);
  };
  program.describe = [](const seed_runs::SeedChoice& choice) {
    return cluster_sim::Describe(kSetupOf(choice));
  };
  return seed_runs::RunSeedProgram(program, argc, argv);
}
