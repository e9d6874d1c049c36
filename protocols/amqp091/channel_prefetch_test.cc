// basic.qos with global=true, from the client's view.
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker::amqp091 {
namespace {

using ::testing::ElementsAre;
using testing::InMemoryBroker;
using ::testing::IsEmpty;
using ::testing::Pair;
using testing::TestClient;

// Queues are named a, b and c; each consumer has the name of its queue.
class ChannelPrefetchTest : public ::testing::Test {
 protected:
  ChannelPrefetchTest() : client_(&broker_) {
    client_.Open();
    client_.OpenChannel(1);
    client_.OpenChannel(2);  // This channel publishes.
    for (const std::string_view queue : {"a", "b", "c"}) {
      client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = queue});
    }
  }
  void SetLimit(uint16_t messages) {
    client_.Call<amqp::BasicQosOk>(1, amqp::BasicQos{.prefetch_count = messages, .global = true});
  }
  void Consume(std::string_view queue, std::string_view tag = "", bool no_ack = false) {
    client_.Send(1, amqp::BasicConsume{.queue = queue,
                                       .consumer_tag = tag.empty() ? queue : tag,
                                       .no_ack = no_ack,
                                       .nowait = true});
  }
  void Publish(std::string_view queue, int messages) {
    for (int i = 0; i < messages; ++i) {
      client_.Publish(2, "", queue, std::string(queue) + std::to_string(++published_[queue]));
    }
  }
  // Returns the bodies of the received messages, with "r" if they are marked as redelivered.
  std::vector<std::string> Receive() {
    std::vector<std::string> bodies;
    while (const auto message = client_.heard() > 0 ? client_.NextMessage() : std::nullopt) {
      bodies.push_back(message->body + (message->redelivered ? "r" : ""));
      last_consumer_ = message->consumer_tag;
      last_tag_ = message->tag;
    }
    return bodies;
  }
  void AckAll() { client_.Send(1, amqp::BasicAck{.delivery_tag = last_tag_, .multiple = true}); }

  InMemoryBroker broker_;
  TestClient client_;
  std::map<std::string_view, int> published_;
  std::string last_consumer_;
  uint64_t last_tag_ = 0;
};

TEST_F(ChannelPrefetchTest, IdleConsumersDoNotUseUpTheLimit) {
  SetLimit(2);
  for (const std::string_view queue : {"a", "b", "c"}) Consume(queue);
  Publish("c", 3);
  EXPECT_THAT(Receive(), ElementsAre("c1", "c2"));
  AckAll();
  EXPECT_THAT(Receive(), ElementsAre("c3"));
  AckAll();
  Publish("a", 1);
  Publish("b", 1);
  EXPECT_THAT(Receive(), ElementsAre("a1", "b1"));
}

// A queue stops after a certain number of bytes, although the consumer has credit left.
TEST_F(ChannelPrefetchTest, LargeMessagesDoNotStopAConsumer) {
  const std::string body(1'000'000, 'x');
  for (const bool consumes_first : {true, false}) {
    SetLimit(50);
    if (consumes_first) Consume("a");
    for (int i = 0; i < 30; ++i) client_.Publish(2, "", "a", body);
    if (!consumes_first) Consume("a");
    EXPECT_EQ(Receive().size(), 30u) << consumes_first;
    AckAll();
    client_.Call<amqp::BasicCancelOk>(1, amqp::BasicCancel{.consumer_tag = "a"});
  }
}

TEST_F(ChannelPrefetchTest, ConsumersOfBusyQueuesTakeTurns) {
  SetLimit(1);
  for (const std::string_view queue : {"a", "b", "c"}) {
    Publish(queue, 10);
    Consume(queue);
  }
  std::map<std::string, int> received;
  for (int i = 0; i < 12; ++i) {
    ASSERT_EQ(Receive().size(), 1u);
    ++received[last_consumer_];
    AckAll();
  }
  EXPECT_THAT(received, ElementsAre(Pair("a", 4), Pair("b", 4), Pair("c", 4)));
}

