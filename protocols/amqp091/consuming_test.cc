#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker::amqp091 {
namespace {

using ::testing::ElementsAre;
using testing::InMemoryBroker;
using ::testing::StartsWith;
using testing::TestClient;

class ConsumingTest : public ::testing::Test {
 protected:
  ConsumingTest() : client_(&broker_) {
    client_.Open();
    client_.OpenChannel(1);
    client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "q"});
  }
  void Publish(int messages, std::string_view queue = "q") {
    for (int i = 1; i <= messages; ++i) client_.Publish(1, "", queue, std::to_string(i));
  }
  std::string Consume(amqp::BasicConsume consume) {
    return std::string(client_.Call<amqp::BasicConsumeOk>(1, consume).consumer_tag);
  }
  // Returns the bodies of the received messages, with "r" if they are marked as redelivered.
  std::vector<std::string> Bodies() {
    std::vector<std::string> bodies;
    while (client_.heard() > 0) {
      const auto message = client_.NextMessage();
      if (!message) break;
      bodies.push_back(message->body + (message->redelivered ? "r" : ""));
      last_tag_ = message->tag;
    }
    return bodies;
  }
  void Ack(uint64_t tag, bool multiple = false) {
    client_.Send(1, amqp::BasicAck{.delivery_tag = tag, .multiple = multiple});
  }
  std::string Text() { return std::string(client_.Expect<amqp::ChannelClose>(1).reply_text); }

  InMemoryBroker broker_;
  TestClient client_;
  uint64_t last_tag_ = 0;
};

TEST_F(ConsumingTest, MessagesFollowConsumeOk) {
  Publish(2);
  EXPECT_EQ(Consume({.queue = "q", .consumer_tag = "me"}), "me");
  const auto first = client_.NextMessage();
  ASSERT_TRUE(first);
  EXPECT_EQ(first->consumer_tag, "me");
  EXPECT_EQ(first->tag, 1u);
  EXPECT_EQ(first->body, "1");
  EXPECT_EQ(client_.NextMessage()->tag, 2u);
}

TEST_F(ConsumingTest, ConsumerCountsAreReported) {
  Consume({.queue = "q", .consumer_tag = "a"});
  Consume({.queue = "q", .consumer_tag = "b"});
  client_.Call<amqp::BasicCancelOk>(1, amqp::BasicCancel{.consumer_tag = "a"});
  client_.OpenChannel(2);
  client_.Call<amqp::ChannelCloseOk>(2, amqp::ChannelClose{});
  client_.Disconnect();
  EXPECT_THAT(broker_.registry.parts(),
              ElementsAre("channel 1 opened", "consumer 1/a started", "consumer 1/b started",
                          "consumer 1/a gone", "channel 2 opened", "channel 2 closed",
                          "consumer 1/b gone", "channel 1 closed"));
}

TEST_F(ConsumingTest, ConsumerTagIsGeneratedIfEmpty) {
  EXPECT_THAT(Consume({.queue = "q"}), StartsWith("amq.ctag-"));
}

TEST_F(ConsumingTest, EmptyQueueNameMeansTheLastDeclaredQueue) {
  Publish(1);
  Consume({});
  EXPECT_THAT(Bodies(), ElementsAre("1"));
}

TEST_F(ConsumingTest, ConsumerTagsAreUnique) {
  Consume({.queue = "q", .consumer_tag = "t"});
  client_.Send(1, amqp::BasicConsume{.queue = "q", .consumer_tag = "t"});
  EXPECT_EQ(client_.Expect<amqp::ConnectionClose>(0).reply_code, 530);
}

TEST_F(ConsumingTest, PrefetchAppliesToLaterConsumers) {
  Publish(5);
  client_.Call<amqp::BasicQosOk>(1, amqp::BasicQos{.prefetch_count = 2});
  Consume({.queue = "q"});
  EXPECT_THAT(Bodies(), ElementsAre("1", "2"));
  Ack(1);
  EXPECT_THAT(Bodies(), ElementsAre("3"));
  Ack(0, true);
  EXPECT_THAT(Bodies(), ElementsAre("4", "5"));
}

