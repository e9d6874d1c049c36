#include "federation/queue_link.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "federation/testing/test_cluster.h"

namespace warren::federation {
namespace {

using testing::TestCluster;

class QueueLinkTest : public ::testing::Test {
 protected:
  QueueLinkTest() {
    for (TestCluster* const cluster : {&east_, &west_}) cluster->DeclareQueue("q");
  }
  ~QueueLinkTest() override { east_.incoming.clear(); }  // They refer to `west_`.
  // Gives the link enough time to detect the demand and to react.
  void Pass() {
    for (int i = 0; i < 3; ++i) TestCluster::Pass({&east_, &west_}, absl::Seconds(1));
  }
  static void Publish(TestCluster* to, int count) {
    for (int i = 0; i < count; ++i) to->client->Publish(1, "", "q", "body");
  }
  // Messages that the cluster's consumer has received since the last call.
  static size_t TakeDelivered(TestCluster* at) {
    size_t count = 0;
    while (at->client->NextMessage()) ++count;
    return count;
  }
  static void Consume(TestCluster* at) {
    at->client->Call<amqp::BasicConsumeOk>(
        1, amqp::BasicConsume{.queue = "q", .consumer_tag = "c", .no_ack = true});
  }

  TestCluster east_{"east"};
  TestCluster west_{"west"};
};

TEST_F(QueueLinkTest, MessagesMoveOnlyToIdleConsumers) {
  const auto& link = west_.LinkQueue(&east_, "q", {});
  ASSERT_TRUE(link.run->is_running) << link.run->failure.value_or(absl::OkStatus());
  Publish(&east_, 3);
  Pass();
  EXPECT_EQ(east_.server.Ready("q"), 3u);
  EXPECT_EQ(west_.server.Ready("q"), 0u);
  Consume(&west_);
  Pass();
  EXPECT_EQ(east_.server.Ready("q"), 0u);
  EXPECT_EQ(TakeDelivered(&west_), 3u);
  // Without a consumer, no further messages move.
  west_.client->Call<amqp::BasicCancelOk>(1, amqp::BasicCancel{.consumer_tag = "c"});
  Pass();
  Publish(&east_, 2);
  Pass();
  EXPECT_EQ(east_.server.Ready("q"), 2u);
}

TEST_F(QueueLinkTest, AnAutoDeleteQueueStaysUpstreamWhenTheLinkPauses) {
  for (const bool is_warren : {true, false}) {
    if (!is_warren) links::testing::ImitateRabbitMq(&east_.server);
    const std::string queue = is_warren ? "a" : "b";
    for (TestCluster* const cluster : {&east_, &west_}) {
      cluster->client->Call<amqp::QueueDeclareOk>(
          1, amqp::QueueDeclare{.queue = queue, .durable = true, .auto_delete = true});
    }
    west_.LinkQueue(&east_, queue, {});
    west_.client->Call<amqp::BasicQosOk>(1, amqp::BasicQos{.prefetch_count = 1});
    west_.client->Call<amqp::BasicConsumeOk>(1, amqp::BasicConsume{.queue = queue});
    for (int i = 0; i < 3; ++i) east_.client->Publish(1, "", queue, "body");
    Pass();
    Pass();
    EXPECT_EQ(TakeDelivered(&west_), 1u);
    east_.client->Publish(1, "", queue, "body");
    Pass();
    ASSERT_NE(east_.server.directory.Find("/", queue), nullptr);
    EXPECT_EQ(east_.server.Ready(queue), 1u);
  }
}

class ConstantDemand final : public QueueDemand {
 public:
  void Refresh() override {}
  bool latest() const override { return true; }
};

TEST_F(QueueLinkTest, AsksTheNewReplicasWhenTheQueueHasMoved) {
  const auto& link = west_.LinkQueue(&east_, "q", {});
  Publish(&east_, 1);
  Pass();
  EXPECT_EQ(east_.server.Ready("q"), 1u);
  auto moved = std::make_shared<QueueLinkData>();
  moved->object = moved->upstream.object = "q";
  moved->upstream.consumer_tag = "link";
  moved->queue = west_.server.directory.Find("/", "q");
  moved->observe_demand = [](const cluster::Queue&) { return std::make_unique<ConstantDemand>(); };
  link.run->logic().OnData(moved);
  Pass();
  EXPECT_EQ(east_.server.Ready("q"), 0u);
}

TEST_F(QueueLinkTest, UpstreamConsumersComeFirst) {
  west_.LinkQueue(&east_, "q", {});
  Consume(&west_);
  Consume(&east_);
  Pass();
  Publish(&east_, 3);
  Pass();
  EXPECT_EQ(TakeDelivered(&east_), 3u);
  EXPECT_EQ(TakeDelivered(&west_), 0u);
}

TEST_F(QueueLinkTest, MessagesDoNotGoBackAndForth) {
  west_.LinkQueue(&east_, "q", {});
  east_.LinkQueue(&west_, "q", {});
  Consume(&west_);
  Pass();
  west_.client->Call<amqp::BasicCancelOk>(1, amqp::BasicCancel{.consumer_tag = "c"});
  Pass();
  Publish(&east_, 5);
  for (int i = 0; i < 5; ++i) Pass();
  EXPECT_EQ(east_.server.Ready("q"), 5u);
  EXPECT_EQ(west_.server.Ready("q"), 0u);
  EXPECT_EQ(east_.incoming[0].run->counters().forwarded, 0u);
  EXPECT_EQ(west_.incoming[0].run->counters().forwarded, 0u);
}

TEST_F(QueueLinkTest, DeclaresTheUpstreamQueueAndRecordsThePath) {
  west_.DeclareQueue("n");
  west_.LinkQueue(&east_, "n", {});
  ASSERT_NE(east_.server.directory.Find("/", "n"), nullptr);
  amqp::Properties properties;
  properties.headers = amqp::Table{{"CC", amqp::Array{"other"}}};
  east_.client->Publish(1, "", "n", "body", properties);
  west_.client->Call<amqp::BasicConsumeOk>(1, amqp::BasicConsume{.queue = "n", .no_ack = true});
  Pass();
  const auto message = west_.client->NextMessage();
  ASSERT_TRUE(message);
  EXPECT_EQ(
      message->properties.headers->ToText(),
      "{x-original-cc: [\"other\"], x-original-exchange: \"\", x-original-routing-key: \"n\", "
      "x-received-from: [{uri: \"amqp://source\", queue: \"n\", redelivered: false, "
      "visit-count: 1}]}");
}

TEST_F(QueueLinkTest, NoMessageIsLostWhenTheLocalQueueIsDeleted) {
  Consume(&west_);
  const auto& link = west_.LinkQueue(&east_, "q", {});
  west_.client->Call<amqp::QueueDeleteOk>(1, amqp::QueueDelete{.queue = "q"});
  Publish(&east_, 1);
  Pass();
  EXPECT_TRUE(link.run->failure);
  west_.incoming.clear();
  east_.server.Run();
  EXPECT_EQ(east_.server.Ready("q"), 1u);
}

}  // namespace
}  // namespace warren::federation
