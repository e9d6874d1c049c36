// The program warren-broker-sim: simulates clusters of brokers and reports violations.
#include <string_view>
#include <vector>

#include "chaos/broker/simulation.h"

int main(int argc, char** argv) {
  using namespace warren;  // NOLINT(google-build-using-namespace): the whole of main().
  seed_runs::SeedProgram program;
  program.name = "warren-broker-sim";
  program.command = "sim broker";
  program.about =
      "Simulates clusters of brokers and their clients, each in one thread from one seed.";
  program.figures = "broker.sim";
  // chaos/streams/ finds the later ones.
  static constexpr auto kBrokerBugs =
      static_cast<size_t>(broker::PlantedBug::kStreamConfirmedEarly);
  std::vector<std::string_view> bugs(broker::kPlantedBugNames.begin(),
                                     broker::kPlantedBugNames.begin() + kBrokerBugs);
  bugs.emplace_back("ticket-used-again");
  program.bugs = bugs;
  program.faults = node_sim::kFaultNames;
  static constexpr auto kSetupOf = [](const seed_runs::SeedChoice& choice) {
    broker_sim::BrokerSetup setup = broker_sim::DrawSetup(choice.seed);
    if (choice.bug == kBrokerBugs) {
      setup.host_bug = replication::HostBug::kTicketUsedAgain;
    } else {
      setup.broker.planted_bug = static_cast<broker::PlantedBug>(choice.bug);
    }
    seed_runs::DisableFaults(choice, node_sim::kFaultNames, setup.every);
    return setup;
  };
  program.run = [](const seed_runs::SeedChoice& choice, const seed_runs::SeedTrace& trace) {
    return broker_sim::Simulate(kSetupOf(choice), trace);
  };
  program.describe = [](const seed_runs::SeedChoice& choice) {
    return broker_sim::Describe(kSetupOf(choice));
  };
  return seed_runs::RunSeedProgram(program, argc, argv);
}