TEST_F(ChannelPrefetchTest, ConsumersOfOneQueueTakeTurns) {
  SetLimit(1);
  Consume("a", "one");
  Consume("a", "two");
  Publish("a", 10);
  std::map<std::string, int> received;
  std::vector<std::string> bodies;
  for (int i = 0; i < 10; ++i) {
    const std::vector<std::string> next = Receive();
    ASSERT_EQ(next.size(), 1u);
    bodies.push_back(next.front());
    ++received[last_consumer_];
    AckAll();
  }
  EXPECT_THAT(bodies, ElementsAre("a1", "a2", "a3", "a4", "a5", "a6", "a7", "a8", "a9", "a10"));
  EXPECT_THAT(received, ElementsAre(Pair("one", 5), Pair("two", 5)));
}

// Both queues have credit when their messages arrive, but only one message is permitted.
TEST_F(ChannelPrefetchTest, MessagesBeyondTheLimitReturnUncounted) {
  SetLimit(1);
  Consume("a");
  Consume("b");
  Publish("a", 1);
  Publish("b", 2);
  EXPECT_THAT(Receive(), ElementsAre("a1"));
  EXPECT_EQ(broker_.Ready("b"), 2u);
  TestClient other(&broker_);
  other.Open();
  other.OpenChannel(1);
  other.Send(1, amqp::BasicGet{.queue = "b"});
  const auto got = other.NextMessage();
  ASSERT_TRUE(got);
  EXPECT_EQ(got->body, "b1");
  EXPECT_FALSE(got->redelivered);
  AckAll();
  EXPECT_THAT(Receive(), ElementsAre("b2"));
}

TEST_F(ChannelPrefetchTest, LimitAppliesToGrantedCredit) {
  Consume("a");
  SetLimit(1);
  Publish("a", 3);
  EXPECT_THAT(Receive(), ElementsAre("a1"));
  EXPECT_EQ(broker_.Ready("a"), 2u);
  AckAll();
  EXPECT_THAT(Receive(), ElementsAre("a2"));
}

TEST_F(ChannelPrefetchTest, LimitCountsDeliveredMessages) {
  Consume("a");
  Publish("a", 1);
  EXPECT_THAT(Receive(), ElementsAre("a1"));
  SetLimit(2);
  Publish("a", 2);
  EXPECT_THAT(Receive(), ElementsAre("a2"));
}

TEST_F(ChannelPrefetchTest, LowerLimitTakesEffectAfterAcknowledgements) {
  SetLimit(1);
  Publish("a", 6);
  Consume("a");
  EXPECT_THAT(Receive(), ElementsAre("a1"));
  SetLimit(3);
  EXPECT_THAT(Receive(), ElementsAre("a2", "a3"));
  SetLimit(1);
  EXPECT_THAT(Receive(), IsEmpty());
  AckAll();
  EXPECT_THAT(Receive(), ElementsAre("a4"));
  SetLimit(0);
  EXPECT_THAT(Receive(), ElementsAre("a5", "a6"));
}

TEST_F(ChannelPrefetchTest, AutoAckConsumersWaitAtTheLimit) {
  SetLimit(1);
  Consume("a");
  Consume("b", "b", /*no_ack=*/true);
  Publish("b", 2);
  EXPECT_THAT(Receive(), ElementsAre("b1", "b2"));
  Publish("a", 1);
  EXPECT_THAT(Receive(), ElementsAre("a1"));
  const uint64_t tag = last_tag_;
  Publish("b", 2);
  EXPECT_THAT(Receive(), IsEmpty());
  client_.Send(1, amqp::BasicAck{.delivery_tag = tag});
  EXPECT_THAT(Receive(), ElementsAre("b3", "b4"));
}

TEST_F(ChannelPrefetchTest, RecoveredMessagesComeFirst) {
  SetLimit(2);
  Publish("a", 3);
  Consume("a");
  EXPECT_THAT(Receive(), ElementsAre("a1", "a2"));
  client_.Send(1, amqp::BasicRecoverAsync{.requeue = true});
  EXPECT_THAT(Receive(), ElementsAre("a1r", "a2r"));
}

}  // namespace
}  // namespace warren::broker::amqp091
