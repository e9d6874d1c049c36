#include "cli/manual.h"

#include <array>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "cli/table.h"

namespace warren::cli {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

TEST(CliManualTest, ThePageHasEveryCommand) {
  const std::string page = ManualPage(AllCommands());
  for (const CommandGroup& group : AllCommands()) {
    for (const Command& command : group.commands) {
      EXPECT_THAT(page, HasSubstr(absl::StrCat("\\fB", std::string(command.name), "\\fR")));
    }
  }
  EXPECT_THAT(
      page, AllOf(HasSubstr("\\-\\-formatter"), HasSubstr(".SH USERS\n"), Not(HasSubstr("\n\n"))));
}

// Returns the completions that bash offers after these words.
std::string Completed(const std::string& words) {
  const std::string script = absl::StrCat(::testing::TempDir(), "/completion.bash");
  std::ofstream(script) << BashCompletion(AllCommands()) << "COMP_WORDS=(" << words
                        << ")\nCOMP_CWORD=$((${#COMP_WORDS[@]} - 1))\n"
                           "_warrenctl\necho \"${COMPREPLY[*]}\"\n";
  FILE* const bash = popen(absl::StrCat("bash ", script).c_str(), "r");  // NOLINT(cert-env33-c)
  std::string text;
  std::array<char, 4096> part = {};
  while (std::fgets(part.data(), part.size(), bash) != nullptr) text += part.data();
  EXPECT_EQ(pclose(bash), 0);
  return text;
}

TEST(CliManualTest, BashCompletesCommandsOptionsAndColumns) {
  EXPECT_EQ(Completed("warrenctl add_v"), "add_vhost\n");
  EXPECT_EQ(Completed("warrenctl list_queues --form"), "--formatter\n");
  EXPECT_EQ(Completed("warrenctl list_queues --formatter j"), "json\n");
  EXPECT_EQ(Completed("warrenctl list_queues polic"), "policy\n");
  EXPECT_EQ(Completed("warrenctl drain --wai"), "--wait-seconds\n");
  EXPECT_EQ(Completed("warrenctl help add_u"), "add_user\n");
  EXPECT_EQ(Completed("warrenctl add_user li"), "\n");
}

}  // namespace
}  // namespace warren::cli