TEST_F(ConsumingTest, GlobalPrefetchAppliesToAllConsumers) {
  Publish(6);
  client_.Call<amqp::BasicQosOk>(1, amqp::BasicQos{.prefetch_count = 3, .global = true});
  Consume({.queue = "q", .consumer_tag = "a"});
  client_.Send(1, amqp::BasicConsume{.queue = "q", .consumer_tag = "b", .nowait = true});
  EXPECT_EQ(Bodies().size(), 3u);
  EXPECT_EQ(broker_.Ready("q"), 3u);
  Ack(2, true);
  EXPECT_EQ(Bodies().size(), 2u);
  client_.Call<amqp::BasicQosOk>(1, amqp::BasicQos{.prefetch_count = 0, .global = true});
  EXPECT_EQ(Bodies().size(), 1u);
}

TEST_F(ConsumingTest, GlobalPrefetchCountsEarlierDeliveries) {
  Publish(4);
  client_.Call<amqp::BasicQosOk>(1, amqp::BasicQos{.prefetch_count = 3});
  client_.Call<amqp::BasicQosOk>(1, amqp::BasicQos{.prefetch_count = 1, .global = true});
  Consume({.queue = "q"});
  EXPECT_THAT(Bodies(), ElementsAre("1"));
  Ack(1);
  EXPECT_THAT(Bodies(), ElementsAre("2"));
  client_.Disconnect();
  EXPECT_EQ(broker_.Ready("q"), 3u);
}

TEST_F(ConsumingTest, PrefetchPerConsumerEndsTheGlobalOne) {
  Publish(4);
  client_.Call<amqp::BasicQosOk>(1, amqp::BasicQos{.prefetch_count = 1, .global = true});
  client_.Call<amqp::BasicQosOk>(1, amqp::BasicQos{.prefetch_count = 3});
  Consume({.queue = "q"});
  EXPECT_THAT(Bodies(), ElementsAre("1", "2", "3"));
}

TEST_F(ConsumingTest, DeniedGlobalPrefetchAppliesPerConsumer) {
  broker_.config.permits_global_qos = false;
  Publish(4);
  client_.Call<amqp::BasicQosOk>(1, amqp::BasicQos{.prefetch_count = 1, .global = true});
  Consume({.queue = "q", .consumer_tag = "a"});
  EXPECT_THAT(Bodies(), ElementsAre("1"));
  Consume({.queue = "q", .consumer_tag = "b"});
  EXPECT_THAT(Bodies(), ElementsAre("2"));
}

TEST_F(ConsumingTest, PrefetchSizeIsNotSupported) {
  client_.Send(1, amqp::BasicQos{.prefetch_size = 1});
  EXPECT_EQ(client_.Expect<amqp::ConnectionClose>(0).reply_code, 540);
}

TEST_F(ConsumingTest, BacklogIsNotSentWholeWithoutAPrefetch) {
  const std::string body(10'000, 'x');
  for (int i = 0; i < 1000; ++i) client_.Publish(1, "", "q", body);
  broker_.config.output_bytes_high = 100'000;
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, 1, amqp::BasicConsume{.queue = "q"});
  client_.connection().OnBytes(base::Bytes::Copy(bytes));
  broker_.Run();  // The client does not read.
  EXPECT_LT(client_.connection().output_bytes(), 2'000'000u);
  EXPECT_GT(broker_.Ready("q"), 800u);
  client_.Expect<amqp::BasicConsumeOk>(1);
  EXPECT_EQ(Bodies().size(), 1000u);
}

