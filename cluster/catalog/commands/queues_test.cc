#include <string>

#include "gmock/gmock.h"

#include "cluster/catalog/testing/catalog_fixture.h"
#include "replication/transport/hello.h"

namespace warren::cluster::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class CatalogQueueTest : public CatalogFixture {
 protected:
  static DeclareQueue Exclusive(std::string name, uint64_t connection) {
    DeclareQueue declare = QueueOf(std::move(name));
    declare.exclusive = OwnerOf(connection);
    return declare;
  }
};

TEST_F(CatalogQueueTest, ASecondDeclarationReturnsTheExistingObject) {
  const Outcome first = Do(QueueOf("q"));
  EXPECT_TRUE(first.made);
  EXPECT_EQ(first.queue->group, GroupId(1024));
  EXPECT_EQ(first.queue->type, QueueType::kClassic);
  EXPECT_EQ(*first.queue->arguments.Find("x-queue-type")->AsString(), "classic");
  EXPECT_EQ(Count<QueuePut>(), 1u);
  const Outcome second = Do(QueueOf("q"));
  EXPECT_FALSE(second.made);
  EXPECT_EQ(second.queue, first.queue);
  EXPECT_TRUE(changes_.empty());
}

TEST_F(CatalogQueueTest, GroupIdsAreNeverReused) {
  const GroupId first = Do(QueueOf("q")).queue->group;
  Do(DeleteQueue{.vhost = "/", .name = "q", .group = {}});
  EXPECT_GT(Do(QueueOf("q")).queue->group, first);
}

TEST_F(CatalogQueueTest, ADifferentDeclarationIsRefusedWithTheTextOfRabbitMq) {
  Do(QueueOf("q", {{"x-max-length", 5}}));
  DeclareQueue other = QueueOf("q", {{"x-max-length", 5}});
  other.durable = false;
  EXPECT_EQ(Refused(other),
            "PRECONDITION_FAILED - inequivalent arg 'durable' for queue 'q' in vhost '/': received "
            "'false' but current is 'true'");
  other = QueueOf("q", {{"x-max-length", 5}});
  other.auto_delete = true;
  EXPECT_EQ(Refused(other),
            "PRECONDITION_FAILED - inequivalent arg 'auto_delete' for queue 'q' in vhost '/': "
            "received 'true' but current is 'false'");
  EXPECT_EQ(Refused(QueueOf("q", {{"x-max-length", 6}})),
            "PRECONDITION_FAILED - inequivalent arg 'x-max-length' for queue 'q' in vhost '/': "
            "received '6' but current is '5'");
  EXPECT_EQ(Refused(QueueOf("q")),
            "PRECONDITION_FAILED - inequivalent arg 'x-max-length' for queue 'q' in vhost '/': "
            "received none but current is the value '5' of type 'signedint'");
  EXPECT_EQ(
      Refused(QueueOf("q", {{"x-max-length", 5}, {"x-dead-letter-exchange", "d"}})),
      "PRECONDITION_FAILED - inequivalent arg 'x-dead-letter-exchange' for queue 'q' in vhost "
      "'/': received the value 'd' of type 'longstr' but current is none");
  EXPECT_EQ(Refused(QuorumQueueOf("q", {{"x-max-length", 5}})),
            "PRECONDITION_FAILED - inequivalent arg 'x-queue-type' for queue 'q' in vhost '/': "
            "received 'quorum' but current is 'classic'");
}

TEST_F(CatalogQueueTest, IntegerArgumentsAreComparedByValue) {
  Do(QueueOf("q", {{"x-max-length", int32_t{5}}}));
  Do(QueueOf("q", {{"x-max-length", int64_t{5}}}));
  Do(QueueOf("q", {{"x-max-length", uint8_t{5}}, {"x-queue-type", "classic"}}));
  EXPECT_THAT(Refused(QueueOf("q", {{"x-max-length", 5.0}})),
              HasSubstr("inequivalent arg 'x-max-length' for queue 'q' in vhost '/'"));
}

TEST_F(CatalogQueueTest, UnknownArgumentsAreStoredButNotCompared) {
  EXPECT_TRUE(Do(QueueOf("q", {{"mine", 1}})).queue->arguments.Find("mine"));
  Do(QueueOf("q", {{"mine", 2}}));
  Do(QueueOf("q"));
}

TEST_F(CatalogQueueTest, OnlyTheOwnerCanUseAnExclusiveQueue) {
  Do(Exclusive("q", 1));
  const std::string text =
      "RESOURCE_LOCKED - cannot obtain exclusive access to locked queue 'q' in vhost '/'. It could "
      "be originally declared on another connection or the exclusive property value does not match "
      "that of the original declaration.";
  EXPECT_EQ(Refused(Exclusive("q", 2)), text);
  EXPECT_EQ(Refused(QueueOf("q")), text);
  Do(Exclusive("q", 1));
  Do(QueueOf("shared"));
  EXPECT_THAT(Refused(Exclusive("shared", 1)), HasSubstr("RESOURCE_LOCKED"));
}

