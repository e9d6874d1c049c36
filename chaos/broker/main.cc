// The program warren-broker-sim: simulates clusters of brokers and reports violations.
#include "chaos/broker/simulation.h"

int main(int argc, char** argv) {
  using namespace warren;  // NOLINT(google-build-using-namespace): the whole of main().
  sim::SeedProgram program;
  program.name = "warren-broker-sim";
  program.command = "sim broker";
  program.about =
      "Simulates clusters of brokers and their clients, each in one thread from one seed.";
  program.figures = "broker.sim";
  program.bugs = broker::kPlantedBugNames;
  program.faults = node_sim::kFaultNames;
  static constexpr auto kSetupOf = [](const sim::SeedChoice& choice) {
    broker_sim::BrokerSetup setup = broker_sim::DrawSetup(choice.seed);
    setup.broker.planted_bug = static_cast<broker::PlantedBug>(choice.bug);
    sim::DisableFaults(choice, node_sim::kFaultNames, setup.every);
    return setup;
  };
  program.run = [](const sim::SeedChoice& choice, const sim::SeedTrace& trace) {
    return broker_sim::Simulate(kSetupOf(choice), trace);
  };
  program.describe = [](const sim::SeedChoice& choice) {
    return broker_sim::Describe(kSetupOf(choice));
  };
  return sim::RunSeedProgram(program, argc, argv);
}
