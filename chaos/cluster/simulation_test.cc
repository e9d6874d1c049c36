#include "chaos/cluster/simulation.h"

#include <string>

#include "gtest/gtest.h"

#include "chaos/cluster/planted.h"

namespace warren::cluster_sim {
namespace {

TEST(ClusterSimTest, FixedSeedsHaveNoViolations) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    const seed_runs::SeedResult result = Simulate(DrawSetup(seed));
    EXPECT_FALSE(result.violation.has_value())
        << "seed " << seed << ": " << result.violation->rule << ": " << result.violation->details;
  }
}

TEST(ClusterSimTest, SeedDeterminesTheRun) {
  for (const uint64_t seed : {2U, 3U, 8U}) {
    EXPECT_EQ(Simulate(DrawSetup(seed)).hash, Simulate(DrawSetup(seed)).hash) << seed;
  }
  EXPECT_NE(Simulate(DrawSetup(2)).hash, Simulate(DrawSetup(3)).hash);
}

TEST(ClusterSimTest, RunsContainEnoughEvents) {
  seed_runs::Tally tally;
  for (uint64_t seed = 1; seed <= 20; ++seed) tally.Add(Simulate(DrawSetup(seed)).tally);
  EXPECT_GT(tally.Of("confirmed"), 1000u);
  EXPECT_GT(tally.Of("redelivered"), 100u);
  EXPECT_GT(tally.Of("leaders"), 50u);
  EXPECT_GT(tally.Of("streams_broken"), 100u);
  EXPECT_GT(tally.Of("changes"), 5u);
}

TEST(ClusterSimTest, FindsAFixedLimitForConnecting) {
  uint64_t seed = 1;
  while (DrawSetup(seed).network.connect_max < Seconds(1) || DrawSetup(seed).nodes == 1) ++seed;
  ClusterSetup setup = DrawSetup(seed);
  EXPECT_FALSE(Simulate(setup).violation.has_value());
  Plant(PlantedBug::kFixedConnectLimit, setup);
  EXPECT_TRUE(Simulate(setup).violation.has_value());
}

TEST(ClusterSimTest, FindsARequestThatIsExecutedTwice) {
  for (const PlantedBug bug : {PlantedBug::kRequestWithoutTicket, PlantedBug::kTicketUsedAgain}) {
    std::string rule;
    for (uint64_t seed = 1; seed <= 20 && rule.empty(); ++seed) {
      ClusterSetup setup = DrawSetup(seed);
      Plant(bug, setup);
      if (const auto violation = Simulate(setup).violation) rule = violation->rule;
    }
    EXPECT_EQ(rule, "RequestsRunOnce");
  }
}

TEST(ClusterSimTest, FindsAPlantedBug) {
  bool found = false;
  for (uint64_t seed = 1; seed <= 20 && !found; ++seed) {
    ClusterSetup setup = DrawSetup(seed);
    Plant(PlantedBug::kPublishAppliedTwice, setup);
    found = Simulate(setup).violation.has_value();
  }
  EXPECT_TRUE(found);
}

TEST(ClusterSimTest, FindsALeaderThatStaysOnAHungDisk) {
  ClusterSetup setup = DrawSetup(1);
  setup.nodes = 3;
  setup.groups = {{.members = {NodeId(1), NodeId(2), NodeId(3)}, .queue = {}}};
  setup.every = {};
  setup.every[static_cast<size_t>(FaultKind::kHungDisk)] = Seconds(5);
  EXPECT_FALSE(Simulate(setup).violation.has_value());
  Plant(PlantedBug::kStalledLeaderStays, setup);
  const seed_runs::SeedResult result = Simulate(setup);
  ASSERT_TRUE(result.violation.has_value());
  EXPECT_EQ(result.violation->rule, "LeadersLeaveHungDisk");
}

}  // namespace
}  // namespace warren::cluster_sim
