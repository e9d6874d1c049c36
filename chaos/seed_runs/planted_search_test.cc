#include "chaos/seed_runs/planted_search.h"

#include <set>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/check.h"

namespace warren::seed_runs {
namespace {

// Runs with the seeds in `guilty` fail only with the bug. Those in `broken` always fail.
SeedProgram FailingAt(const std::set<uint64_t>& guilty, const std::set<uint64_t>& broken) {
  SeedProgram program;
  program.planted_seeds_max = 10;
  program.run = [=](const SeedChoice& choice, const SeedTrace&) {
    SeedResult result;
    if ((choice.bug != 0 && guilty.contains(choice.seed)) || broken.contains(choice.seed)) {
      result.violation = Violation{"a rule", "and details"};
    }
    return result;
  };
  return program;
}

TEST(PlantedSearchTest, ResultDoesNotDependOnTheNumberOfProcesses) {
  for (const size_t processes : {1U, 3U, 20U}) {
    const auto finding = FindPlanted(FailingAt({5, 6, 9}, {}), 1, processes);
    ASSERT_TRUE(finding.has_value());
    EXPECT_EQ(finding->seed, 5U);
    EXPECT_EQ(finding->by, "a rule");
  }
}

TEST(PlantedSearchTest, SeedThatFailsWithoutTheBugDoesNotCount) {
  EXPECT_EQ(FindPlanted(FailingAt({4}, {1, 3}), 1, 2).value().seed, 4U);
  EXPECT_FALSE(FindPlanted(FailingAt({}, {1, 3}), 1, 2).has_value());
}

TEST(PlantedSearchTest, SeedsBeyondTheLastAreNotTried) {
  EXPECT_FALSE(FindPlanted(FailingAt({11, 12}, {}), 1, 4).has_value());
}

TEST(PlantedSearchTest, FailedCheckIsAViolation) {
  SeedProgram program;
  program.run = [](const SeedChoice& choice, const SeedTrace&) {
    WARREN_CHECK(choice.seed != 2);
    return SeedResult();
  };
  EXPECT_FALSE(ViolationInChild(program, {.seed = 1}).has_value());
  EXPECT_THAT(ViolationInChild(program, {.seed = 2}).value().rule,
              ::testing::HasSubstr("choice.seed != 2"));
}

}  // namespace
}  // namespace warren::seed_runs
