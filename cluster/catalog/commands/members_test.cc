#include <string>

#include "gmock/gmock.h"

#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/testing/catalog_fixture.h"
#include "replication/protocol/versions.h"

namespace warren::cluster::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr NodeId kOther{8};
constexpr NodeId kThird{9};

PutMember MemberOf(NodeId node, std::string name) {
  return {{.node = node,
           .name = std::move(name),
           .address = "host:25672",
           .zone = "",
           .drained = false}};
}

class CatalogMemberTest : public CatalogFixture {
 protected:
  void SetUp() override {
    Do(MemberOf(kNode, "a"));
    Do(MemberOf(kOther, "b"));
    Do(MemberOf(kThird, "c"));
  }
};

TEST_F(CatalogMemberTest, AMemberMayChangeItsAddress) {
  PutMember moved = MemberOf(kOther, "b");
  moved.member.address = "elsewhere:1";
  Do(moved);
  EXPECT_EQ(Count<MemberPut>(), 1u);
  EXPECT_EQ(catalog_.state().members().at(kOther)->address, "elsewhere:1");
  Do(moved);
  EXPECT_TRUE(changes_.empty());
}

// An alarm and a drain that are reported simultaneously must not undo each other.
TEST_F(CatalogMemberTest, UnsetFieldsRemainUnchanged) {
  Do(MarkMember{.node = kOther, .drained = true});
  Do(MarkMember{.node = kOther, .low_on_memory = true});
  EXPECT_TRUE(catalog_.state().members().at(kOther)->drained);
  EXPECT_TRUE(catalog_.state().members().at(kOther)->low_on_memory);
  Do(MarkMember{.node = kOther, .drained = false, .low_on_disk = true});
  EXPECT_FALSE(catalog_.state().members().at(kOther)->drained);
  EXPECT_TRUE(catalog_.state().members().at(kOther)->low_on_disk);
  Do(MarkMember{.node = NodeId(99), .drained = true});
  EXPECT_TRUE(changes_.empty());
}

TEST_F(CatalogMemberTest, NodeNamesAreUnique) {
  EXPECT_THAT(Refused(MemberOf(NodeId(99), "b")), HasSubstr("with another id"));
}

TEST_F(CatalogMemberTest, QueuesOfALostNodeAreDeletedOrContinueWithoutIt) {
  DeclareQueue classic = QueueOf("lost");
  classic.members = {kOther};
  Do(classic);
  DeclareQueue quorum = QuorumQueueOf("kept");
  quorum.members = {kOther, kNode, kThird};
  Do(quorum);
  DeclareQueue exclusive = QueueOf("of a lost connection");
  exclusive.exclusive = ExclusiveOwner{.node = kOther, .incarnation = {}, .connection = 1};
  Do(exclusive);

  Do(RemoveMember{kOther});
  EXPECT_FALSE(HasQueue("lost"));
  EXPECT_FALSE(HasQueue("of a lost connection"));
  EXPECT_THAT(FindQueue("kept").members, ElementsAre(kNode, kThird));
  EXPECT_EQ(Count<MemberGone>(), 1u);
  Do(RemoveMember{kOther});
  EXPECT_TRUE(changes_.empty());
}

TEST_F(CatalogMemberTest, ASuccessorGetsEmptyDurableQueuesWithTheirBindings) {
  DeclareQueue durable = QueueOf("durable");
  durable.members = {kOther};
  const GroupId old_group = Do(durable).queue->group;
  DeclareQueue transient = QueueOf("transient");
  transient.durable = false;
  transient.members = {kOther};
  Do(transient);
  DeclareExchange exchange = ExchangeOf("x");
  exchange.auto_delete = true;
  Do(exchange);
  Do(AddBinding{BindingOf("x", "durable")});

  const RemoveMember replace{.node = kOther, .successor = MemberOf(NodeId(99), "b").member};
  Do(replace);
  EXPECT_GT(FindQueue("durable").group, old_group);
  EXPECT_THAT(FindQueue("durable").members, ElementsAre(NodeId(99)));
  EXPECT_FALSE(HasQueue("transient"));
  EXPECT_EQ(Count<BindingAdded>(), 1u);
  EXPECT_EQ(Count<ExchangeGone>(), 0u);
  EXPECT_EQ(catalog_.state().members().at(NodeId(99))->name, "b");
  Do(replace);  // Commands are repeated after a change of the leader.
  EXPECT_TRUE(changes_.empty());
}

