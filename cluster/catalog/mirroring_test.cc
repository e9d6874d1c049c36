#include "cluster/catalog/mirroring.h"

#include <string>
#include <utility>

#include "gmock/gmock.h"

#include "cluster/catalog/testing/catalog_fixture.h"
#include "replication/protocol/versions.h"

namespace warren::cluster::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::SizeIs;

class CatalogMirroringTest : public CatalogFixture {
 protected:
  static constexpr NodeId kB{8};
  static constexpr NodeId kC{9};

  void SetUp() override {
    for (const auto& [node, name] : {std::pair(kNode, "a"), {kB, "b"}, {kC, "c"}})
      Do(PutMember{{.node = node, .name = name, .address = "host:25672", .zone = ""}});
    Do(PolicyOf("ha", "^ha", {{"ha-mode", "all"}}));
  }
  void Upgrade() { Do(SetClusterSettings{{.protocol = replication::kProtocolMirroredQueues}}); }
  static DeclareQueue OnAll(std::string name, bool durable = true) {
    DeclareQueue command = QueueOf(std::move(name));
    command.members = {kNode, kB, kC};
    command.durable = durable;
    return command;
  }
  void ClearPolicy() { Do(DeletePolicy{.kind = PolicyKind::kUser, .vhost = "/", .name = "ha"}); }
  void Restart(NodeId node) {
    Do(DropOwner{.node = node, .incarnation = Incarnation(2), .connection = {}});
  }
};

TEST_F(CatalogMirroringTest, APolicyTakesEffectWithTheUpgrade) {
  const GroupId group = Do(OnAll("ha-old")).queue->group;
  EXPECT_THAT(FindQueue("ha-old").members, SizeIs(1));
  EXPECT_THAT(Refused(PlaceQueue{.group = group, .members = {kNode, kB}}),
              HasSubstr("not mirrored"));
  const queue::QueueConfig before = FindQueue("ha-old").config;
  Upgrade();
  EXPECT_TRUE(FindQueue("ha-old").is_mirrored());
  EXPECT_FALSE(FindQueue("ha-old").is_replicated());
  EXPECT_EQ(FindQueue("ha-old").config, before);
  EXPECT_THAT(Do(OnAll("ha-new")).queue->members, SizeIs(3));
  EXPECT_THAT(Do(OnAll("other")).queue->members, SizeIs(1));
}

TEST_F(CatalogMirroringTest, AnExclusiveQueueIsNeverMirrored) {
  Upgrade();
  DeclareQueue command = OnAll("ha", /*durable=*/false);
  command.exclusive = OwnerOf(1);
  Do(command);
  EXPECT_FALSE(FindQueue("ha").is_movable());
  EXPECT_EQ(FindQueue("ha").durability(), Durability::kInMemory);
}

TEST_F(CatalogMirroringTest, ATransientQueueOutlivesItsNodeUntilThePolicyIsCleared) {
  Upgrade();
  const GroupId group = Do(OnAll("ha", /*durable=*/false)).queue->group;
  EXPECT_EQ(FindQueue("ha").durability(), Durability::kOnDisk);
  Do(PlaceQueue{.group = group, .members = {kB}});
  Restart(kB);
  ASSERT_TRUE(HasQueue("ha"));
  ClearPolicy();
  EXPECT_EQ(FindQueue("ha").target_group_size, 1u);
  Restart(kB);
  EXPECT_FALSE(HasQueue("ha"));
  EXPECT_EQ(Count<GroupToDelete>(), 1u) << "its log is on the disk";
}

TEST_F(CatalogMirroringTest, AQueueInMemoryUsesTheDiskWhenItGetsMembers) {
  const GroupId group = Do(OnAll("ha", /*durable=*/false)).queue->group;
  Upgrade();
  EXPECT_TRUE(FindQueue("ha").is_temporary());
  Do(PlaceQueue{.group = group, .members = {kNode, kB}});
  EXPECT_EQ(FindQueue("ha").durability(), Durability::kOnDisk);
  EXPECT_FALSE(FindQueue("ha").is_durable());
}

TEST_F(CatalogMirroringTest, TheCopyOfATransientQueueOutlivesItsNode) {
  Upgrade();
  DeclareQueue command = OnAll("other", /*durable=*/false);
  command.copy_of = CopyOf{.source = GroupId(100), .origin = 5};
  Do(command);
  Restart(kNode);
  ASSERT_TRUE(HasQueue("other"));
  EXPECT_TRUE(FindQueue("other").is_on_disk());
}

TEST_F(CatalogMirroringTest, AnotherPolicyEndsTheSizeThatAnOperatorChose) {
  Upgrade();
  const GroupId group = Do(OnAll("ha")).queue->group;
  Do(PlaceQueue{.group = group, .members = {kNode}, .chosen_group_size = 1});
  Do(PolicyOf("ha", "^ha", {{"ha-mode", "all"}, {"max-length", 5}}));
  EXPECT_EQ(FindQueue("ha").target_group_size, 1u);
  Do(PolicyOf("ha", "^ha", {{"ha-mode", "exactly"}, {"ha-params", 2}}));
  EXPECT_EQ(FindQueue("ha").target_group_size, 3u);
}

TEST_F(CatalogMirroringTest, TheStrongerOfTwoPoliciesWins) {
  Upgrade();
  Do(OnAll("ha"));
  PutPolicy of_operator = PolicyOf("op", "", {{"ha-mode", "exactly"}, {"ha-params", 4}});
  of_operator.kind = PolicyKind::kOperator;
  Do(of_operator);
  EXPECT_EQ(FindQueue("ha").target_group_size, 7u);
  Do(PolicyOf("ha", "^ha", {{"ha-mode", "exactly"}, {"ha-params", 5}}));
  EXPECT_EQ(FindQueue("ha").target_group_size, 5u);
  Do(PolicyOf("ha", "^ha", {{"ha-mode", "nodes"}, {"ha-params", amqp::Array{"b"}}}));
  EXPECT_EQ(FindQueue("ha").mirroring, Mirroring{.size = 4});
}

TEST_F(CatalogMirroringTest, UnknownNodesCountButAreNotNamed) {
  const amqp::Array names = {"rabbit@c", "rabbit@x", "b", "warren@c"};
  const Mirroring mirroring = *MirroringOf({{"ha-mode", "nodes"}, {"ha-params", names}});
  EXPECT_EQ(mirroring.size, 4u);
  EXPECT_THAT(NamedNodes(mirroring, catalog_.state()), ElementsAre(kC, kB));
}

TEST(MirroringTest, InvalidValuesAreRefusedButMirrorIfTheyAreStored) {
  for (const amqp::Table& definition :
       {amqp::Table{{"ha-mode", "al"}}, amqp::Table{{"ha-mode", "exactly"}},
        amqp::Table{{"ha-mode", "exactly"}, {"ha-params", 0}},
        amqp::Table{{"ha-mode", "nodes"}, {"ha-params", 1}}}) {
    EXPECT_TRUE(CheckMirroring(definition).has_value());
    EXPECT_EQ(MirroringOf(definition), Mirroring{.size = 3});
  }
  EXPECT_TRUE(CheckMirroring(amqp::Table{{"ha-sync-mode", "manual"}}).has_value());
  EXPECT_FALSE(CheckMirroring({{"ha-mode", "all"}, {"ha-sync-mode", "manual"}}).has_value());
}

}  // namespace
}  // namespace warren::cluster::testing
