#include "chaos/seed_runs/failed_seeds.h"

#include <unistd.h>

#include <array>
#include <cstdio>
#include <fstream>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::seed_runs {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr std::array<std::string_view, 4> kFaults = {"crash", "pause", "flap", "stall"};

// Violates "Safe" if there are crashes and flaps, and "Live" if there are only crashes.
SeedProgram MakeProgram() {
  SeedProgram program;
  program.faults = kFaults;
  program.describe = [](const SeedChoice& choice) { return absl::StrJoin(choice.without, ","); };
  program.run = [](const SeedChoice& choice, const SeedTrace&) {
    const auto has = [&](const char* fault) {
      return !absl::c_linear_search(choice.without, fault);
    };
    SeedResult result;
    if (has("crash")) result.violation = Violation{has("flap") ? "Safe" : "Live", ""};
    return result;
  };
  return program;
}

class FailedSeedsTest : public ::testing::Test {
 protected:
  ~FailedSeedsTest() override { std::remove(path_.c_str()); }
  const std::string path_ = absl::StrCat(::testing::TempDir(), "failed-seeds-", getpid());
};

TEST_F(FailedSeedsTest, ReductionKeepsTheFaultsThatTheViolationNeeds) {
  EXPECT_THAT(Reduce(MakeProgram(), {.seed = 3}, "Safe").without, ElementsAre("pause", "stall"));
}

TEST_F(FailedSeedsTest, StoredSeedsAreLoaded) {
  ASSERT_TRUE(StoreSeed(path_, {.seed = 3, .without = {"pause", "stall"}}, "Safe").ok());
  ASSERT_TRUE(StoreSeed(path_, {.seed = 9}, "Live").ok());
  const std::vector<SeedChoice> loaded = LoadSeeds(path_, MakeProgram()).value();
  ASSERT_EQ(loaded.size(), 2);
  EXPECT_EQ(loaded[0].seed, 3);
  EXPECT_THAT(loaded[0].without, ElementsAre("pause", "stall"));
  EXPECT_EQ(loaded[1].seed, 9);
  EXPECT_THAT(loaded[1].without, IsEmpty());
}

TEST_F(FailedSeedsTest, AnUnknownFaultIsReportedWithItsLine) {
  std::ofstream(path_) << "# A comment.\n4 meteor\n";
  EXPECT_THAT(LoadSeeds(path_, MakeProgram()).status().ToString(),
              HasSubstr(":2: expected a seed"));
}

}  // namespace
}  // namespace warren::seed_runs
