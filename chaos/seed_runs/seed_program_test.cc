#include "chaos/seed_runs/seed_program.h"

#include <array>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/check.h"

namespace warren::seed_runs {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

// In this program, the seed 42 violates a rule, the seed 43 fails a check, and the seed 7 finds the
// bug "late".
class SeedProgramTest : public ::testing::Test {
 protected:
  static constexpr std::array<std::string_view, 3> kBugs = {"none", "late", "lost"};

  SeedProgramTest() {
    program_.command = "sim toy";
    program_.figures = "toy";
    program_.bugs = kBugs;
    program_.planted_seeds_max = 8;
    program_.describe = [](const SeedChoice&) { return "  the setup\n"; };
    program_.run = [](const SeedChoice& choice, const SeedTrace&) {
      WARREN_CHECK(choice.seed != 43);
      SeedResult result;
      result.hash = choice.seed * 16;
      result.tally.Add("operations", 10, "operations");
      if (choice.seed == (choice.bug == 1 ? 7 : 42)) result.violation = Violation{"Safe", "seen"};
      return result;
    };
  }

  // Returns the exit code, and stores what the program has printed in `output_`.
  int RunWith(std::vector<std::string> words) {
    words.insert(words.begin(), "toy");
    std::vector<char*> argv;
    argv.reserve(words.size());
    for (std::string& word : words) argv.push_back(word.data());
    ::testing::internal::CaptureStdout();
    const int code = RunSeedProgram(program_, static_cast<int>(argv.size()), argv.data());
    output_ = ::testing::internal::GetCapturedStdout();
    return code;
  }

  SeedProgram program_;
  std::string output_;
};

TEST_F(SeedProgramTest, SearchPrintsHashesInOrderAndSumsTheTallies) {
  EXPECT_EQ(RunWith({"--seeds", "1..9", "--threads", "3", "--verbose"}), 0);
  EXPECT_THAT(output_, StartsWith("seed 1 hash 0000000000000010\nseed 2 hash 0000000000000020\n"));
  EXPECT_THAT(output_, HasSubstr("figure toy.seeds 9 runs\n"));
  EXPECT_THAT(output_, HasSubstr("figure toy.operations 90 operations\n"));
}

TEST_F(SeedProgramTest, SearchEndsAfterEnoughOperations) {
  program_.default_operations = 25;
  EXPECT_EQ(RunWith({"--threads", "1"}), 0);
  EXPECT_THAT(output_, HasSubstr("figure toy.seeds 3 runs\n"));
}

TEST_F(SeedProgramTest, OnlyTheDefaultSearchMustCoverEnough) {
  program_.default_seeds = 2;
  program_.check_coverage = [](const Tally&) { return "too few"; };
  EXPECT_EQ(RunWith({}), kExitViolation);
  EXPECT_THAT(output_, HasSubstr("too few"));
  EXPECT_EQ(RunWith({"--seeds", "1..2"}), 0);
}

TEST_F(SeedProgramTest, ViolationEndsTheSearchAndNamesTheCommandThatRepeatsIt) {
  bool calm = false;
  uint64_t nodes = 0;
  program_.setup_options = {{.name = "--calm", .help = "", .flag = &calm},
                            {.name = "--nodes", .help = "", .number = &nodes, .min = 3, .max = 7}};
  EXPECT_EQ(RunWith({"--seeds", "40..50", "--threads", "1", "--nodes", "5", "--calm"}),
            kExitViolation);
  EXPECT_THAT(output_, HasSubstr("violation: Safe\n  seen\n  seed 42, commit "));
  EXPECT_THAT(output_, HasSubstr("  the setup\n"));
  EXPECT_THAT(output_, HasSubstr("repeat with: ./dev sim toy --calm --nodes 5 --seed 42\n"));
}

TEST_F(SeedProgramTest, FailedCheckIsExplained) {
  program_.explain = [](const SeedChoice&) { return "  the last steps\n"; };
  EXPECT_EQ(RunWith({"--seed", "43"}), kExitViolation);
  EXPECT_THAT(output_, HasSubstr("  the last steps\n  repeat with: ./dev sim toy --seed 43\n"));
}

TEST_F(SeedProgramTest, FailedCheckInASearchNamesTheCommandThatRepeatsIt) {
  const auto search = [this] { RunWith({"--seeds", "43..43"}); };
  EXPECT_EXIT(search(), ::testing::ExitedWithCode(1), "repeat with: ./dev sim toy --seed 43");
}

TEST_F(SeedProgramTest, PlantedBugThatIsNotFoundIsAFailure) {
  EXPECT_EQ(RunWith({"--planted", "late"}), 0);
  EXPECT_THAT(output_, Not(HasSubstr("not found")));
  EXPECT_EQ(RunWith({"--planted"}), kExitViolation);
  EXPECT_THAT(output_, HasSubstr("not found\nfigure toy.planted.found 1 bugs\n"
                                 "figure toy.planted.total 2 bugs\n"
                                 "figure toy.planted.median_seeds 7 seeds\n"));
}

}  // namespace
}  // namespace warren::seed_runs
