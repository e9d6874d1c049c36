#include "chaos/links/simulation.h"

#include "gtest/gtest.h"

namespace warren::link_sim {
namespace {

TEST(LinkSimTest, FixedSeedsHaveNoViolations) {
  seed_runs::Tally tally;
  for (uint64_t seed = 1; seed <= 2; ++seed) {
    const seed_runs::SeedResult result = Simulate(DrawSetup(seed));
    EXPECT_FALSE(result.violation.has_value())
        << "seed " << seed << ": " << result.violation->rule << ": " << result.violation->details;
    tally.Add(result.tally);
  }
  // The runs contain enough events to find faults.
  EXPECT_GT(tally.Of("confirmed"), 200u);
  EXPECT_GT(tally.Of("fault.link_connection"), 5u);
  EXPECT_GT(tally.Of("fault.definition"), 3u);
}

// The longer round trip exceeds the lease, unless that grows with the timeout factor.
TEST(LinkSimTest, LinksRunInASlowNetwork) {
  for (const Duration delay : {Milliseconds(200), Milliseconds(400)}) {
    LinkSetup setup = DrawSetup(1);
    setup.source.every = setup.destination.every = {};
    setup.chaos = Seconds(2);
    setup.destination.network.delay_min = setup.destination.network.delay_max = delay;
    const seed_runs::Violation violation =
        Simulate(setup).violation.value_or(seed_runs::Violation());
    EXPECT_EQ(violation.rule, "") << delay.count() << " us: " << violation.details;
  }
}

TEST(LinkSimTest, ASeedDeterminesItsRun) {
  EXPECT_EQ(Simulate(DrawSetup(5)).hash, Simulate(DrawSetup(5)).hash);
}

TEST(LinkSimTest, ALinkRunsOnOneNodeInAPartialPartition) {
  LinkSetup setup = DrawSetup(1);
  setup.source.every = setup.destination.every = {};
  setup.destination.every[static_cast<size_t>(node_sim::FaultKind::kPartial)] = Seconds(2);
  setup.chaos = Seconds(20);
  EXPECT_FALSE(Simulate(setup).violation.has_value());
  setup.planted_bug = PlantedBug::kOwnViewOfNodes;
  EXPECT_EQ(Simulate(setup).violation.value_or(seed_runs::Violation()).rule, "ALinkRunsOnOneNode");
}

}  // namespace
}  // namespace warren::link_sim
