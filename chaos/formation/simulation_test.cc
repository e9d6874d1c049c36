#include "chaos/formation/simulation.h"

#include "gtest/gtest.h"

namespace warren::formation_sim {
namespace {

TEST(FormationSimTest, FixedSeedsHaveNoViolations) {
  seed_runs::Tally tally;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    const seed_runs::SeedResult result = Simulate(DrawSetup(seed));
    EXPECT_FALSE(result.violation.has_value())
        << "seed " << seed << ": " << result.violation->rule << ": " << result.violation->details;
    tally.Add(result.tally);
  }
  // The runs must contain enough events.
  EXPECT_GT(tally.Of("has_created_a_cluster"), 100u);
  EXPECT_GT(tally.Of("loses_its_disk"), 300u);
  EXPECT_GT(tally.Of("second_cluster"), 0u);
}

TEST(FormationSimTest, SeedDeterminesTheRun) {
  EXPECT_EQ(Simulate(DrawSetup(2)).hash, Simulate(DrawSetup(2)).hash);
  EXPECT_NE(Simulate(DrawSetup(2)).hash, Simulate(DrawSetup(3)).hash);
}

TEST(FormationSimTest, FindsAClusterThatIsCreatedAfterSilence) {
  bool is_found = false;
  for (uint64_t seed = 1; seed <= 100 && !is_found; ++seed) {
    FormationSetup setup = DrawSetup(seed);
    setup.bug = cluster::FormationPlantedBug::kCreatesAfterSilence;
    const seed_runs::SeedResult result = Simulate(setup);
    is_found = result.violation.has_value() && result.violation->rule == "OneCluster";
  }
  EXPECT_TRUE(is_found);
}

}  // namespace
}  // namespace warren::formation_sim
