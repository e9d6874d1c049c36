#include "cli/run.h"

#include <filesystem>
#include <sstream>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/plugins.h"
#include "cli/connection/exit_code.h"
#include "cli/rabbitmq_only.h"
#include "cli/table.h"
#include "proto/admin.pb.h"

namespace warren::cli {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

struct Ended {
  int code = 0;
  std::string out{};
  std::string err{};
};
Ended RunHere(const std::vector<std::string>& words) {
  std::ostringstream out;
  std::ostringstream err;
  const int code = Run(words, {.node = {.data_directory = ::testing::TempDir()}}, &out, &err);
  return {code, out.str(), err.str()};
}

TEST(CliRunTest, InvalidCommandExitsWith64) {
  const Ended unknown = RunHere({"list_quues"});
  EXPECT_EQ(unknown.code, 64);
  EXPECT_THAT(unknown.err, HasSubstr("did you mean list_queues?"));
  EXPECT_EQ(unknown.out, "");
  EXPECT_EQ(RunHere({"list_queues", "--formatter", "jsn"}).code, 64);
  EXPECT_EQ(RunHere({"list_queues", "-t", "soon"}).code, 64);
  EXPECT_EQ(RunHere({}).code, 64);
}

TEST(CliRunTest, CommandsThatOnlyRabbitMqHasAreExplained) {
  const Ended ended = RunHere({"observer"});
  EXPECT_EQ(ended.code, 64);
  EXPECT_THAT(ended.err, HasSubstr("observer is not available: Warren does not run on Erlang"));
  for (const CommandGroup& group : AllCommands()) {
    for (const Command& command : group.commands) {
      EXPECT_EQ(WhyUnavailable(command.name), "") << command.name;
    }
  }
}

TEST(CliRunTest, StoppedNodeExitsWith69) {
  const Ended ended = RunHere({"list_queues", "--formatter", "json"});
  EXPECT_EQ(ended.code, 69);
  EXPECT_EQ(ended.out, "");
  EXPECT_THAT(ended.err, AllOf(HasSubstr("no node is running"), HasSubstr(::testing::TempDir()),
                               HasSubstr("-n DIRECTORY")));
}

TEST(CliRunTest, StopDoesNotClaimThatARemoteProcessHasEnded) {
  const Ended ended =
      RunHere({"stop", "--idempotent", "-n", "127.0.0.1:1", "--tls-ca-cert-file", "/dev/null",
               "--tls-cert-file", "/dev/null", "--tls-key-file", "/dev/null"});
  EXPECT_EQ(ended.code, 0);
  EXPECT_THAT(ended.out + ended.err, HasSubstr("check on its machine"));
}

TEST(CliRunTest, DryRunOnlyChecksTheCommandLine) {
  EXPECT_EQ(RunHere({"delete_queue", "q", "--dry-run"}).code, 0);
  EXPECT_EQ(RunHere({"delete_queue", "--dry-run"}).code, 64);
}

TEST(CliRunTest, HelpNeedsNoNode) {
  EXPECT_THAT(RunHere({"help"}).out, AllOf(HasSubstr("list_queues"), HasSubstr("--formatter")));
  for (const std::vector<std::string>& words :
       {std::vector<std::string>{"help", "add_user"}, {"add_user", "--help"}}) {
    const Ended ended = RunHere(words);
    EXPECT_EQ(ended.code, 0);
    EXPECT_THAT(ended.out, HasSubstr("warrenctl add_user <user> [password]"));
  }
  for (const char* command : {"help", "version", "completion"}) {
    EXPECT_EQ(RunHere({"-n", "not-a-node:0", command}).code, 0) << command;
  }
}

TEST(CliRunTest, RabbitMqPluginsHasItsOwnCommands) {
  std::ostringstream out;
  std::ostringstream err;
  const std::vector<std::string> words = {"help"};
  EXPECT_EQ(cli::Run(words, {.program = "rabbitmq-plugins"}, &out, &err), 0);
  EXPECT_THAT(out.str(), AllOf(HasSubstr("Use rabbitmq-plugins help"), HasSubstr("is_enabled"),
                               Not(HasSubstr("list_queues"))));
}

TEST(CliRunTest, SettingAnUnknownPluginWarnsAndSetsTheKnownOnes) {
  const std::string folder = ::testing::TempDir() + "/set-plugins";
  std::filesystem::create_directories(folder);
  std::ostringstream out;
  std::ostringstream err;
  const std::vector<std::string> words = {"set", "rabbitmq_top", "rabbitmq_prometheus",
                                          "-n",  folder,         "--offline"};
  EXPECT_EQ(cli::Run(words, {.program = "rabbitmq-plugins"}, &out, &err), 0);
  EXPECT_THAT(err.str(), HasSubstr("warning: Warren has no plugin 'rabbitmq_top'"));
  const base::PluginChoices choices = base::ReadPluginChoices(folder);
  EXPECT_EQ(base::StateOf("rabbitmq_prometheus", choices), base::PluginState::kEnabled);
  for (const char* const other : {"rabbitmq_management", "rabbitmq_shovel", "rabbitmq_statsd"}) {
    EXPECT_EQ(base::StateOf(other, choices), base::PluginState::kDisabled) << other;
  }
  std::filesystem::remove_all(folder);
}

TEST(CliExitCodeTest, MatchRabbitMq) {
  EXPECT_EQ(ExitCodeOf(absl::OkStatus()), 0);
  EXPECT_EQ(ExitCodeOf(absl::InvalidArgumentError("")), 65);
  EXPECT_EQ(ExitCodeOf(absl::UnauthenticatedError("")), 65);
  EXPECT_EQ(ExitCodeOf(absl::UnavailableError("")), 69);
  EXPECT_EQ(ExitCodeOf(absl::AlreadyExistsError("")), 70);
  EXPECT_EQ(ExitCodeOf(absl::DeadlineExceededError("")), 75);
  absl::Status missing = absl::NotFoundError("");
  EXPECT_EQ(ExitCodeOf(missing), 65);
  admin::v1::Absent absent;
  absent.set_what(admin::v1::Absent::WHAT_USER);
  missing.SetPayload(kAbsentPayload, absl::Cord(absent.SerializeAsString()));
  EXPECT_EQ(ExitCodeOf(missing), 67);
}

}  // namespace
}  // namespace warren::cli
