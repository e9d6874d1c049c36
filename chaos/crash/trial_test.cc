#include "chaos/crash/trial.h"

#include <gtest/gtest.h>

#include "chaos/crash/program.h"
#include "chaos/seed_runs/planted_search.h"

namespace warren::crash {
namespace {

TEST(CrashTrialTest, FixedSeedsHaveNoViolations) {
  uint64_t points = 0;
  uint64_t damages = 0;
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    const TrialResult result = RunTrial(DrawSetup(seed), log::PlantedBug::kNone, {});
    ASSERT_EQ(result.fault, std::nullopt) << "seed " << seed;
    points += result.points.total();
    damages += result.damages;
  }
  EXPECT_GE(points, 50u);
  EXPECT_GE(damages, 20u);
}

TEST(CrashTrialTest, SeedDeterminesTheRun) {
  const auto story_of = [](uint64_t seed) {
    std::string story;
    RunTrial(DrawSetup(seed), log::PlantedBug::kNone,
             [&story](const std::string& line) { story += line + "\n"; });
    return story;
  };
  for (uint64_t seed = 1; seed <= 3; ++seed) EXPECT_EQ(story_of(seed), story_of(seed));
}

// Tests two planted bugs; `./dev crash --planted` searches for all of them.
TEST(CrashTrialTest, FindsAWatermarkAheadOfTheSync) {
  const auto bug = static_cast<size_t>(log::PlantedBug::kWatermarkAheadOfSync);
  EXPECT_TRUE(seed_runs::FindPlanted(MakeProgram(), bug, /*processes=*/1).has_value());
}

TEST(CrashTrialTest, FindsAnEntryFileThatIsNotSynced) {
  const auto bug = static_cast<size_t>(log::PlantedBug::kEntryFileNotSynced);
  EXPECT_TRUE(seed_runs::FindPlanted(MakeProgram(), bug, /*processes=*/1).has_value());
}

}  // namespace
}  // namespace warren::crash