TEST_F(CatalogMemberTest, AnInvalidSuccessorChangesNothing) {
  EXPECT_THAT(Refused(RemoveMember{.node = kOther, .successor = MemberOf(NodeId(99), "c").member}),
              HasSubstr("with another id"));
  EXPECT_THAT(Refused(RemoveMember{.node = kOther, .successor = MemberOf(kOther, "b").member}),
              HasSubstr("must be a new node"));
  EXPECT_TRUE(catalog_.state().members().contains(kOther));
}

TEST_F(CatalogMemberTest, TheLastMemberCannotBeRemoved) {
  Do(RemoveMember{kOther});
  Do(RemoveMember{kThird});
  EXPECT_THAT(Refused(RemoveMember{kNode}), HasSubstr("last node"));
}

TEST_F(CatalogMemberTest, AQuorumQueueCanMoveToOtherNodes) {
  const GroupId group = Do(QuorumQueueOf("q")).queue->group;
  Do(PlaceQueue{.group = group, .members = {kThird, kOther}});
  EXPECT_THAT(FindQueue("q").members, ElementsAre(kThird, kOther));
  EXPECT_THAT(Refused(PlaceQueue{.group = group, .members = {kThird, kThird}}),
              HasSubstr("at most one on each node"));
  EXPECT_THAT(Refused(PlaceQueue{.group = group, .members = {}}), HasSubstr("at least one member"));
  const GroupId classic = Do(QueueOf("c")).queue->group;
  EXPECT_THAT(Refused(PlaceQueue{.group = classic, .members = {kOther}}),
              HasSubstr("is not a quorum queue"));
}

TEST_F(CatalogMemberTest, AnOperatorCanChangeTheNumberOfMembers) {
  const GroupId group = Do(QuorumQueueOf("q")).queue->group;
  EXPECT_EQ(FindQueue("q").target_group_size, 3u);
  Do(PlaceQueue{.group = group, .members = {kThird, kOther}});
  EXPECT_EQ(FindQueue("q").target_group_size, 3u);
  Do(PlaceQueue{.group = group, .members = {kThird, kOther}, .chosen_group_size = 2});
  EXPECT_EQ(FindQueue("q").target_group_size, 2u);
  Do(RemoveMember{kOther});
  EXPECT_EQ(FindQueue("q").target_group_size, 2u);
  const auto state = DecodeSnapshot(EncodeSnapshot(catalog_.state()));
  ASSERT_TRUE(state.ok()) << state.status();
  EXPECT_EQ(**(*state)->FindQueue(group), FindQueue("q"));
}

TEST_F(CatalogMemberTest, FormerMembersAreRecordedOnceAllNodesDoSo) {
  Do(RemoveMember{kOther});
  Do(SetClusterSettings{{.protocol = replication::kProtocolUpgradingMachines}});
  Refused(Batch{.steps = {RemoveMember{kThird}, RemoveMember{kNode}}});
  EXPECT_TRUE(catalog_.state().former_members().empty());
  Do(RemoveMember{kThird});
  const auto state = DecodeSnapshot(EncodeSnapshot(catalog_.state()));
  ASSERT_TRUE(state.ok()) << state.status();
  ASSERT_EQ((*state)->former_members().size(), 1u);
  EXPECT_EQ(*(*state)->former_members().front(), MemberOf(kThird, "c").member);
}

TEST_F(CatalogMemberTest, SnapshotsContainMembers) {
  const auto state = DecodeSnapshot(EncodeSnapshot(catalog_.state()));
  ASSERT_TRUE(state.ok()) << state.status();
  ASSERT_EQ((*state)->members().size(), 3u);
  EXPECT_EQ(*(*state)->members().at(kThird), *catalog_.state().members().at(kThird));
}

}  // namespace
}  // namespace warren::cluster::testing