// Twenty consumers used a gigabyte of memory, because each got credit for 128 messages of any size.
TEST_F(ConsumingTest, SlowClientsGetFewLargeMessages) {
  constexpr size_t kConsumers = 20;
  const std::string body(1'000'000, 'x');
  for (int i = 0; i < 100; ++i) client_.Publish(1, "", "q", body);
  for (const bool no_ack : {true, false}) {
    TestClient client(&broker_);
    client.Open();
    client.OpenChannel(1);
    std::string bytes;
    for (size_t i = 0; i < kConsumers; ++i) {
      amqp::AppendMethodFrame(&bytes, 1,
                              amqp::BasicConsume{.queue = "q", .no_ack = no_ack, .nowait = true});
    }
    client.connection().OnBytes(base::Bytes::Copy(bytes));
    broker_.Run();  // The output is not written.
    EXPECT_LT(client.connection().output_bytes(), 5'000'000u) << no_ack;
    EXPECT_GT(client.connection().output_bytes(), 1'000'000u) << no_ack;
  }
  EXPECT_GT(broker_.Ready("q"), 90u);
  Consume({.queue = "q"});
  EXPECT_GT(Bodies().size(), 90u) << "a client that reads gets all messages";
}

TEST_F(ConsumingTest, LargeMessagesAfterSmallOnesAreLimited) {
  Publish(2000);
  Consume({.queue = "q", .no_ack = true});
  EXPECT_EQ(Bodies().size(), 2000u);  // The window has grown.
  const std::string body(1'000'000, 'x');
  TestClient publisher(&broker_);
  publisher.Open();
  publisher.OpenChannel(1);
  for (int i = 0; i < 50; ++i) publisher.Publish(1, "", "q", body);
  EXPECT_LT(client_.connection().output_bytes(), 5'000'000u);
  int received = 0;
  while (client_.NextMessage()) ++received;
  EXPECT_EQ(received, 50);
}

TEST_F(ConsumingTest, AutoAckSettlesMessages) {
  Publish(3);
  Consume({.queue = "q", .no_ack = true});
  EXPECT_EQ(Bodies().size(), 3u);
  Ack(1);
  EXPECT_EQ(Text(), "PRECONDITION_FAILED - unknown delivery tag 1");
  EXPECT_EQ(broker_.Ready("q"), 0u);
}

TEST_F(ConsumingTest, AcknowledgementTimesAreSampled) {
  Consume({.queue = "q"});
  Publish(3);
  broker_.Pass(absl::Milliseconds(5));
  Ack(2);
  EXPECT_EQ(broker_.latencies().acknowledge.count(), 0u);  // The first message is timed.
  Ack(3, /*multiple=*/true);
  EXPECT_EQ(broker_.latencies().acknowledge.count(), 1u);
  EXPECT_EQ(broker_.latencies().acknowledge.Max(), 5'000'000u);  // Nanoseconds.
  Publish(1);
  EXPECT_EQ(Bodies().size(), 4u);
  client_.Call<amqp::BasicRecoverOk>(1, amqp::BasicRecover{.requeue = true});
  EXPECT_EQ(broker_.latencies().acknowledge.count(), 1u);
}

TEST_F(ConsumingTest, HigherPrioritiesAreServedFirst) {
  const std::string arguments = amqp::EncodeTable({{"x-priority", 5}});
  Consume({.queue = "q", .consumer_tag = "low"});
  Consume({.queue = "q", .consumer_tag = "high", .arguments = amqp::TableView(arguments)});
  Publish(1);
  EXPECT_EQ(client_.NextMessage()->consumer_tag, "high");
}

TEST_F(ConsumingTest, ExclusiveConsumerIsTheOnlyOne) {
  Consume({.queue = "q", .exclusive = true});
  client_.OpenChannel(2);
  client_.Send(2, amqp::BasicConsume{.queue = "q"});
  const auto close = client_.Expect<amqp::ChannelClose>(2);
  EXPECT_EQ(close.reply_text, "ACCESS_REFUSED - queue 'q' in vhost '/' in exclusive use");
}

TEST_F(ConsumingTest, QuorumQueuesIgnoreExclusive) {
  const std::string arguments =
      amqp::EncodeTable({{"x-queue-type", "quorum"}, {"x-single-active-consumer", true}});
  client_.Call<amqp::QueueDeclareOk>(
      1,
      amqp::QueueDeclare{.queue = "qq", .durable = true, .arguments = amqp::TableView(arguments)});
  EXPECT_EQ(Consume({.queue = "qq", .consumer_tag = "a", .exclusive = true}), "a");
  EXPECT_EQ(Consume({.queue = "qq", .consumer_tag = "b", .exclusive = true}), "b");
}

