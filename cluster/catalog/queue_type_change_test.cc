#include "cluster/catalog/queue_type_change.h"

#include <string>

#include "gmock/gmock.h"

#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/standby/copied_definitions.h"
#include "cluster/catalog/testing/catalog_fixture.h"
#include "replication/protocol/versions.h"

namespace warren::cluster::testing {
namespace {

using ::testing::HasSubstr;

class QueueTypeChangeTest : public CatalogFixture {
 protected:
  QueueTypeChangeTest() {
    Do(SetClusterSettings{{.protocol = replication::kProtocolMirroredQueues}});
  }
  static ChangeQueueType To(QueueType type) { return {"/", "q", type}; }
};

TEST_F(QueueTypeChangeTest, QueueKeepsItsGroupBindingsAndPrioritiesAndGetsNoDeliveryLimit) {
  Do(QueueOf("q", {{"x-max-priority", 5}, {"x-max-length", 9}}));
  Do(AddBinding{BindingOf("amq.fanout", "q")});
  const GroupId group = FindQueue("q").group;
  Do(To(QueueType::kQuorum));
  const Queue& queue = FindQueue("q");
  EXPECT_EQ(queue.type, QueueType::kQuorum);
  EXPECT_EQ(queue.group, group);
  EXPECT_EQ(queue.target_group_size, 3u);
  EXPECT_EQ(queue.config.max_priority, queue::Priority{5});
  EXPECT_EQ(queue.config.max_length, 9u);
  EXPECT_FALSE(queue.config.delivery_limit);
  EXPECT_EQ(Bindings(), 1u);
  Do(To(QueueType::kQuorum));
  EXPECT_TRUE(changes_.empty());
}

TEST_F(QueueTypeChangeTest, BothTypesCanBeDeclaredButOtherArgumentsAreCompared) {
  Do(QueueOf("q", {{"x-max-priority", 5}, {"x-max-length", 9}}));
  for (const QueueType type : {QueueType::kQuorum, QueueType::kClassic}) {
    Do(To(type));
    Do(QueueOf("q", {{"x-max-priority", 5}, {"x-max-length", 9}}));
    Do(QuorumQueueOf("q", {{"x-max-length", 9}, {"x-quorum-initial-group-size", 3}}));
    EXPECT_THAT(Refused(QueueOf("q", {{"x-max-length", 9}})), HasSubstr("x-max-priority"));
    EXPECT_THAT(Refused(QuorumQueueOf("q")), HasSubstr("x-max-length"));
    EXPECT_THAT(Refused(QueueOf(
                    "q", {{"x-queue-type", "stream"}, {"x-max-priority", 5}, {"x-max-length", 9}})),
                HasSubstr("x-queue-type"));
  }
}

TEST_F(QueueTypeChangeTest, ArgumentsOfTheFirstTypeReturnWithIt) {
  Do(QuorumQueueOf("q", {{"x-delivery-limit", 3}}));
  Do(To(QueueType::kClassic));
  EXPECT_FALSE(FindQueue("q").config.delivery_limit);
  EXPECT_FALSE(FindQueue("q").config.max_priority);
  Do(To(QueueType::kQuorum));
  EXPECT_EQ(FindQueue("q").config.delivery_limit, 3u);
}

TEST_F(QueueTypeChangeTest, DeclarationOfTheRecordCreatesAnEqualQueue) {
  Do(QueueOf("q", {{"x-max-priority", 5}}));
  Do(To(QueueType::kQuorum));
  DeclareQueue again = DeclarationOf(FindQueue("q"));
  again.name = "again";
  again.members = {kNode};
  Do(again);
  EXPECT_EQ(FindQueue("again").config, FindQueue("q").config);
  Do(QueueOf("again", {{"x-max-priority", 5}}));
}

// It would evade the check of the permissions for the exchange.
TEST_F(QueueTypeChangeTest, ForgedFirstDeclarationAddsNoCommonArgument) {
  const amqp::Table forged = {{"x-queue-type", "quorum"}, {"x-dead-letter-exchange", "secret"}};
  Do(QueueOf("q", {{std::string(kArgFirstDeclaration), forged}}));
  Do(To(QueueType::kQuorum));
  EXPECT_FALSE(FindQueue("q").dead_letter.enabled);
}

TEST_F(QueueTypeChangeTest, RefusesWhatAQuorumQueueCannotBe) {
  EXPECT_THAT(Refused(To(QueueType::kQuorum)), HasSubstr("no queue"));
  DeclareQueue declare = QueueOf("q");
  declare.auto_delete = true;
  Do(declare);
  EXPECT_THAT(Refused(To(QueueType::kQuorum)), HasSubstr("auto-delete"));
  EXPECT_THAT(Refused(To(QueueType::kStream)), HasSubstr("only classic and quorum"));
}

TEST(QueueTypeChangeCodecTest, CommandSurvivesEncoding) {
  const Command command = ChangeQueueType{"/", "q", QueueType::kClassic, GroupId(2000)};
  const auto decoded = DecodeCommand(EncodeCommand(command));
  ASSERT_TRUE(decoded.ok());
  EXPECT_TRUE(*decoded == command);
}

}  // namespace
}  // namespace warren::cluster::testing