TEST_F(CatalogQueueTest, QuorumQueuesAreDurableAndNotExclusive) {
  DeclareQueue declare = QuorumQueueOf("q");
  declare.durable = false;
  EXPECT_EQ(Refused(declare),
            "PRECONDITION_FAILED - invalid property 'non-durable' for queue 'q' in vhost '/'");
  declare = QuorumQueueOf("q");
  declare.exclusive = OwnerOf(1);
  EXPECT_EQ(Refused(declare),
            "PRECONDITION_FAILED - invalid property 'exclusive-owner' for queue 'q' in vhost '/'");
  declare = QuorumQueueOf("q");
  declare.auto_delete = true;
  EXPECT_EQ(Refused(declare),
            "PRECONDITION_FAILED - invalid property 'auto-delete' for queue 'q' in vhost '/'");
}

TEST_F(CatalogQueueTest, TheTypeIsSetByArgumentVhostOrNode) {
  DeclareQueue declare = QueueOf("by_node");
  declare.default_type = QueueType::kQuorum;
  EXPECT_EQ(Do(declare).queue->type, QueueType::kQuorum);
  PutVhost vhost = VhostOf("/");
  vhost.default_queue_type = "quorum";
  Do(vhost);
  EXPECT_EQ(Do(QueueOf("by_vhost")).queue->type, QueueType::kQuorum);
  Do(QueueOf("by_vhost"));
  EXPECT_EQ(Do(QueueOf("by_argument", {{"x-queue-type", "classic"}})).queue->type,
            QueueType::kClassic);
}

// Even if the default type is "quorum", clients must be able to declare exclusive reply queues.
TEST_F(CatalogQueueTest, ADefaultTypeIsIgnoredForUnsuitableQueues) {
  PutVhost vhost = VhostOf("/");
  vhost.default_queue_type = "quorum";
  Do(vhost);
  DeclareQueue exclusive = QueueOf("exclusive");
  exclusive.exclusive = OwnerOf(1);
  DeclareQueue auto_delete = QueueOf("auto_delete");
  auto_delete.auto_delete = true;
  DeclareQueue transient = QueueOf("transient");
  transient.durable = false;
  for (const DeclareQueue& each : {exclusive, auto_delete, transient}) {
    EXPECT_EQ(Do(each).queue->type, QueueType::kClassic) << each.name;
    // An equivalent declaration.
    EXPECT_EQ(Do(each).queue->type, QueueType::kClassic) << each.name;
  }
}

TEST_F(CatalogQueueTest, StreamsNeedUpgradedNodes) {
  const DeclareQueue stream = QueueOf("s", {{"x-queue-type", "stream"}});
  EXPECT_THAT(Refused(stream), ::testing::HasSubstr("first upgrade all nodes"));
  Do(SetClusterSettings{{.protocol = replication::kProtocolStreams}});
  EXPECT_EQ(Do(stream).queue->type, QueueType::kStream);
}

TEST_F(CatalogQueueTest, PolicyWinsOverArgumentsOfStream) {
  Do(SetClusterSettings{{.protocol = replication::kProtocolStreams}});
  Do(PolicyOf("p", "s", {{"max-length-bytes", 2000}, {"initial-cluster-size", 1}}));
  DeclareQueue stream =
      QueueOf("s", {{"x-queue-type", "stream"}, {"x-max-length-bytes", 1000}, {"x-max-age", "2m"}});
  stream.members = {NodeId(1), NodeId(2), NodeId(3)};
  const auto made = Do(stream).queue;
  EXPECT_EQ(made->config.max_length_bytes, 2000u);
  EXPECT_EQ(made->config.stream->max_age, 120 * queue::kSecond);
  EXPECT_EQ(made->members.size(), 1u);
  EXPECT_EQ(made->target_group_size, 1u);
}

TEST_F(CatalogQueueTest, UnsupportedTypesAreRefused) {
  EXPECT_EQ(Refused(QueueOf("s", {{"x-queue-type", "odd"}})),
            "PRECONDITION_FAILED - invalid arg 'x-queue-type' for queue 's' in vhost '/': "
            "\"unsupported queue type 'odd'\"");
  EXPECT_EQ(Refused(QueueOf("s", {{"x-queue-type", 1}})),
            "PRECONDITION_FAILED - invalid arg 'x-queue-type' for queue 's' in vhost '/': "
            "{unacceptable_type,signedint}");
}

TEST_F(CatalogQueueTest, OnlyQuorumQueuesHaveSeveralMembers) {
  DeclareQueue declare = QueueOf("c");
  declare.members = {NodeId(1), NodeId(2), NodeId(3)};
  EXPECT_THAT(Do(declare).queue->members, ElementsAre(NodeId(1)));
  declare.name = "q";
  declare.default_type = QueueType::kQuorum;
  EXPECT_THAT(Do(declare).queue->members, ElementsAre(NodeId(1), NodeId(2), NodeId(3)));
}

