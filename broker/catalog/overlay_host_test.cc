#include "broker/catalog/overlay_host.h"

#include <string>
#include <utility>

#include "gtest/gtest.h"

#include "broker/catalog/testing/catalog_node.h"

namespace warren::broker {
namespace {

using cluster::HealingRound;
using cluster::ServiceState;

// A cluster with one node that is told that it has no majority.
class OverlayHostTest : public ::testing::Test {
 protected:
  void SetUp() override { node_.Start(); }

  std::shared_ptr<const cluster::Queue> Declare(std::string name) {
    const auto result = node_.Declare(QueueNamed(std::move(name)));
    const auto* const declared = std::get_if<QueueDeclared>(&result);
    return declared == nullptr ? nullptr : declared->queue;
  }
  bool ClusterHas(const std::string& queue) {
    bool has = false;
    node_.node().Do(node_.host().shard(), [&](replication::Shard&) {
      has = node_.host().catalog()->state().FindQueue("/", queue) != nullptr;
    });
    return has;
  }
  // Executes a merge in a cluster of one node, like the PartitionGuard would.
  void Heal() {
    const cluster::NodeId self = node_.node().identity().node;
    const HealingRound round = node_.host().healing()->round() + 1;
    const auto propose = [&](cluster::HealingEntry entry) {
      node_.host().Execute(cluster::Propose{std::move(entry)});
    };
    propose(cluster::BeginHealing{.round = round, .members = {{.node = self, .name = "one"}}});
    propose(cluster::ClaimSide{
        .round = round, .node = self, .connections = 1, .together = {self}, .has_overlay = true});
    ASSERT_TRUE(Await<cluster::Healing::Stopping>());
    node_.host().Execute(cluster::HandOver{.round = round, .is_loser = false});
    ASSERT_TRUE(Await<cluster::Healing::Settling>());
    node_.host().Execute(cluster::Settle{round});
    ASSERT_TRUE(CatalogNode::Await([&] { return node_.host().own_definitions().size == 0; }));
    propose(cluster::SettleOverlay{
        .round = round, .node = self, .life = node_.node().identity().incarnation});
    ASSERT_TRUE(Await<cluster::Healing::Idle>());
  }
  template <typename Phase>
  bool Await() {
    return CatalogNode::Await(
        [&] { return std::holds_alternative<Phase>(node_.host().healing()->phase()); });
  }

  CatalogNode node_;
};

TEST_F(OverlayHostTest, OwnDefinitionsAreVisibleAndSurviveARestart) {
  node_.host().SetServiceState(ServiceState::kProvisional);
  const auto queue = Declare("orders");
  ASSERT_NE(queue, nullptr);
  EXPECT_NE(node_.Find("orders"), nullptr);
  EXPECT_FALSE(ClusterHas("orders"));
  node_.Publish(*queue, 3);

  node_.Stop();
  node_.Start();
  const auto found = node_.Find("orders");
  ASSERT_NE(found, nullptr);
  EXPECT_EQ(found->group, queue->group);
  const auto looked = node_.LookAt(found);
  EXPECT_EQ(std::get<QueueDeclared>(looked).messages, 3u);
  EXPECT_EQ(node_.stats().quarantined, 0u);
}

TEST_F(OverlayHostTest, OwnDefinitionsCanBeDeleted) {
  node_.host().SetServiceState(ServiceState::kProvisional);
  const auto queue = Declare("orders");
  ASSERT_NE(queue, nullptr);
  const auto deleted = node_.Delete(queue);
  ASSERT_TRUE(std::holds_alternative<MessagesGone>(deleted));
  EXPECT_EQ(node_.Find("orders"), nullptr);
  EXPECT_EQ(node_.host().own_definitions().size, 0u);
  EXPECT_TRUE(CatalogNode::Await([&] { return !node_.HasGroup(queue->group); }));
}

TEST_F(OverlayHostTest, ReducedNodeCannotDefineAnything) {
  const auto old = Declare("old");
  node_.host().SetServiceState(ServiceState::kReduced);
  EXPECT_EQ(Declare("orders"), nullptr);
  EXPECT_NE(Declare("old"), nullptr) << "it is so already";
  EXPECT_TRUE(std::holds_alternative<amqp::ReplyError>(node_.Delete(old)));
}

TEST_F(OverlayHostTest, HealingMergesOwnDefinitions) {
  node_.host().SetServiceState(ServiceState::kProvisional);
  const auto queue = Declare("orders");
  ASSERT_NE(queue, nullptr);
  node_.Publish(*queue, 3);
  node_.host().SetServiceState(ServiceState::kServing);
  EXPECT_NE(Declare("orders"), nullptr) << "it is the node's own still";
  EXPECT_FALSE(ClusterHas("orders"));

  Heal();
  EXPECT_TRUE(ClusterHas("orders"));
  const auto healed = node_.Find("orders");
  ASSERT_NE(healed, nullptr);
  EXPECT_EQ(healed->group, queue->group);
  EXPECT_EQ(std::get<QueueDeclared>(node_.LookAt(healed)).messages, 3u);
  const cluster::HealingRecord& record = node_.host().healing()->history().back();
  ASSERT_EQ(record.fates.size(), 1u);
  EXPECT_EQ(record.fates[0].messages, 3u);

  node_.Stop();
  node_.Start();
  EXPECT_NE(node_.Find("orders"), nullptr);
  EXPECT_EQ(node_.host().healing()->history().size(), 1u);
}

}  // namespace
}  // namespace warren::broker
