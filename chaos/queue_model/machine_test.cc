// Compares the real machine with the model, and checks that the comparison finds planted bugs.
#include <gtest/gtest.h>

#include <cstdint>

#include "chaos/queue_model/program/program.h"
#include "chaos/seed_runs/planted_search.h"
#include "queue/planted_bug.h"

namespace warren::queue_model {
namespace {

TEST(QueueMachineModelTest, MachineDoesWhatTheModelDoes) {
  const seed_runs::SeedProgram program = MakeProgram();
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    const auto violation = program.run({.seed = seed}, nullptr).violation;
    ASSERT_FALSE(violation.has_value()) << violation->rule << "\n  " << violation->details
                                        << "\n  repeat with: ./dev sim queue --seed " << seed;
  }
}

class QueuePlantedTest : public ::testing::TestWithParam<size_t> {};

TEST_P(QueuePlantedTest, PlantedBugIsFound) {
  EXPECT_TRUE(seed_runs::FindPlanted(MakeProgram(), GetParam(), /*processes=*/2).has_value())
      << queue::kPlantedBugNames[GetParam()];
}

INSTANTIATE_TEST_SUITE_P(All, QueuePlantedTest,
                         ::testing::Range(size_t{1}, queue::kPlantedBugNames.size()));

}  // namespace
}  // namespace warren::queue_model
