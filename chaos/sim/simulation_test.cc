#include "chaos/sim/simulation.h"

#include <algorithm>
#include <array>
#include <string>

#include "gtest/gtest.h"

#include "chaos/seed_runs/planted_search.h"
#include "chaos/seed_runs/seed_pool.h"
#include "chaos/sim/program/program.h"
#include "chaos/sim/program/swarm.h"
#include "raft/planted_bug.h"

namespace warren::sim {
namespace {

std::string Describe(const RunResult& result) {
  if (!result.violation.has_value()) return "clean";
  return result.violation->rule + ": " + result.violation->details;
}

TEST(SimulationTest, SeedDeterminesTheRun) {
  for (const uint64_t seed : {1u, 2u, 3u}) {
    const RunResult first = Simulate(DrawSetup(seed));
    const RunResult second = Simulate(DrawSetup(seed));
    EXPECT_EQ(first.hash, second.hash) << "seed " << seed;
    EXPECT_EQ(first.stats.steps, second.stats.steps);
  }
}

TEST(SimulationTest, TracingChangesNothing) {
  size_t lines = 0;
  const RunResult traced = Simulate(DrawSetup(4), [&](std::string_view /*line*/) { ++lines; });
  EXPECT_EQ(traced.hash, Simulate(DrawSetup(4)).hash);
  EXPECT_GT(lines, 100U);
}

TEST(SimulationTest, SeedsDiffer) {
  EXPECT_NE(Simulate(DrawSetup(1)).hash, Simulate(DrawSetup(2)).hash);
}

TEST(SimulationTest, ClusterWithoutFaultsElectsOnceAndCommitsEverything) {
  RunSetup setup = CalmSetup(1);
  setup.faulty_for = Seconds(20);
  const RunResult result = Simulate(setup);

  EXPECT_FALSE(result.violation.has_value()) << Describe(result);
  EXPECT_EQ(result.stats.elections, 1U);
  EXPECT_GT(result.stats.commits, 1800U);  // 100 per second.
  EXPECT_GE(result.stats.applied, 3 * result.stats.commits);
  for (const uint64_t count : result.stats.faults) EXPECT_EQ(count, 0U);
}

TEST(SimulationTest, RunsOnOtherThreadsChangeNothing) {
  const auto hashes_with = [](size_t threads) {
    std::array<uint64_t, 8> hashes{};
    const auto run = [&](uint64_t seed, const seed_runs::KeepResult& /*keep*/) {
      hashes[seed - 1] = Simulate(DrawSetup(seed)).hash;
      return true;
    };
    seed_runs::RunOnThreads({.last = hashes.size(), .threads = threads}, run, [] {});
    return hashes;
  };
  EXPECT_EQ(hashes_with(1), hashes_with(3));
}

// The seeds that every test run includes; `./dev sim` runs further ones.
class FixedSeedsTest : public ::testing::TestWithParam<uint64_t> {};

TEST_P(FixedSeedsTest, HaveNoViolations) {
  constexpr uint64_t kSeedsPerTest = 25;
  for (uint64_t i = 0; i < kSeedsPerTest; ++i) {
    const uint64_t seed = GetParam() * kSeedsPerTest + i;
    const RunResult result = Simulate(DrawSetup(seed));
    EXPECT_FALSE(result.violation.has_value())
        << Describe(result) << "\nrepeat with: ./dev sim --seed " << seed;
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, FixedSeedsTest, ::testing::Range(uint64_t{0}, uint64_t{8}));

// Proves that the simulator detects mistakes: each planted bug must be found.
class PlantedTest : public ::testing::TestWithParam<size_t> {};

TEST_P(PlantedTest, IsFoundWithinAFewSeeds) {
  ProgramOptions options;
  const auto finding = seed_runs::FindPlanted(MakeProgram(&options), GetParam(), /*processes=*/1);
  ASSERT_TRUE(finding.has_value());
  EXPECT_LE(finding->seed, 200U);
  EXPECT_FALSE(finding->by.empty());
}

INSTANTIATE_TEST_SUITE_P(Bugs, PlantedTest,
                         ::testing::Range(size_t{1}, raft::kPlantedBugNames.size()),
                         [](const auto& bug) {
                           std::string name(raft::kPlantedBugNames[bug.param]);
                           std::replace(name.begin(), name.end(), '-', '_');
                           return name;
                         });

}  // namespace
}  // namespace warren::sim
