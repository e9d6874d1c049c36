#include "chaos/standby/simulation.h"

#include <algorithm>
#include <string>

#include "gtest/gtest.h"

namespace warren::standby_sim {
namespace {

TEST(StandbySimTest, FixedSeedsHaveNoViolations) {
  seed_runs::Tally tally;
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    const seed_runs::SeedResult result = Simulate(DrawSetup(seed, Losses::kPlain));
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

TEST(StandbySimTest, ARestoredSiteGetsItsMessagesBack) {
  StandbySetup setup = DrawSetup(1);
  setup.Plant(standby::PlantedBug::kPositionTrustedByTerm);  // Selects a restore of all nodes.
  setup.Plant(standby::PlantedBug::kNone);
  const seed_runs::SeedResult result = Simulate(setup);
  EXPECT_EQ(result.violation.value_or(seed_runs::Violation()).details, "");
  EXPECT_GT(result.tally.Of("set_aside"), 0u);
}

TEST(StandbySimTest, AStandbyAndABackupSurviveTwoLossesInARow) {
  const StandbySetup setup = DrawSetup(14);
  ASSERT_TRUE(setup.backup_of && setup.losses.at(0).next);
  const seed_runs::SeedResult result = Simulate(setup);
  EXPECT_EQ(result.violation.value_or(seed_runs::Violation()).details, "");
  EXPECT_GT(result.tally.Of("backup.checked"), 0u);
}

TEST(StandbySimTest, ClientsLoseWorkWithoutCuts) {
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    StandbySetup setup = DrawSetup(seed, Losses::kPlain);
    // Work is lost only if a failover finds one copy behind another, as slow disks make them.
    setup.confirms_in_both = setup.has_mqtt = false;
    setup.wan = {.delay = Milliseconds(2), .bytes_per_second = 10'000'000};
    setup.work_time = Milliseconds(20);
    setup.promotions.assign(4, {.after = Seconds(2), .is_forced = true});
    setup.chaos = Seconds(14);
    for (broker_sim::BrokerSetup& site : setup.sites) {
      site.act_every = Milliseconds(20);
      site.every[static_cast<size_t>(node_sim::FaultKind::kSlowDisk)] = Seconds(1);
    }
    setup.watches_cuts = false;
    setup.Plant(standby::PlantedBug::kNoCuts);
    const seed_runs::SeedResult without_cuts = Simulate(setup);
    if (!without_cuts.violation) continue;
    EXPECT_EQ(without_cuts.violation->rule, "NoWorkIsLost") << "seed " << seed;
    setup.Plant(standby::PlantedBug::kNone);
    const seed_runs::SeedResult with_cuts = Simulate(setup);
    EXPECT_EQ(with_cuts.violation.value_or(seed_runs::Violation()).details, "") << "seed " << seed;
    return;
  }
  FAIL() << "no seed has lost work";
}

}  // namespace
}  // namespace warren::standby_sim