TEST_F(CatalogQueueTest, LimitsOfVhostAndCluster) {
  Do(SetVhostLimits{.vhost = "/", .limits = {.max_connections = {}, .max_queues = 1}});
  Do(QueueOf("a"));
  Do(QueueOf("a"));
  EXPECT_EQ(Refused(QueueOf("b")),
            "PRECONDITION_FAILED - cannot declare queue 'b': queue limit in vhost '/' (1) is "
            "reached");
  Do(SetVhostLimits{.vhost = "/", .limits = {}});
  SetClusterSettings settings;
  settings.settings.queues_max = 1;
  Do(settings);
  EXPECT_EQ(
      Refused(QueueOf("b")),
      "PRECONDITION_FAILED - cannot declare queue 'b': queue limit in cluster (1) is reached");
}

TEST_F(CatalogQueueTest, NamesAndTablesHaveLimits) {
  EXPECT_THAT(Refused(QueueOf(std::string(256, 'q'))), HasSubstr("255"));
  EXPECT_THAT(Refused(QueueOf("")), HasSubstr("no name"));
  amqp::Table many;
  for (int i = 0; i < 1025; ++i) many.Set("a" + std::to_string(i), i);
  EXPECT_THAT(Refused(QueueOf("q", many)), HasSubstr("1024"));
  EXPECT_THAT(Refused(QueueOf("q", {{"a", std::string(300'000, 'x')}})), HasSubstr("bytes"));
  DeclareQueue lost = QueueOf("q");
  lost.vhost = "none";
  EXPECT_EQ(Refused(lost), "NOT_FOUND - no vhost 'none'");
}

TEST_F(CatalogQueueTest, DeletedQueuesKeepATombstoneUntilItIsRemoved) {
  const GroupId group = Do(QueueOf("q")).queue->group;
  Do(AddBinding{BindingOf("amq.direct", "q", "k")});
  EXPECT_EQ(Do(DeleteQueue{.vhost = "/", .name = "q", .group = group}).queue->group, group);
  EXPECT_EQ(Count<QueueGone>(), 1u);
  EXPECT_EQ(Count<BindingRemoved>(), 1u);
  EXPECT_EQ(Count<GroupToDelete>(), 1u);
  EXPECT_EQ(Bindings(), 0u);
  EXPECT_TRUE(catalog_.state().groups_to_delete().contains(group));
  Do(ForgetGroups{{group, GroupId(99)}});
  EXPECT_TRUE(catalog_.state().groups_to_delete().empty());
}

TEST_F(CatalogQueueTest, DeletingAnEarlierQueueWithTheSameNameDoesNothing) {
  const GroupId group = Do(QueueOf("q")).queue->group;
  Do(DeleteQueue{.vhost = "/", .name = "q", .group = group});
  Do(QueueOf("q"));
  EXPECT_EQ(Do(DeleteQueue{.vhost = "/", .name = "q", .group = group}).queue, nullptr);
  EXPECT_TRUE(HasQueue("q"));
  EXPECT_EQ(Do(DeleteQueue{.vhost = "/", .name = "none", .group = {}}).queue, nullptr);
}

TEST_F(CatalogQueueTest, ExclusiveQueuesAreDeletedWithTheirConnection) {
  Do(Exclusive("a", 1));
  Do(Exclusive("b", 2));
  Do(QueueOf("c"));
  Do(DropOwner{.node = kNode, .incarnation = Incarnation(1), .connection = 1});
  EXPECT_FALSE(HasQueue("a"));
  EXPECT_TRUE(HasQueue("b"));
  EXPECT_TRUE(HasQueue("c"));
  EXPECT_EQ(Count<GroupToDelete>(), 1u);
}

TEST_F(CatalogQueueTest, ExclusiveQueuesOfEarlierIncarnationsAreDeleted) {
  Do(Exclusive("exclusive", 1));
  DeclareQueue transient = QueueOf("transient");
  transient.durable = false;
  Do(transient);
  DeclareQueue elsewhere = transient;
  elsewhere.name = "elsewhere";
  elsewhere.members = {NodeId(8)};
  Do(elsewhere);
  DeclareQueue later = transient;
  later.name = "later";
  later.home_incarnation = Incarnation(2);
  Do(later);
  Do(QueueOf("durable"));

  Do(DropOwner{.node = kNode, .incarnation = Incarnation(2), .connection = {}});
  EXPECT_FALSE(HasQueue("exclusive"));
  EXPECT_FALSE(HasQueue("transient"));
  EXPECT_TRUE(HasQueue("elsewhere"));
  EXPECT_TRUE(HasQueue("later"));
  EXPECT_TRUE(HasQueue("durable"));
  EXPECT_EQ(Count<GroupToDelete>(), 0u);  // Their data ended with the process.
}

}  // namespace
}  // namespace warren::cluster::testing
