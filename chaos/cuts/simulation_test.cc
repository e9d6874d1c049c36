#include "chaos/cuts/simulation.h"

#include "gtest/gtest.h"

namespace warren::cut_sim {
namespace {

TEST(CutSimTest, FixedSeedsHaveNoViolations) {
  seed_runs::Tally tally;
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    const seed_runs::SeedResult result = Simulate(DrawSetup(seed));
    EXPECT_FALSE(result.violation.has_value())
        << "seed " << seed << ": " << result.violation->rule << ": " << result.violation->details;
    tally.Add(result.tally);
  }
  // The runs must contain enough events.
  for (const char* const name : {"failovers", "cuts", "cuts_with_incomplete_queues", "contents",
                                 "snapshots", "crashes", "digests_compared"}) {
    EXPECT_GT(tally.Of(name), 10u) << name;
  }
}

TEST(CutSimTest, SeedDeterminesTheRun) {
  EXPECT_EQ(Simulate(DrawSetup(2)).hash, Simulate(DrawSetup(2)).hash);
  EXPECT_NE(Simulate(DrawSetup(2)).hash, Simulate(DrawSetup(3)).hash);
}

TEST(CutSimTest, FindsLostWorkWithoutCuts) {
  bool is_found = false;
  for (uint64_t seed = 1; seed <= 20 && !is_found; ++seed) {
    CutSetup setup = DrawSetup(seed);
    setup.bug = standby::PlantedBug::kNoCuts;
    const seed_runs::SeedResult result = Simulate(setup);
    is_found = result.violation.has_value() && result.violation->rule == "NoWorkIsLost";
  }
  EXPECT_TRUE(is_found);
}

}  // namespace
}  // namespace warren::cut_sim