TEST_F(ConsumingTest, CancelKeepsUnacknowledgedMessages) {
  Publish(2);
  client_.Call<amqp::BasicQosOk>(1, amqp::BasicQos{.prefetch_count = 1});
  const std::string tag = Consume({.queue = "q"});
  EXPECT_THAT(Bodies(), ElementsAre("1"));
  client_.Call<amqp::BasicCancelOk>(1, amqp::BasicCancel{.consumer_tag = tag});
  Ack(1);
  EXPECT_TRUE(client_.HearsNothing());
  EXPECT_EQ(broker_.Ready("q"), 1u);
  client_.Call<amqp::BasicCancelOk>(1, amqp::BasicCancel{.consumer_tag = "unknown"});
}

TEST_F(ConsumingTest, CancelDuringQueueDeletionIsAnswered) {
  Consume({.queue = "q", .consumer_tag = "t"});
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, 1, amqp::BasicCancel{.consumer_tag = "t"});
  client_.connection().OnBytes(base::Bytes::Copy(bytes));
  broker_.Apply(cluster::DeleteQueue{.vhost = "/", .name = "q", .group = {}});
  broker_.Run();
  EXPECT_EQ(client_.Names(), "basic.cancel-ok");
  client_.Call<amqp::BasicQosOk>(1, amqp::BasicQos{});
}

TEST_F(ConsumingTest, ConsumerIsNotifiedOfADeletedQueue) {
  Consume({.queue = "q", .consumer_tag = "t"});
  client_.Call<amqp::QueueDeleteOk>(1, amqp::QueueDelete{.queue = "q"});
  EXPECT_EQ(client_.Expect<amqp::BasicCancel>(1).consumer_tag, "t");
}

TEST_F(ConsumingTest, QueueWithoutALeaderClosesTheConnection) {
  constexpr std::string_view kText =
      "INTERNAL_ERROR - queue 'q' in vhost '/' does not answer: it has no leader";
  broker_.handles.LoseLeaders();
  client_.Send(1, amqp::BasicGet{.queue = "q"});
  EXPECT_EQ(client_.Expect<amqp::ConnectionClose>(0).reply_text, kText);
  TestClient other(&broker_);
  other.Open();
  other.OpenChannel(1);
  other.Send(1, amqp::BasicConsume{.queue = "q"});
  EXPECT_EQ(other.Expect<amqp::ConnectionClose>(0).reply_text, kText);
}

TEST_F(ConsumingTest, ConsumerWithoutTheCapabilityIsNotNotified) {
  TestClient other(&broker_, {.capabilities = {}});
  other.Open();
  other.OpenChannel(1);
  other.Call<amqp::BasicConsumeOk>(1, amqp::BasicConsume{.queue = "q"});
  client_.Call<amqp::QueueDeleteOk>(1, amqp::QueueDelete{.queue = "q"});
  EXPECT_EQ(other.Names(), "");
}

// CVE-2026-57218: a consumer continued to receive messages after its permission was removed.
TEST_F(ConsumingTest, LosingReadPermissionCancelsConsumers) {
  Consume({.queue = "q", .consumer_tag = "t"});
  broker_.backend.Forbid(Right::kRead, "q");
  broker_.ChangeTopology();
  EXPECT_EQ(client_.Expect<amqp::BasicCancel>(1).consumer_tag, "t");
  Publish(1);
  EXPECT_TRUE(client_.HearsNothing());
  EXPECT_EQ(broker_.Ready("q"), 1u);
}

