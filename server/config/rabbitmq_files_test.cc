#include "server/config/rabbitmq_files.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "server/config/load.h"

namespace warren::server {
namespace {

using ::testing::ElementsAre;

class RabbitMqFilesTest : public ::testing::Test {
 protected:
  RabbitMqFilesTest()
      : folder_(std::filesystem::path(::testing::TempDir()) /
                ("rabbitmq-files-" + std::to_string(getpid()))) {
    std::filesystem::create_directories(folder_);
  }
  ~RabbitMqFilesTest() override { std::filesystem::remove_all(folder_); }

  std::string Write(const std::string& name, const std::string& text) {
    const std::string path = folder_ / name;
    std::ofstream(path) << text;
    return path;
  }
  // Returns the warnings of a server whose default file is rabbitmq.conf in the folder.
  std::vector<std::string> Warnings(const std::vector<std::string>& environment = {}) {
    const Assembled loaded = LoadConfig({.default_files = {(folder_ / "rabbitmq.conf").string()},
                                         .state_folder = folder_.string(),
                                         .environment = environment});
    std::vector<std::string> texts;
    for (const Remark& warning : loaded.remarks.warnings) texts.push_back(warning.ToText());
    return texts;
  }

  const std::filesystem::path folder_;
};

TEST_F(RabbitMqFilesTest, ErlangTermsHaveNoEffect) {
  const std::string expected = Write("advanced.config", "[{rabbit, []}].\n") +
                               ": has no effect here, because it contains Erlang terms; set the "
                               "keys of docs/configuration.md instead";
  EXPECT_THAT(Warnings(), ElementsAre(expected));
  Write("rabbitmq.conf", "heartbeat = 6\n");
  EXPECT_THAT(Warnings(), ElementsAre(expected));
}

TEST_F(RabbitMqFilesTest, EveryListedPluginIsEnabled) {
  Write("enabled_plugins", "[rabbitmq_stream_management,rabbitmq_web_stomp,rabbitmq_top].\n");
  const Assembled loaded = LoadConfig({.default_files = {(folder_ / "rabbitmq.conf").string()},
                                       .state_folder = folder_.string(),
                                       .environment = {}});
  EXPECT_THAT(loaded.config.plugins,
              ElementsAre("rabbitmq_stream_management", "rabbitmq_web_stomp"));
}

TEST_F(RabbitMqFilesTest, UnknownPluginsAreNamed) {
  const std::string text = ": Warren does not have the plugins rabbitmq_aws, rabbitmq_top";
  const std::string plugins = "[rabbitmq_management,rabbitmq_aws, rabbitmq_top].\n";
  const std::string elsewhere = Write("plugins", plugins);
  EXPECT_THAT(Warnings(), ElementsAre());
  EXPECT_THAT(Warnings({"RABBITMQ_ENABLED_PLUGINS_FILE=" + elsewhere}),
              ElementsAre(elsewhere + text));
  EXPECT_THAT(Warnings(), ElementsAre());
  const std::string beside = Write("enabled_plugins", plugins);
  EXPECT_THAT(Warnings(), ElementsAre(beside + text));
}

}  // namespace
}  // namespace warren::server
