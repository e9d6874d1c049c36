#include "chaos/partitions/simulation.h"

#include "gtest/gtest.h"

namespace warren::partition_sim {
namespace {

TEST(PartitionSimTest, FixedSeedsHaveNoViolations) {
  seed_runs::Tally tally;
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    const seed_runs::SeedResult result = Simulate(DrawSetup(seed));
    EXPECT_FALSE(result.violation.has_value())
        << "seed " << seed << ": " << result.violation->rule << ": " << result.violation->details;
    tally.Add(result.tally);
  }
  // The runs must contain enough events.
  EXPECT_GT(tally.Of("fence"), 50u);
  EXPECT_GT(tally.Of("healings"), 30u);
  EXPECT_GT(tally.Of("strikes"), 5u);
  EXPECT_GT(tally.Of("renamed"), 20u);
  EXPECT_GT(tally.Of("discarded"), 20u);
}

TEST(PartitionSimTest, SeedDeterminesTheRun) {
  EXPECT_EQ(Simulate(DrawSetup(2)).hash, Simulate(DrawSetup(2)).hash);
  EXPECT_NE(Simulate(DrawSetup(2)).hash, Simulate(DrawSetup(3)).hash);
}

TEST(PartitionSimTest, FindsAPlantedBug) {
  bool is_found = false;
  for (uint64_t seed = 1; seed <= 30 && !is_found; ++seed) {
    PartitionSetup setup = DrawSetup(seed);
    setup.bug = PartitionPlantedBug::kResumesAlone;
    is_found = Simulate(setup).violation.has_value();
  }
  EXPECT_TRUE(is_found);
}

}  // namespace
}  // namespace warren::partition_sim