TEST_F(ConsumingTest, ConsumerTimeoutCancels) {
  const std::string quorum = amqp::EncodeTable({{"x-queue-type", "quorum"}});
  client_.Call<amqp::QueueDeclareOk>(
      1, amqp::QueueDeclare{.queue = "qq", .durable = true, .arguments = amqp::TableView(quorum)});
  const std::string arguments = amqp::EncodeTable({{"x-consumer-timeout", 60'000}});
  Consume({.queue = "qq", .consumer_tag = "slow", .arguments = amqp::TableView(arguments)});
  Publish(1, "qq");
  EXPECT_THAT(Bodies(), ElementsAre("1"));
  broker_.Pass(absl::Minutes(2));
  EXPECT_EQ(client_.Expect<amqp::BasicCancel>(1).consumer_tag, "slow");
  EXPECT_EQ(broker_.Ready("qq"), 1u);
}

TEST_F(ConsumingTest, UnacknowledgedGetClosesTheChannel) {
  const std::string arguments =
      amqp::EncodeTable({{"x-queue-type", "quorum"}, {"x-consumer-timeout", 60'000}});
  client_.Call<amqp::QueueDeclareOk>(
      1,
      amqp::QueueDeclare{.queue = "qq", .durable = true, .arguments = amqp::TableView(arguments)});
  Publish(2, "qq");
  client_.Send(1, amqp::BasicGet{.queue = "qq"});
  Ack(client_.NextMessage()->tag);
  broker_.Pass(absl::Seconds(50));
  client_.Send(1, amqp::BasicGet{.queue = "qq"});
  EXPECT_EQ(client_.NextMessage()->body, "2");
  broker_.Pass(absl::Seconds(50));
  client_.Call<amqp::BasicQosOk>(1, amqp::BasicQos{.prefetch_count = 1});  // The channel is open.
  broker_.Pass(absl::Seconds(20));
  EXPECT_EQ(Text(), "PRECONDITION_FAILED - delivery acknowledgement on channel 1 timed out");
  EXPECT_EQ(broker_.Ready("qq"), 1u);
}

TEST_F(ConsumingTest, AcknowledgedGetDoesNotTimeOutInATransaction) {
  const std::string arguments =
      amqp::EncodeTable({{"x-queue-type", "quorum"}, {"x-consumer-timeout", 60'000}});
  client_.Call<amqp::QueueDeclareOk>(
      1,
      amqp::QueueDeclare{.queue = "qq", .durable = true, .arguments = amqp::TableView(arguments)});
  Publish(1, "qq");
  client_.Call<amqp::TxSelectOk>(1, amqp::TxSelect{});
  client_.Send(1, amqp::BasicGet{.queue = "qq"});
  Ack(client_.NextMessage()->tag);
  broker_.Pass(absl::Seconds(70));
  client_.Call<amqp::TxCommitOk>(1, amqp::TxCommit{});
}

TEST_F(ConsumingTest, QuorumQueuesCountDeliveries) {
  const std::string quorum = amqp::EncodeTable({{"x-queue-type", "quorum"}});
  client_.Call<amqp::QueueDeclareOk>(
      1, amqp::QueueDeclare{.queue = "qq", .durable = true, .arguments = amqp::TableView(quorum)});
  Consume({.queue = "qq"});
  Publish(1, "qq");
  EXPECT_FALSE(client_.NextMessage()->properties.headers);
  client_.Send(1, amqp::BasicReject{.delivery_tag = 1, .requeue = true});
  const auto again = client_.NextMessage();
  ASSERT_TRUE(again && again->properties.headers);
  EXPECT_TRUE(again->redelivered);
  EXPECT_EQ(again->properties.headers->Find("x-delivery-count")->AsInteger(), 1);
  EXPECT_EQ(again->properties.headers->Find("x-acquired-count")->AsInteger(), 1);
}

TEST_F(ConsumingTest, NackCountsAsAFailedDeliveryIfConfigured) {
  const std::string quorum = amqp::EncodeTable({{"x-queue-type", "quorum"}});
  client_.Call<amqp::QueueDeclareOk>(
      1, amqp::QueueDeclare{.queue = "qq", .durable = true, .arguments = amqp::TableView(quorum)});
  Consume({.queue = "qq"});
  Publish(1, "qq");
  const auto failures_after_nack = [this] {
    const auto message = client_.NextMessage();
    client_.Send(1, amqp::BasicNack{.delivery_tag = message->tag, .requeue = true});
    const auto again = client_.NextMessage();
    client_.Send(1, amqp::BasicNack{.delivery_tag = again->tag, .requeue = true});
    const amqp::Value* const count = again->properties.headers->Find("x-delivery-count");
    return count == nullptr ? 0 : *count->AsInteger();
  };
  broker_.config.delivery_limit_counts_nacks = false;
  EXPECT_EQ(failures_after_nack(), 0);
  broker_.config.delivery_limit_counts_nacks = true;
  EXPECT_EQ(failures_after_nack(), 1);
}

// ---- Get ----------------------------------------------------------------------------------------

TEST_F(ConsumingTest, GetReturnsOneMessageOrNone) {
  client_.Call<amqp::BasicGetEmpty>(1, amqp::BasicGet{.queue = "q"});
  Publish(3);
  client_.Send(1, amqp::BasicGet{.queue = "q"});
  const auto got = client_.NextMessage();
  ASSERT_TRUE(got);
  EXPECT_EQ(got->body, "1");
  EXPECT_EQ(got->messages_left, 2u);
  client_.Send(1, amqp::BasicNack{.delivery_tag = got->tag, .requeue = true});
  client_.Send(1, amqp::BasicGet{.queue = "q"});
  EXPECT_TRUE(client_.NextMessage()->redelivered);
}

TEST_F(ConsumingTest, RequeuedMessageIsAvailableImmediately) {
  Publish(1);
  client_.Send(1, amqp::BasicGet{.queue = "q"});
  ASSERT_TRUE(client_.NextMessage());
  client_.OpenChannel(2);
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, 1, amqp::BasicNack{.delivery_tag = 1, .requeue = true});
  amqp::AppendMethodFrame(&bytes, 2, amqp::BasicGet{.queue = "q"});
  client_.SendBytes(bytes);
  EXPECT_TRUE(client_.NextMessage());
}

TEST_F(ConsumingTest, UnknownQueueIsAnError) {
  client_.Send(1, amqp::BasicGet{.queue = "none"});
  EXPECT_EQ(Text(), "NOT_FOUND - no queue 'none' in vhost '/'");
}

// ---- Settling -----------------------------------------------------------------------------------

TEST_F(ConsumingTest, RequeuedMessagesAreRedelivered) {
  Publish(3);
  client_.Call<amqp::BasicQosOk>(1, amqp::BasicQos{.prefetch_count = 3});
  Consume({.queue = "q"});
  EXPECT_THAT(Bodies(), ElementsAre("1", "2", "3"));
  client_.Send(1, amqp::BasicNack{.delivery_tag = 2, .multiple = true, .requeue = true});
  EXPECT_THAT(Bodies(), ElementsAre("1r", "2r"));
  client_.Send(1, amqp::BasicReject{.delivery_tag = 3, .requeue = false});
  EXPECT_TRUE(client_.HearsNothing());
}

TEST_F(ConsumingTest, RecoverRequeuesEverything) {
  Publish(2);
  Consume({.queue = "q"});
  EXPECT_THAT(Bodies(), ElementsAre("1", "2"));
  client_.Call<amqp::BasicRecoverOk>(1, amqp::BasicRecover{.requeue = true});
  EXPECT_THAT(Bodies(), ElementsAre("1r", "2r"));
  client_.Send(1, amqp::BasicRecoverAsync{.requeue = true});
  EXPECT_THAT(Bodies(), ElementsAre("1r", "2r"));
  client_.Send(1, amqp::BasicRecover{.requeue = false});
  EXPECT_EQ(client_.Expect<amqp::ConnectionClose>(0).reply_code, 540);
}

TEST_F(ConsumingTest, UnknownDeliveryTagClosesTheChannel) {
  Ack(0, true);
  EXPECT_TRUE(client_.HearsNothing());
  Ack(7);
  EXPECT_EQ(Text(), "PRECONDITION_FAILED - unknown delivery tag 7");
}

TEST_F(ConsumingTest, DeliveryTagCanBeSettledOnce) {
  Publish(2);
  Consume({.queue = "q"});
  Bodies();
  Ack(1);
  Ack(1);
  EXPECT_EQ(Text(), "PRECONDITION_FAILED - unknown delivery tag 1");
}

}  // namespace
}  // namespace warren::broker::amqp091
