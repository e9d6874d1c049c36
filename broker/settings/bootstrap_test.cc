// The content of a node's catalog after a start.
#include <memory>
#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/broker.h"
#include "broker/settings/cluster_name.h"
#include "protocols/amqp091/testing/node_client.h"
#include "replication/log/disk/testing/temp_dir.h"
#include "tests/support/status_matchers.h"

namespace warren::broker {
namespace {

using ::testing::HasSubstr;
using testing::NodeClient;
using ::warren::testing::IsOk;
using ::warren::testing::StatusIs;

NamePattern MatchingVhosts(const std::string& pattern) {
  return *cluster::Pattern::Compile(pattern);
}

class BootstrapTest : public ::testing::Test {
 protected:
  BootstrapTest() {
    config_.alarms.disk_free_absolute = 0;
    config_.alarms.memory_relative = 0;
  }

  void Restart() {
    broker_.reset();
    replication::NodeConfig node;
    node.directory = directory_.File("node");
    node.cluster = "test";
    node.name = "node-1";
    node.shards = 1;
    node.log.segment_bytes = 8 << 20;
    node.log.disk_free_min = 0;
    node.log.reserve_bytes = 1 << 20;
    auto opened = Broker::Open(config_, std::move(node), {});
    ASSERT_THAT(opened.status(), IsOk());
    broker_ = *std::move(opened);
  }
  void AddDefaultUser() {
    config_.first_users = {{.name = "admin", .password = base::Secret("p"), .vhost = "main"}};
    config_.first_vhost = "main";
  }
  bool MayLogIn(const std::string& user, const std::string& password, const std::string& vhost) {
    NodeClient client(broker_.get(), {.user = user, .password = password, .vhost = vhost});
    return client.Open();
  }

  log::TempDir directory_;
  BrokerConfig config_;
  std::unique_ptr<Broker> broker_;
};

TEST_F(BootstrapTest, SingleNodeStartsHoweverLongThatTakes) {
  Restart();
  config_.start_timeout = absl::ZeroDuration();
  Restart();
}

TEST_F(BootstrapTest, NewNodeHasTheDefaultUserAndVhost) {
  AddDefaultUser();
  Restart();
  EXPECT_TRUE(MayLogIn("admin", "p", "main"));
  ASSERT_THAT(broker_->PutAdministrator("admin", base::Secret("q")), IsOk());
  Restart();  // The node is not new any more.
  EXPECT_TRUE(MayLogIn("admin", "q", "main"));
}

TEST_F(BootstrapTest, NoDefaultUserIfDefinitionsContainUsers) {
  AddDefaultUser();
  config_.definitions = {{.source = "f", .json = R"({"users": [{"name": "ann", "tags": ""}]})"}};
  Restart();
  EXPECT_EQ(broker_->topology()->FindUser("admin"), nullptr);
  EXPECT_EQ(broker_->topology()->FindVhost("main"), nullptr);
  EXPECT_NE(broker_->topology()->FindUser("ann"), nullptr);
}

TEST_F(BootstrapTest, DefaultUserIsAddedIfDefinitionsContainNone) {
  AddDefaultUser();
  config_.definitions = {{.source = "f", .json = R"({"vhosts": [{"name": "v"}]})"}};
  Restart();
  EXPECT_NE(broker_->topology()->FindVhost("v"), nullptr);
  EXPECT_TRUE(MayLogIn("admin", "p", "main"));
}

TEST_F(BootstrapTest, NewVhostsGetMatchingDefaults) {
  VhostDefaults& defaults = config_.vhost_defaults;
  defaults.limits = {{MatchingVhosts("^team-"), {.max_connections = {}, .max_queues = 7}},
                     {MatchingVhosts(".*"), {.max_connections = {}, .max_queues = 9}}};
  cluster::Policy policy;
  policy.name = "cap";
  policy.pattern = ".*";
  policy.definition.Set("max-length", int64_t{5});
  defaults.operator_policies = {{MatchingVhosts("^team-"), policy}};
  defaults.users = {{MatchingVhosts("^team-"), {.name = "bob", .password = base::Secret("b")}},
                    {MatchingVhosts("^nowhere$"), {.name = "eve"}}};
  config_.definitions = {{.source = "f", .json = R"({"vhosts": [{"name": "team-a"}]})"}};
  Restart();
  const auto limit_of = [this](std::string_view vhost) {
    return broker_->topology()->FindVhost(vhost)->record().limits.max_queues;
  };
  EXPECT_EQ(limit_of("/"), 9u);
  EXPECT_EQ(limit_of("team-a"), 7u);
  EXPECT_TRUE(MayLogIn("bob", "b", "team-a"));
  EXPECT_EQ(broker_->topology()->FindUser("eve"), nullptr);

  ASSERT_THAT(broker_->PutAdministrator("bob", base::Secret("changed")), IsOk());
  cluster::PutVhost later;
  later.name = "team-b";
  ASSERT_THAT(broker_->Submit(later), IsOk());
  EXPECT_EQ(limit_of("team-b"), 7u);
  EXPECT_TRUE(MayLogIn("bob", "changed", "team-b"));
}

TEST_F(BootstrapTest, TheFirstNodeNamesTheCluster) {
  const auto name = [this] { return ClusterName(*broker_->topology(), "none"); };
  config_.node_name = config_.cluster_name = "warren@a";
  Restart();
  EXPECT_EQ(name(), "warren@a");
  config_.node_name = config_.cluster_name = "warren@b";
  Restart();
  EXPECT_EQ(name(), "warren@a");
  config_.cluster_name = "orders";
  Restart();
  EXPECT_EQ(name(), "orders");
  // Clients would refuse a connection.start with a very long name.
  ASSERT_THAT(broker_->Submit(NameCluster(std::string(256, 'x'))), IsOk());
  EXPECT_EQ(name(), "none");
}

TEST_F(BootstrapTest, PodsWithTheSameNameGiveTheirClustersDifferentNames) {
  config_.node_name = config_.cluster_name = "warren@warren-0";
  config_.has_common_node_name = true;
  Restart();
  const std::string name = ClusterName(*broker_->topology(), "none");
  EXPECT_THAT(name, ::testing::MatchesRegex("warren@warren-0-[0-9a-f]{8}"));
  Restart();
  EXPECT_EQ(ClusterName(*broker_->topology(), "none"), name);
}

constexpr const char* kWithUnknownType = R"({
  "queues": [{"name": "s", "vhost": "/", "arguments": {"x-queue-type": "odd"}},
             {"name": "q", "vhost": "/"}],
  "bindings": [
    {"source": "amq.fanout", "vhost": "/", "destination": "s", "destination_type": "queue"},
    {"source": "amq.fanout", "vhost": "/", "destination": "q", "destination_type": "queue"}]})";

