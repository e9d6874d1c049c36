#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/broker.h"
#include "broker/messages/message.h"
#include "protocols/amqp091/testing/node_client.h"
#include "replication/log/disk/testing/temp_dir.h"
#include "tests/support/status_matchers.h"

namespace warren::broker {
namespace {

using ::testing::HasSubstr;
using ::testing::SizeIs;
using ::warren::testing::IsOk;
using ::warren::testing::StatusIs;

// A broker with a queue "q" that contains "one" and "two".
class OperationsTest : public ::testing::Test {
 protected:
  OperationsTest() {
    BrokerConfig config;
    config.first_users.push_back(
        {.name = "guest", .password = base::Secret("guest"), .tags = {"administrator"}});
    config.alarms.disk_free_absolute = 0;
    config.alarms.memory_relative = 0;
    replication::NodeConfig node;
    node.directory = directory_.File("node");
    node.cluster = "test";
    node.name = "node-1";
    node.shards = 2;
    node.log.segment_bytes = 8 << 20;
    node.log.disk_free_min = 0;
    node.log.reserve_bytes = 1 << 20;
    auto opened = Broker::Open(std::move(config), std::move(node), {});
    EXPECT_THAT(opened.status(), IsOk());
    if (opened.ok()) broker_ = *std::move(opened);
  }
  ~OperationsTest() override { client_.reset(); }

  void SetUp() override {
    ASSERT_NE(broker_, nullptr);
    client_ = std::make_unique<testing::NodeClient>(broker_.get(), testing::NodeClient::Options{});
    ASSERT_TRUE(client_->Open());
    client_->Call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = "q", .durable = true});
    client_->Call<amqp::ConfirmSelectOk>(amqp::ConfirmSelect{});
    for (const char* body : {"one", "two"}) {
      client_->Publish("", "q", body);
      client_->Expect<amqp::BasicAck>();
    }
  }
  QueuePointer Queue() { return *broker_->topology()->FindVhost("/")->FindQueue("q"); }

  log::TempDir directory_;
  std::unique_ptr<Broker> broker_;
  std::unique_ptr<testing::NodeClient> client_;
};

TEST_F(OperationsTest, PurgedQueueCanBeDeletedAsEmpty) {
  const DeleteConditions if_empty{.if_empty = true};
  EXPECT_THAT(broker_->DeleteQueue(Queue(), if_empty),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("not empty")));
  const auto purged = broker_->PurgeQueue(Queue());
  ASSERT_THAT(purged, IsOk());
  EXPECT_EQ(*purged, 2u);
  EXPECT_THAT(broker_->DeleteQueue(Queue(), if_empty), IsOk());
  EXPECT_EQ(broker_->topology()->FindVhost("/")->FindQueue("q"), nullptr);
}

TEST_F(OperationsTest, ChannelsAndConsumersAreListed) {
  client_->Call<amqp::BasicQosOk>(amqp::BasicQos{.prefetch_count = 7});
  client_->Call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = "q", .consumer_tag = "c"});
  client_->Expect<amqp::BasicDeliver>();

  const std::vector<ChannelRow> channels = broker_->ListChannels();
  ASSERT_THAT(channels, SizeIs(1));
  EXPECT_TRUE(channels[0].confirms);
  EXPECT_EQ(channels[0].user, "guest");
  EXPECT_EQ(channels[0].consumers, 1u);
  EXPECT_GT(channels[0].unacknowledged, 0u);
  const std::vector<ConsumerRow> consumers = broker_->ListConsumers();
  ASSERT_THAT(consumers, SizeIs(1));
  EXPECT_EQ(consumers[0].queue, "q");
  EXPECT_EQ(consumers[0].tag, "c");
  EXPECT_EQ(consumers[0].prefetch, 7u);
  EXPECT_TRUE(consumers[0].acknowledges);
  EXPECT_TRUE(consumers[0].active);
}

TEST_F(OperationsTest, QueueTrafficIsCountedUntilDeletion) {
  const auto traffic = [this] {
    QueueTraffic sum;
    for (const QueueTrafficRow& row : broker_->ListQueueTraffic()) sum += row.traffic;
    return sum;
  };
  EXPECT_EQ(traffic().published, 2u);
  client_->Call<amqp::BasicGetOk>(amqp::BasicGet{.queue = "q", .no_ack = true});
  client_->TakeContent();
  EXPECT_EQ(traffic().got_auto, 1u);
  client_->Call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = "q", .consumer_tag = "c"});
  const auto delivery = client_->Expect<amqp::BasicDeliver>();
  client_->TakeContent();
  client_->Send(1, amqp::BasicAck{.delivery_tag = delivery.delivery_tag});
  client_->Call<amqp::BasicQosOk>(amqp::BasicQos{.prefetch_count = 1});
  EXPECT_EQ(traffic().delivered, 1u);
  EXPECT_EQ(traffic().acknowledged, 1u);
  client_->Call<amqp::QueueDeleteOk>(amqp::QueueDelete{.queue = "q"});
  EXPECT_THAT(broker_->ListQueueTraffic(), SizeIs(0));
}

TEST_F(OperationsTest, ConnectionReportsItsTraffic) {
  const std::vector<ConnectionRow> rows = broker_->ListConnections();
  ASSERT_THAT(rows, SizeIs(1));
  EXPECT_EQ(rows[0].state, "running");
  EXPECT_EQ(rows[0].mechanism, "PLAIN");
  EXPECT_GT(rows[0].received_bytes, 100u);
  EXPECT_GT(rows[0].sent_bytes, 100u);
}

TEST_F(OperationsTest, ConnectionsAreClosedWithAReason) {
  EXPECT_EQ(
      broker_->CloseConnections([](const Client& each) { return each.user() == "ann"; }, "not you"),
      0u);
  EXPECT_EQ(broker_->CloseConnections([](const Client&) { return true; }, "maintenance"), 1u);
  EXPECT_THAT(std::string(client_->Expect<amqp::ConnectionClose>().reply_text),
              HasSubstr("maintenance"));
}

TEST_F(OperationsTest, NewAlarmLimitsApplyImmediately) {
  testing::NodeClient publisher(broker_.get(), testing::NodeClient::Options{});
  ASSERT_TRUE(publisher.Open());
  const auto set_limit = [this](std::optional<uint64_t> bytes) {
    broker_->ChangeAlarmLimits([bytes](AlarmConfig* config) { config->memory_absolute = bytes; });
  };
  set_limit(1);
  publisher.Publish("", "q", "three");
  EXPECT_EQ(publisher.Expect<amqp::ConnectionBlocked>().reason, "low on memory");
  set_limit(std::nullopt);
  publisher.Expect<amqp::ConnectionUnblocked>();
}

TEST_F(OperationsTest, GroupOfAQueueIsShown) {
  const auto view = broker_->ViewGroup(Queue()->group);
  ASSERT_TRUE(view.has_value());
  EXPECT_TRUE(view->leads);
  EXPECT_FALSE(broker_->ViewGroup(replication::GroupId(999'999)).has_value());
}

TEST_F(OperationsTest, BrokerCanStopWhileQueuesAreDeleted) {
  for (const char* const queue : {"a", "b", "c", "d"}) {
    client_->Call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = queue, .exclusive = true});
  }
  client_.reset();
  broker_.reset();
}

}  // namespace
}  // namespace warren::broker
