#include "chaos/standby/simulation.h"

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
  for (const char* const name : {"jobs.checked", "cuts_checked", "digests_compared"}) {
    EXPECT_GT(tally.Of(name), 100u) << name;
  }
}

TEST(StandbySimTest, ASeedDeterminesItsRun) {
  StandbySetup setup = DrawSetup(2);
  setup.chaos = Seconds(6);
  EXPECT_EQ(Simulate(setup).hash, Simulate(setup).hash);
}

// Slow disks make the copy of the classic queue lag behind the others.
TEST(StandbySimTest, ClientsLoseWorkWithoutCuts) {
  std::string rule;
  for (uint64_t seed = 1; seed <= 40 && rule.empty(); ++seed) {
    StandbySetup setup;
    for (broker_sim::BrokerSetup& site : setup.sites) {
      site = broker_sim::DrawSetup(seed);
      site.nodes = 3;
      site.every = {};
      site.partitions = {};
      site.partitions.mode = cluster::PartitionMode::kPauseMinority;
    }
    setup.sites[1].every[static_cast<size_t>(node_sim::FaultKind::kSlowDisk)] = Seconds(1);
    setup.chain = {"quorum-0", "classic-0", "quorum-2", "results"};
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
