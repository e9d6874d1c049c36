#include "chaos/seed_runs/command_line.h"

#include <array>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::seed_runs {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class SeedCommandLineTest : public ::testing::Test {
 protected:
  static constexpr std::array<std::string_view, 3> kBugs = {"none", "late", "lost"};

  SeedCommandLineTest() { program_.bugs = kBugs; }

  CommandLine Parse(std::vector<std::string> words) const {
    return std::get<CommandLine>(ParseCommandLine(program_, std::move(words)));
  }
  std::string Refusal(std::vector<std::string> words) const {
    const auto parsed = ParseCommandLine(program_, std::move(words));
    const auto* const early = std::get_if<EarlyExit>(&parsed);
    return early != nullptr && early->exit_code == kExitUsage ? early->text : "accepted";
  }

  SeedProgram program_;
};

TEST_F(SeedCommandLineTest, ProgramSelectsTheDefaultSearch) {
  EXPECT_EQ(Parse({}).plan.time_max, absl::Seconds(10));
  program_.default_operations = 500;
  EXPECT_EQ(Parse({}).operations_max, 500U);
  EXPECT_EQ(Parse({}).plan.time_max, absl::InfiniteDuration());
  program_.default_seeds = 12;
  EXPECT_EQ(Parse({}).plan.last, 12U);
}

TEST_F(SeedCommandLineTest, LimitsReplaceTheDefaultAndCanBeCombined) {
  program_.default_operations = 500;
  const CommandLine seeds = Parse({"--seeds", "3..9"});
  EXPECT_EQ(seeds.plan.first, 3U);
  EXPECT_EQ(seeds.plan.last, 9U);
  EXPECT_EQ(seeds.plan.time_max, absl::InfiniteDuration());
  EXPECT_EQ(seeds.operations_max, UINT64_MAX);
  const CommandLine both = Parse({"--for", "2m", "--operations", "5"});
  EXPECT_EQ(both.plan.time_max, absl::Minutes(2));
  EXPECT_EQ(both.operations_max, 5U);
}

TEST_F(SeedCommandLineTest, BugsAreSelectedByNameOrAll) {
  EXPECT_THAT(Parse({"--planted"}).bugs, ElementsAre(1U, 2U));
  EXPECT_THAT(Parse({"--planted", "lost"}).bugs, ElementsAre(2U));
  EXPECT_THAT(Refusal({"--planted", "none"}), HasSubstr("the planted bugs are: late, lost"));
}

TEST_F(SeedCommandLineTest, OtherTaskHasADefaultNumberOfRounds) {
  program_.other_task = OtherTask{.option = "--kills", .help = "", .default_rounds = 20, .run = {}};
  EXPECT_EQ(Parse({}).other_task_rounds, std::nullopt);
  EXPECT_EQ(Parse({"--kills"}).other_task_rounds, 20U);
  EXPECT_EQ(Parse({"--kills", "3"}).other_task_rounds, 3U);
  EXPECT_THAT(Refusal({"--kills", "--seed", "1"}), HasSubstr("excludes"));
}

TEST_F(SeedCommandLineTest, InvalidArgumentsAreRefusedWithAReason) {
  uint64_t nodes = 0;
  program_.setup_options = {{.name = "--nodes", .help = "", .number = &nodes, .min = 3, .max = 7}};
  EXPECT_THAT(Refusal({"--nodes", "2"}), HasSubstr("--nodes"));
  EXPECT_THAT(Refusal({"--seeds", "9..3"}), HasSubstr("A <= B, not '9..3'"));
  EXPECT_THAT(Refusal({"--seeds", "9"}), HasSubstr("A..B"));
  EXPECT_THAT(Refusal({"--for", "fast"}), HasSubstr("not 'fast'"));
  EXPECT_THAT(Refusal({"--for", "-1s"}), HasSubstr("not '-1s'"));
  EXPECT_THAT(Refusal({"--threads", "0"}), HasSubstr("--threads"));
  EXPECT_THAT(Refusal({"--seed", "1", "--for", "1s"}), HasSubstr("cannot be used with --seed"));
  EXPECT_THAT(Refusal({"--seed", "1", "--planted"}), HasSubstr("only one planted bug"));
  EXPECT_THAT(Refusal({"--trace"}), HasSubstr("--trace requires --seed"));
  EXPECT_THAT(Refusal({"--operations", "5"}), HasSubstr("--operations"));
}

TEST_F(SeedCommandLineTest, HelpExitsWithZero) {
  const auto help = std::get<EarlyExit>(ParseCommandLine(program_, {"--help"}));
  EXPECT_EQ(help.exit_code, 0);
  EXPECT_THAT(help.text, HasSubstr("Default: --for 10s"));
}

}  // namespace
}  // namespace warren::seed_runs
