// The program warren-standby-sim: simulates an active cluster and its standby, and reports
// violations.
#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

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
                                       PlantedBug::kLimitsKept,
                                       PlantedBug::kPositionTrustedByTerm,
                                       PlantedBug::kLostCopyDeleted,
                                       PlantedBug::kRejoinComparesIndexes,
                                       PlantedBug::kRejoinForgetsTakeOver};
  std::vector<std::string_view> bugs;
  bugs.reserve(kBugs.size());
  for (const PlantedBug bug : kBugs)
    bugs.push_back(standby::kPlantedBugNames[static_cast<size_t>(bug)]);
  std::vector<std::string_view> faults(node_sim::kFaultNames.begin(), node_sim::kFaultNames.end());
  faults.insert(faults.end(), broker_sim::kProcedureNames.begin(),
                broker_sim::kProcedureNames.end());
  faults.insert(faults.end(), {"backup", "complications"});
  static bool asks_only_clients = false;
  static uint64_t shards = 0;
  seed_runs::SeedProgram program;
  program.name = "warren-standby-sim";
  program.command = "sim standby";
  program.about = "Simulates two clusters with switchovers, failovers and losses of data.";
  program.figures = "standby.sim";
  program.bugs = bugs;
  program.planted_seeds_max = 40;
  program.faults = faults;
  program.setup_options = {{.name = "--only-clients",
                            .help = "Do not check each cut; only clients notice lost work",
                            .flag = &asks_only_clients},
                           {.name = "--shards",
                            .help = "The number of shards of each node",
                            .number = &shards,
                            .max = 64}};
  static constexpr auto kSetupOf = [](const seed_runs::SeedChoice& choice) {
    const auto is_off = [&choice](std::string_view name) {
      return std::find(choice.without.begin(), choice.without.end(), name) != choice.without.end();
    };
    using standby_sim::Losses;
    const bool is_plain = is_off("complications") || kBugs[choice.bug] != PlantedBug::kNone;
    standby_sim::StandbySetup setup =
        standby_sim::DrawSetup(choice.seed, is_plain ? Losses::kPlain : Losses::kComplicated);
    setup.Plant(kBugs[choice.bug]);
    setup.watches_cuts = !asks_only_clients;
    for (broker_sim::BrokerSetup& site : setup.sites) {
      seed_runs::DisableFaults(choice, node_sim::kFaultNames, site.every);
      if (shards != 0) site.shards = static_cast<replication::ShardNo>(shards);
    }
    std::erase_if(setup.losses, [&is_off](const standby_sim::Loss& loss) {
      return is_off(NameOf(loss.procedure)) || (loss.next && is_off(NameOf(*loss.next)));
    });
    if (is_off("backup")) setup.backup_of.reset();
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
