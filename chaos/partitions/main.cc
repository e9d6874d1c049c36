// The program warren-partition-sim: simulates network partitions of clusters, and prints
// violations.
#include "chaos/partitions/simulation.h"

int main(int argc, char** argv) {
  using namespace warren;  // NOLINT(google-build-using-namespace): the whole of main().
  seed_runs::SeedProgram program;
  program.name = "warren-partition-sim";
  program.command = "sim partitions";
  program.about =
      "Simulates network partitions of clusters and their healing. Each seed runs in one thread.";
  program.figures = "partition.sim";
  program.bugs = cluster::kPartitionPlantedBugNames;
  program.planted_seeds_max = 2000;
  program.run = [](const seed_runs::SeedChoice& choice, const seed_runs::SeedTrace& trace) {
    partition_sim::PartitionSetup setup = partition_sim::DrawSetup(choice.seed);
    setup.bug = static_cast<cluster::PartitionPlantedBug>(choice.bug);
    return partition_sim::Simulate(setup, trace);
  };
  program.describe = [](const seed_runs::SeedChoice& choice) {
    return partition_sim::Describe(partition_sim::DrawSetup(choice.seed));
  };
  return seed_runs::RunSeedProgram(program, argc, argv);
}
