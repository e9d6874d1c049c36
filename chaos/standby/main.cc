// The program warren-standby-sim: simulates an active cluster and its standby, and reports
// violations.
#include "chaos/standby/simulation.h"

int main(int argc, char** argv) {
  using namespace warren;  // NOLINT(google-build-using-namespace): the whole of main().
  using standby::PlantedBug;
  // The others need more failovers or elections than these runs have; `./dev sim cuts` finds them.
  static constexpr std::array kBugs = {PlantedBug::kNone,
                                       PlantedBug::kNoCuts,
                                       PlantedBug::kCutWithoutNextRound,
                                       PlantedBug::kCutBeforeStored,
                                       PlantedBug::kSnapshotKeepsRound,
                                       PlantedBug::kLimitsKept};
  std::vector<std::string_view> bugs;
  bugs.reserve(kBugs.size());
  for (const PlantedBug bug : kBugs)
    bugs.push_back(standby::kPlantedBugNames[static_cast<size_t>(bug)]);
  static bool asks_only_clients = false;
  seed_runs::SeedProgram program;
  program.name = "warren-standby-sim";
  program.command = "sim standby";
  program.about = "Simulates two clusters with switchovers and failovers.";
  program.figures = "standby.sim";
  program.bugs = bugs;
  program.planted_seeds_max = 40;
  program.faults = node_sim::kFaultNames;
  program.setup_options = {{.name = "--only-clients",
                            .help = "Do not check each cut; only clients notice lost work",
                            .flag = &asks_only_clients}};
  static constexpr auto kSetupOf = [](const seed_runs::SeedChoice& choice) {
    standby_sim::StandbySetup setup = standby_sim::DrawSetup(choice.seed);
    setup.Plant(kBugs[choice.bug]);
    setup.watches_cuts = !asks_only_clients;
    for (broker_sim::BrokerSetup& site : setup.sites) {
      seed_runs::DisableFaults(choice, node_sim::kFaultNames, site.every);
    }
    return setup;
  };
  program.run = [](const seed_runs::SeedChoice& choice, const seed_runs::SeedTrace& trace) {
    return standby_sim::Simulate(kSetupOf(choice), trace);
  };
  program.describe = [](const seed_runs::SeedChoice& choice) {
    return standby_sim::Describe(kSetupOf(choice));
  };
  return seed_runs::RunSeedProgram(program, argc, argv);
}
