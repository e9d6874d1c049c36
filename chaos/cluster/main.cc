// The program warren-cluster-sim: simulates clusters of replicated queues, and prints violations.
#include "chaos/cluster/planted.h"
#include "chaos/cluster/simulation.h"

int main(int argc, char** argv) {
  using namespace warren;  // NOLINT(google-build-using-namespace): the whole of main().
  sim::SeedProgram program;
  program.name = "warren-cluster-sim";
  program.command = "sim cluster";
  program.about = "Simulates clusters with replicated queues. Each seed runs in one thread.";
  program.figures = "cluster.sim";
  program.bugs = cluster_sim::kPlantedBugNames;
  program.faults = cluster_sim::kFaultNames;
  static constexpr auto kSetupOf = [](const sim::SeedChoice& choice) {
    cluster_sim::ClusterSetup setup = cluster_sim::DrawSetup(choice.seed);
    cluster_sim::Plant(static_cast<cluster_sim::PlantedBug>(choice.bug), setup);
    sim::DisableFaults(choice, cluster_sim::kFaultNames, setup.every);
    return setup;
  };
  program.run = [](const sim::SeedChoice& choice, const sim::SeedTrace& trace) {
    return cluster_sim::Simulate(kSetupOf(choice), trace);
  };
  program.describe = [](const sim::SeedChoice& choice) {
    return cluster_sim::Describe(kSetupOf(choice));
  };
  return sim::RunSeedProgram(program, argc, argv);
}
