#include "chaos/standby/simulation.h"

#include <algorithm>
#include <string>

#include "gtest/gtest.h"

namespace warren::standby_sim {
namespace {

TEST(StandbySimTest, FixedSeedsHaveNoViolations) {
  seed_runs::Tally tally;
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    const seed_runs::SeedResult result = Simulate(DrawSetup(seed));
    EXPECT_FALSE(result.violation.has_value())
        << "seed " << seed << ": " << result.violation->rule << ": " << result.violation->details;
    tally.Add(result.tally);
  }
  // The runs contain enough events to find faults.
  EXPECT_GT(tally.Of("switchovers"), 0u);
  EXPECT_GT(tally.Of("failovers"), 0u);
  for (const char* const name : {"jobs.checked", "deposits.checked", "cuts_checked",
                                 "digests_compared", "promises_checked"}) {
    EXPECT_GT(tally.Of(name), 100u) << name;
  }
}

TEST(StandbySimTest, ASeedDeterminesItsRun) {
  StandbySetup setup = DrawSetup(2);
  setup.chaos = Seconds(6);
  setup.losses.resize(std::min<size_t>(setup.losses.size(), 1));
  EXPECT_EQ(Simulate(setup).hash, Simulate(setup).hash);
}

// Three nodes at each site, without faults.
StandbySetup CalmSetup(uint64_t seed) {
  StandbySetup setup;
  for (broker_sim::BrokerSetup& site : setup.sites) {
    site = broker_sim::DrawSetup(seed);
    site.nodes = 3;
    site.every = {};
    site.partitions = {};
    site.partitions.mode = cluster::PartitionMode::kPauseMinority;
  }
  setup.chain = {"quorum-0", "classic-0", "quorum-2", "results"};
  return setup;
}

TEST(StandbySimTest, ARestoredSiteGetsItsMessagesBack) {
  StandbySetup setup = CalmSetup(1);
  setup.chaos = Seconds(1);
  setup.losses = {{.procedure = broker_sim::Procedure::kRestoreCluster}};
  const seed_runs::SeedResult result = Simulate(setup);
  EXPECT_EQ(result.violation.value_or(seed_runs::Violation()).details, "");
  EXPECT_GT(result.tally.Of("set_aside"), 0u);
}

// Slow disks make the copy of the classic queue lag behind the others.
TEST(StandbySimTest, ClientsLoseWorkWithoutCuts) {
  std::string rule;
  for (uint64_t seed = 1; seed <= 40 && rule.empty(); ++seed) {
    StandbySetup setup = CalmSetup(seed);
    setup.sites[1].every[static_cast<size_t>(node_sim::FaultKind::kSlowDisk)] = Seconds(1);
    setup.promotions = {{.after = Seconds(2), .is_forced = true}};
    setup.chaos = Seconds(5);
    setup.watches_cuts = false;
    setup.Plant(standby::PlantedBug::kNoCuts);
    rule = Simulate(setup).violation.value_or(seed_runs::Violation()).rule;
  }
  EXPECT_EQ(rule, "NoWorkIsLost");
}

}  // namespace
}  // namespace warren::standby_sim
