#include "server/config/load.h"

#include <filesystem>
#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::server {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class ConfigLoadTest : public ::testing::Test {
 protected:
  void SetUp() override {
    folder_ = std::filesystem::path(::testing::TempDir()) /
              absl::StrCat("config_load_",
                           ::testing::UnitTest::GetInstance()->current_test_info()->name());
    std::filesystem::remove_all(folder_);
    std::filesystem::create_directories(folder_);
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  std::string Write(const std::string& name, const std::string& text) {
    const auto path = folder_ / name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
    return path.string();
  }
  static const EffectiveSetting& Find(const Assembled& assembled, const std::string& key) {
    for (const EffectiveSetting& each : assembled.effective) {
      if (each.key == key) return each;
    }
    static const EffectiveSetting kNone;
    return kNone;
  }

  std::filesystem::path folder_;
};

TEST_F(ConfigLoadTest, LaterSourcesOverrideEarlierOnes) {
  const std::string file =
      Write("warren.conf", "heartbeat = 1\nframe_max = 10000\nshards = 1\nmax_connections = 1\n");
  Write("conf.d/b.conf", "shards = 3\n");
  Write("conf.d/a.conf", "frame_max = 20000\nshards = 2\nmax_connections = 2\n");
  const Assembled loaded = LoadConfig({.file = file,
                                       .environment = {"WARREN_MAX_CONNECTIONS=3", "PATH=/bin"},
                                       .overrides = {"max_connections = 4"}});
  EXPECT_THAT(loaded.remarks.faults, IsEmpty());
  EXPECT_EQ(loaded.config.protocol.heartbeat, absl::Seconds(1));
  EXPECT_EQ(loaded.config.protocol.frame_bytes_max, 20'000u);
  EXPECT_EQ(loaded.config.node.shards, 3u);
  EXPECT_EQ(loaded.config.limits.connections_max, 4u);
  EXPECT_THAT(Find(loaded, "shards").origin.ToText(), HasSubstr("conf.d/b.conf:1"));
  EXPECT_EQ(Find(loaded, "max_connections").origin.ToText(), "--set");
  EXPECT_EQ(Find(loaded, "cluster_queue_limit").origin.ToText(), "default");
}

TEST_F(ConfigLoadTest, RabbitMqsVariablesOverrideFiles) {
  const std::string file = Write("warren.conf", "default_user = a\ndefault_pass = b\n");
  Write("conf.d/a.conf", "default_pass = c\nwarren.cluster.listener = 127.0.0.1:7\n");
  const Assembled loaded = LoadConfig(
      {.file = file, .environment = {"RABBITMQ_DEFAULT_PASS=d", "RABBITMQ_ERLANG_COOKIE=e"}});
  EXPECT_THAT(loaded.remarks.faults, IsEmpty());
  EXPECT_EQ(loaded.config.access.default_user, "a");
  EXPECT_EQ(loaded.config.access.default_password.Reveal(), "d");
  EXPECT_EQ(loaded.config.cluster.listener.port, 7);
  EXPECT_EQ(Find(loaded, "default_pass").origin.ToText(), "environment RABBITMQ_DEFAULT_PASS");
}

TEST_F(ConfigLoadTest, RabbitMqsListenerCountsIfNoFileHasListeners) {
  const std::string file = Write("warren.conf", "listeners.tcp.local = 127.0.0.1:7\n");
  const std::vector<std::string> environment = {"RABBITMQ_NODE_PORT=5673"};
  EXPECT_THAT(LoadConfig({.file = file, .environment = environment}).config.listeners.tcp,
              ElementsAre(::testing::Key("local")));
  Write("warren.conf", "heartbeat = 1\n");
  EXPECT_EQ(LoadConfig({.file = file, .environment = environment})
                .config.listeners.tcp.at("default")
                .port,
            5673);
}

TEST_F(ConfigLoadTest, RabbitMqsFolderOfFilesReplacesConfD) {
  const std::string file = Write("warren.conf", "heartbeat = 1\n");
  Write("conf.d/a.conf", "heartbeat = 2\n");
  Write("more/10", "heartbeat = 3\nshards = 3\n");
  Write("more/20.conf", "heartbeat = 4\n");
  Write("more/folder/30.conf", "heartbeat = 5\n");
  const auto load = [&](const std::string& files) {
    return LoadConfig({.file = file, .environment = {"RABBITMQ_CONFIG_FILES=" + files}});
  };
  Assembled loaded = load(folder_ / "more");
  EXPECT_THAT(loaded.remarks.faults, IsEmpty());
  EXPECT_EQ(loaded.config.protocol.heartbeat, absl::Seconds(4));
  EXPECT_EQ(loaded.config.node.shards, 3u);
  loaded = load(folder_ / "more/1*");
  EXPECT_EQ(loaded.config.protocol.heartbeat, absl::Seconds(3));
}

TEST_F(ConfigLoadTest, RabbitMqsVolumeIsTheDefaultDataDirectory) {
  std::filesystem::create_directories(folder_ / "rabbitmq");
  const ConfigSources sources{.default_files = {}, .state_folder = folder_.string()};
  const Assembled loaded = LoadConfig(sources);
  EXPECT_EQ(loaded.config.node.data_dir, folder_ / "rabbitmq/warren");
  EXPECT_THAT(Find(loaded, "data_dir").origin.ToText(), HasSubstr("rabbitmq exists"));
  ConfigSources told = sources;
  told.overrides = {"data_dir=/elsewhere"};
  EXPECT_EQ(LoadConfig(told).config.node.data_dir, "/elsewhere");
}

TEST_F(ConfigLoadTest, RabbitMqsFilesCountWhereThereAreNoneOfWarren) {
  ConfigSources sources{.default_files = {(folder_ / "warren/warren.conf").string(),
                                          (folder_ / "rabbitmq/rabbitmq.conf").string()},
                        .state_folder = folder_.string()};
  Write("rabbitmq/conf.d/10-defaults.conf", "heartbeat = 7\n");  // No file beside it.
  Write("rabbitmq/.erlang.cookie", "oreo\n");
  Assembled loaded = LoadConfig(sources);
  EXPECT_THAT(loaded.remarks.faults, IsEmpty());
  EXPECT_EQ(loaded.config.protocol.heartbeat, absl::Seconds(7));
  EXPECT_EQ(loaded.config.cluster.secret.Reveal(), "oreo");
  EXPECT_EQ(loaded.config.cluster.listener.port, 25672);
  sources.environment = {"RABBITMQ_ERLANG_COOKIE=other"};
  EXPECT_EQ(LoadConfig(sources).config.cluster.secret.Reveal(), "other");

  Write("rabbitmq/rabbitmq.conf", "heartbeat = 6\nshards = 3\n");
  EXPECT_EQ(LoadConfig(sources).config.node.shards, 3u);
  EXPECT_EQ(LoadConfig(sources).config.protocol.heartbeat, absl::Seconds(7));

  sources.environment = {"RABBITMQ_CONFIG_FILE=" + Write("other/my.conf", "heartbeat = 5\n")};
  EXPECT_EQ(LoadConfig(sources).config.protocol.heartbeat, absl::Seconds(5));

  sources.environment.clear();
  Write("warren/warren.conf", "heartbeat = 8\n");
  loaded = LoadConfig(sources);
  EXPECT_EQ(loaded.config.protocol.heartbeat, absl::Seconds(8));
  EXPECT_FALSE(loaded.config.cluster.IsEnabled());  // Another program's cookie does not count.
}

TEST_F(ConfigLoadTest, EnvironmentVariablesSetKeys) {
  EXPECT_EQ(KeyOfVariable("WARREN_LISTENERS__TCP__DEFAULT"), "listeners.tcp.default");
  EXPECT_EQ(KeyOfVariable("WARREN_MAX_MESSAGE_SIZE"), "max_message_size");
  const Assembled loaded =
      LoadConfig({.default_files = {},
                  .environment = {"WARREN_LISTENERS__TCP__DEFAULT=5673", "WARREN_HARTBEAT=5",
                                  "WARREN_PORT_5672_TCP_ADDR=10.0.0.1"}});
  EXPECT_EQ(loaded.config.listeners.tcp.at("default").port, 5673);
  ASSERT_THAT(loaded.remarks.warnings, SizeIs(1));
  EXPECT_EQ(loaded.remarks.warnings[0].ToText(),
            "environment WARREN_HARTBEAT: unknown variable; did you mean heartbeat?");
}

TEST_F(ConfigLoadTest, KeysEndingInPortAreNotKubernetesVariables) {
  const Assembled loaded =
      LoadConfig({.default_files = {},
                  .environment = {"WARREN_PROMETHEUS__TCP__PORT=9090",
                                  "WARREN_PORT=tcp://10.0.0.1:5672", "WARREN_SERVICE_PORT=5672"}});
  EXPECT_EQ(loaded.config.http.port, 9090);
  EXPECT_THAT(loaded.remarks.warnings, IsEmpty());
}

TEST_F(ConfigLoadTest, IncludedFilesKeepTheirPosition) {
  const std::string file = Write("a.conf", "heartbeat = 1\ninclude more/*.conf\nshards = 4\n");
  Write("more/x.conf", "heartbeat = 2\nshards = 3\n");
  const Assembled loaded = LoadConfig({.file = file});
  EXPECT_THAT(loaded.remarks.faults, IsEmpty());
  EXPECT_EQ(loaded.config.protocol.heartbeat, absl::Seconds(2));
  EXPECT_EQ(loaded.config.node.shards, 4u);
}

TEST_F(ConfigLoadTest, RecursiveIncludesAreAnError) {
  const std::string file = Write("a.conf", "include a.conf\n");
  const Assembled loaded = LoadConfig({.file = file});
  ASSERT_THAT(loaded.remarks.faults, SizeIs(1));
  EXPECT_THAT(loaded.remarks.faults[0].ToText(), HasSubstr("a.conf:1: files include each other"));
}

TEST_F(ConfigLoadTest, MissingFileIsAnError) {
  const Assembled loaded = LoadConfig({.file = (folder_ / "none.conf").string()});
  ASSERT_THAT(loaded.remarks.faults, SizeIs(1));
  EXPECT_THAT(loaded.remarks.faults[0].text, HasSubstr("cannot be read: No such file"));
}

TEST_F(ConfigLoadTest, ReferencedFilesMustBeReadable) {
  const std::string file = Write("a.conf", "load_definitions = /nowhere/at/all.json\n");
  const Assembled loaded = LoadConfig({.file = file});
  ASSERT_THAT(loaded.remarks.faults, SizeIs(1));
  EXPECT_THAT(loaded.remarks.faults[0].ToText(),
              HasSubstr("a.conf:1: load_definitions: '/nowhere"));
}

TEST_F(ConfigLoadTest, CertificatesOfTheManagementApiMustBeReadable) {
  const std::string key = Write("server.key", "");
  const std::string file = Write(
      "a.conf", "management.ssl.port = 15671\nmanagement.ssl.certfile = /nowhere/server.pem\n" +
                    ("management.ssl.keyfile = " + key + "\n"));
  const Assembled loaded = LoadConfig({.file = file});
  ASSERT_THAT(loaded.remarks.faults, SizeIs(1));
  EXPECT_THAT(loaded.remarks.faults[0].ToText(),
              HasSubstr("a.conf:2: management.ssl.certfile: '/nowhere/server.pem' cannot be read"));
}

TEST_F(ConfigLoadTest, DevelopmentModeCreatesGuestByDefault) {
  Assembled loaded = LoadConfig({.default_files = {}, .development = true});
  EXPECT_EQ(loaded.config.access.default_user, "guest");
  EXPECT_EQ(loaded.config.access.default_password.Reveal(), "guest");
  loaded = LoadConfig({.default_files = {},
                       .overrides = {"default_user=a", "default_pass=b"},
                       .development = true});
  EXPECT_EQ(loaded.config.access.default_user, "a");
}

TEST_F(ConfigLoadTest, DevelopmentModeUsesTheHomeFolderIfTheDataDirectoryCannotBeCreated) {
  ConfigSources sources = {
      .default_files = {}, .state_folder = "/dev/null/lib", .environment = {"HOME=/ann"}};
  EXPECT_EQ(LoadConfig(sources).config.node.data_dir, "/dev/null/lib/warren");
  sources.development = true;
  EXPECT_EQ(LoadConfig(sources).config.node.data_dir, "/ann/.local/state/warren");
  sources.overrides = {"data_dir=/srv/data"};
  EXPECT_EQ(LoadConfig(sources).config.node.data_dir, "/srv/data");
  sources.overrides.clear();
  sources.state_folder = "/tmp/not/yet/created";
  EXPECT_EQ(LoadConfig(sources).config.node.data_dir, "/tmp/not/yet/created/warren");
}

}  // namespace
}  // namespace warren::server