TEST_F(BootstrapTest, TheFirstStartImportsStreams) {
  config_.definitions = {{.source = "f", .json = R"({"queues": [
      {"name": "s", "vhost": "/", "durable": true, "arguments": {"x-queue-type": "stream"}}]})"}};
  Restart();
  ASSERT_EQ(broker_->ListQueues().size(), 1u);
  EXPECT_TRUE(broker_->ListQueues().front().queue->traits().is_stream);
}

TEST_F(BootstrapTest, UnknownQueueTypesAreSkippedDuringImport) {
  config_.definitions = {{.source = "f", .json = kWithUnknownType}};
  Restart();
  EXPECT_EQ(broker_->ListQueues().size(), 1u);
  ASSERT_THAT(broker_->Submit(cluster::DeleteQueue{.vhost = "/", .name = "q", .group = {}}),
              IsOk());
  ASSERT_THAT(broker_->ImportDefinitions("g", kWithUnknownType), IsOk());
  EXPECT_EQ(broker_->ListQueues().size(), 1u);
}

TEST_F(BootstrapTest, OnlyFilesOfRabbitMq3MayHaveDanglingBindings) {
  const std::string rest = R"("queues": [{"name": "q", "vhost": "/"}], "bindings": [
      {"source": "amq.fanout", "vhost": "/", "destination": "q"},
      {"source": "amq.fanout", "vhost": "/", "destination": "none"},
      {"source": "none", "vhost": "/", "destination": "q"}]})";
  Restart();
  EXPECT_FALSE(broker_->ImportDefinitions("f", "{" + rest).ok());
  const auto left_out = broker_->ImportDefinitions("f", R"({"rabbit_version": "3.10.8",)" + rest);
  ASSERT_THAT(left_out, IsOk());
  EXPECT_EQ(left_out->size(), 2u);
  EXPECT_EQ(broker_->ListQueues().size(), 1u);
}

TEST_F(BootstrapTest, UnchangedDefinitionsCanBeImportedOnce) {
  config_.definitions = {{.source = "f", .json = R"({"vhosts": [{"name": "v"}]})"}};
  config_.definitions_digest = "abc";
  Restart();
  ASSERT_THAT(broker_->Submit(cluster::DeleteVhost{.name = "v"}), IsOk());
  Restart();
  EXPECT_EQ(broker_->topology()->FindVhost("v"), nullptr);
  config_.definitions_digest = "def";
  Restart();
  EXPECT_NE(broker_->topology()->FindVhost("v"), nullptr);
}

}  // namespace
}  // namespace warren::broker
