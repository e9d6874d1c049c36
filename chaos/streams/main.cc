// The program warren-stream-sim: simulates clusters with streams and reports violations.
#include "chaos/streams/simulation.h"

int main(int argc, char** argv) {
  using namespace warren;  // NOLINT(google-build-using-namespace): the whole of main().
  std::vector<std::string_view> bugs;
  bugs.reserve(stream_sim::kPlantedBugs.size() + 2);
  for (const broker::PlantedBug bug : stream_sim::kPlantedBugs) {
    bugs.push_back(broker::kPlantedBugNames[static_cast<size_t>(bug)]);
  }
  // In the order of replication::ClockBug.
  bugs.insert(bugs.end(), {"clock-step-ignored", "clock-correction-forgotten"});
  seed_runs::SeedProgram program;
  program.name = "warren-stream-sim";
  program.command = "sim streams";
  program.about = "Simulates clusters of brokers with streams. Each seed runs in one thread.";
  program.figures = "streams.sim";
  program.bugs = bugs;
  program.faults = node_sim::kFaultNames;
  static constexpr auto kSetupOf = [](const seed_runs::SeedChoice& choice) {
    stream_sim::RunSetup setup = stream_sim::DrawSetup(choice.seed);
    if (choice.bug < stream_sim::kPlantedBugs.size()) {
      setup.cluster.broker.planted_bug = stream_sim::kPlantedBugs[choice.bug];
    } else {
      setup.cluster.liveness.clock_bug =
          static_cast<replication::ClockBug>(choice.bug - stream_sim::kPlantedBugs.size() + 1);
    }
    seed_runs::DisableFaults(choice, node_sim::kFaultNames, setup.cluster.every);
    return setup;
  };
  program.run = [](const seed_runs::SeedChoice& choice, const seed_runs::SeedTrace& trace) {
    return stream_sim::Simulate(kSetupOf(choice), trace);
  };
  program.describe = [](const seed_runs::SeedChoice& choice) {
    return stream_sim::Describe(kSetupOf(choice));
  };
  return seed_runs::RunSeedProgram(program, argc, argv);
}
