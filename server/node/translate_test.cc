#include "server/node/translate.h"

#include <filesystem>
#include <fstream>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/settings/config.h"
#include "replication/node.h"
#include "shovel/shovels.h"
#include "tests/support/status_matchers.h"

namespace warren::server {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;
using ::warren::testing::StatusIs;

TEST(TranslateTest, MachineDependentDefaultsAreSet) {
  const Config config = Completed({});
  EXPECT_THAT(config.node.name, Not(IsEmpty()));
  EXPECT_EQ(config.node.cluster_name, "warren@" + config.node.name);
  EXPECT_GE(config.node.shards, 1u);
}

TEST(TranslateTest, NewNodeHasNoUsersByDefault) {
  WARREN_ASSERT_OK_AND_ASSIGN(const auto broker, BrokerConfigOf({}, "1"));
  EXPECT_THAT(broker.first_users, IsEmpty());
  EXPECT_THAT(broker.loopback_users, ElementsAre("guest"));
  EXPECT_EQ(broker.platform, "Warren 1");
}

TEST(TranslateTest, DefaultUserHasPermissionsInTheDefaultVhost) {
  Config config;
  config.access.default_user = "admin";
  config.access.default_password = base::Secret("p");
  config.access.default_vhost = "dev";
  WARREN_ASSERT_OK_AND_ASSIGN(const auto broker, BrokerConfigOf(config, "1"));
  EXPECT_EQ(broker.first_vhost, "dev");
  ASSERT_THAT(broker.first_users, SizeIs(1));
  EXPECT_EQ(broker.first_users[0].name, "admin");
  EXPECT_EQ(broker.first_users[0].vhost, "dev");
  EXPECT_THAT(broker.first_users[0].tags, ElementsAre("administrator"));
}

TEST(TranslateTest, PasswordsAreCheckedAsConfigured) {
  Config config;
  config.access.password_bytes_min = 8;
  config.access.password_pattern = "(";
  WARREN_ASSERT_OK_AND_ASSIGN(const auto any, BrokerConfigOf(config, "1"));
  WARREN_EXPECT_OK(any.password_rule.Check(base::Secret("x")));
  config.access.password_check = PasswordCheck::kLength;
  WARREN_ASSERT_OK_AND_ASSIGN(const auto by_length, BrokerConfigOf(config, "1"));
  EXPECT_FALSE(by_length.password_rule.Check(base::Secret("1234567")).ok());
  config.access.password_check = PasswordCheck::kPattern;
  EXPECT_THAT(BrokerConfigOf(config, "1").status().ToString(),
              HasSubstr("credential_validator.regexp: '('"));
}

TEST(TranslateTest, NewVhostsGetUsersLimitsAndPolicies) {
  Config config;
  config.access.users["carol"].password = base::Secret("r");
  config.access.users["carol"].vhost_pattern = "^none-yet$";
  config.definitions.vhost_limits["1"].max_queues = 10;
  config.definitions.operator_policies["p"].definition["max-length"] = 5;
  WARREN_ASSERT_OK_AND_ASSIGN(const auto broker, BrokerConfigOf(config, "1"));
  const broker::VhostDefaults& defaults = broker.vhost_defaults;
  ASSERT_THAT(defaults.users, SizeIs(1));
  EXPECT_EQ(defaults.users[0].user.name, "carol");
  EXPECT_TRUE(defaults.users[0].vhosts->Matches("none-yet"));
  EXPECT_FALSE(defaults.users[0].vhosts->Matches("/"));
  ASSERT_THAT(defaults.limits, SizeIs(1));
  EXPECT_EQ(defaults.limits[0].limits.max_queues, 10u);
  ASSERT_THAT(defaults.operator_policies, SizeIs(1));
  EXPECT_EQ(defaults.operator_policies[0].policy.definition.Find("max-length")->AsInteger(), 5);

  config.access.users["carol"].vhost_pattern = "(";
  EXPECT_THAT(BrokerConfigOf(config, "1"),
              StatusIs(absl::StatusCode::kInvalidArgument,
                       HasSubstr("default_users.carol.vhost_pattern: '('")));
}

TEST(TranslateTest, DefinitionFilesAreSortedByName) {
  const auto folder = std::filesystem::path(::testing::TempDir()) / "translate_definitions";
  std::filesystem::remove_all(folder);
  std::filesystem::create_directories(folder);
  std::ofstream(folder / "b.json") << "{\"b\":1}";
  std::ofstream(folder / "a.json") << "{\"a\":1}";
  std::ofstream(folder / "c.txt") << "nothing";
  Config config;
  config.definitions.load_file = folder.string();
  WARREN_ASSERT_OK_AND_ASSIGN(const auto broker, BrokerConfigOf(config, "1"));
  ASSERT_THAT(broker.definitions, SizeIs(2));
  EXPECT_EQ(broker.definitions[0].json, "{\"a\":1}");
  EXPECT_THAT(broker.definitions[1].source, HasSubstr("b.json"));
  EXPECT_THAT(broker.definitions_digest, IsEmpty());
  config.definitions.skip_if_unchanged = true;
  WARREN_ASSERT_OK_AND_ASSIGN(const auto first, BrokerConfigOf(config, "1"));
  EXPECT_THAT(first.definitions_digest, SizeIs(64));
  std::ofstream(folder / "b.json") << "{\"b\":2}";
  WARREN_ASSERT_OK_AND_ASSIGN(const auto second, BrokerConfigOf(config, "1"));
  EXPECT_NE(second.definitions_digest, first.definitions_digest);
  std::filesystem::remove_all(folder);
  EXPECT_THAT(BrokerConfigOf(config, "1"),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("load_definitions")));
}

TEST(TranslateTest, DeprecatedFeaturesArePermittedByDefault) {
  Config config;
  WARREN_ASSERT_OK_AND_ASSIGN(auto broker, BrokerConfigOf(config, "1"));
  EXPECT_TRUE(broker.clients.permits_global_qos);
  EXPECT_TRUE(broker.clients.permits_transient_queues);
  config.queues.deprecated_permitted = {{"global_qos", false}, {"transient_nonexcl_queues", true}};
  WARREN_ASSERT_OK_AND_ASSIGN(broker, BrokerConfigOf(config, "1"));
  EXPECT_FALSE(broker.clients.permits_global_qos);
  EXPECT_TRUE(broker.clients.permits_transient_queues);
}

TEST(TranslateTest, DiskAlarmKeepsSpaceForTwoSegments) {
  Config config = Completed({});
  const log::LogConfig by_default = NodeConfigOf(config).log;
  EXPECT_EQ(by_default.disk_free_min, uint64_t{2} * by_default.segment_bytes);
  EXPECT_EQ(by_default.reserve_bytes, uint64_t{2} * by_default.segment_bytes);
  EXPECT_GT(config.resources.disk_free_absolute, by_default.disk_free_min) << "the alarm is first";
  config.resources.disk_free_absolute = 0;
  EXPECT_EQ(NodeConfigOf(config).log.disk_free_min, by_default.disk_free_min);
}

TEST(TranslateTest, TranslatedConfigurationIsValid) {
  EXPECT_THAT(NodeConfigOf(Completed({})).Faults(), IsEmpty());
}

TEST(TranslateTest, SmallSegmentsAreValid) {
  Config config = Completed({});
  config.storage.segment_bytes = 6 << 20;
  EXPECT_THAT(NodeConfigOf(config).Faults(), IsEmpty());
}

}  // namespace
}  // namespace warren::server
