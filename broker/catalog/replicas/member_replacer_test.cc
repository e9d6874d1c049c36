#include "broker/catalog/replicas/member_replacer.h"

#include <array>
#include <memory>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/catalog/testing/catalog_node.h"

namespace warren::broker {
namespace {

using cluster::NodeId;
using ::testing::UnorderedElementsAre;

// Three nodes. The first one declares a quorum queue while it is alone.
class MemberReplacerTest : public ::testing::Test {
 protected:
  void SetUp() override {
    nodes_[0]->Start();
    const replication::PeerAddress first = nodes_[0]->address();
    nodes_[0]->Submit(cluster::PutMember{
        {.node = first.node, .name = first.name, .address = first.address, .zone = ""}});
    cluster::DeclareQueue command = QueueNamed("q");
    command.arguments.Set("x-queue-type", "quorum");
    nodes_[0]->Declare(command);
    ASSERT_THAT(Members(), UnorderedElementsAre(NodeId(1)));
    nodes_[1]->Join(*nodes_[0]);
    nodes_[2]->Join(*nodes_[0]);
    for (const auto& node : nodes_) {
      node->node().Do(node->host().shard(), [&](replication::Shard& shard) {
        replacers_.push_back(std::make_unique<MemberReplacer>(
            MemberReplacer::Platform{.catalog = &node->host(),
                                     .shard = &shard,
                                     .after = absl::InfiniteDuration(),
                                     .logger = {}}));
      });
    }
    ASSERT_TRUE(CatalogNode::Await([this] { return LeaderTrustsAll(); }));
  }
  // The answers arrive on the nodes' threads.
  void TearDown() override {
    for (const auto& node : nodes_) node->Stop();
  }

  std::vector<NodeId> Members() { return nodes_[0]->Find("q")->members; }
  // Any node may lead the catalog; on the others this has no effect.
  void Tick() {
    for (size_t i = 0; i < nodes_.size(); ++i) {
      nodes_[i]->node().Do(nodes_[i]->host().shard(),
                           [&](replication::Shard&) { replacers_[i]->Tick(); });
    }
  }
  bool LeaderTrustsAll() {
    bool trusts = false;
    for (const auto& node : nodes_) {
      node->node().Do(node->host().shard(), [&](replication::Shard& shard) {
        if (!node->host().leads()) return;
        trusts = shard.Trusts(NodeId(1)) && shard.Trusts(NodeId(2)) && shard.Trusts(NodeId(3));
      });
    }
    return trusts;
  }

  replication::InProcessHub hub_;
  std::array<std::unique_ptr<CatalogNode>, 3> nodes_ = {std::make_unique<CatalogNode>(1, &hub_),
                                                        std::make_unique<CatalogNode>(2, &hub_),
                                                        std::make_unique<CatalogNode>(3, &hub_)};
  std::vector<std::unique_ptr<MemberReplacer>> replacers_;
};

TEST_F(MemberReplacerTest, MissingMembersAreAdded) {
  EXPECT_TRUE(CatalogNode::Await([this] {
    Tick();
    return Members().size() == 3;
  }));
}

TEST_F(MemberReplacerTest, ANodeThatWasRemovedDuringAPlacementIsReplaced) {
  nodes_[0]->Submit(cluster::PlaceQueue{.group = nodes_[0]->Find("q")->group,
                                        .members = {NodeId(1), NodeId(99), NodeId(2)}});
  EXPECT_TRUE(CatalogNode::Await([this] {
    Tick();
    return Members() == std::vector{NodeId(1), NodeId(2), NodeId(3)};
  }));
}

TEST_F(MemberReplacerTest, SizeChosenByAnOperatorIsKept) {
  nodes_[0]->Submit(cluster::PlaceQueue{.group = nodes_[0]->Find("q")->group,
                                        .members = {NodeId(1), NodeId(2)},
                                        .chosen_group_size = 2});
  Tick();
  nodes_[0]->Submit(ExchangeNamed("after what the replacer would have changed"));
  EXPECT_THAT(Members(), UnorderedElementsAre(NodeId(1), NodeId(2)));
}

}  // namespace
}  // namespace warren::broker
