// Positions of messages: consumers that forward messages, and queues that recognise them.
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/messages/message_position.h"
#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"
#include "queue/machine/producer_table.h"

namespace warren::broker::amqp091 {
namespace {

using testing::HeardMessage;
using testing::InMemoryBroker;
using testing::TestClient;

class PositionsTest : public ::testing::Test {
 protected:
  PositionsTest() : client_(&broker_) {
    client_.Open();
    client_.OpenChannel(1);
    for (const char* name : {"from", "to"}) Declare(name, /*durable=*/true);
  }
  void Declare(std::string_view queue, bool durable) {
    client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = queue, .durable = durable});
  }
  // Consumes with positions from now on.
  void Consume(std::string_view queue) {
    const std::string arguments = amqp::EncodeTable({{std::string(kPositionHeader), true}});
    client_.Call<amqp::BasicConsumeOk>(
        1, amqp::BasicConsume{.queue = queue, .arguments = amqp::TableView(arguments)});
  }
  HeardMessage Next() { return client_.NextMessage().value_or(HeardMessage()); }

  InMemoryBroker broker_;
  TestClient client_;
};

TEST_F(PositionsTest, AMessageThatIsForwardedTwiceIsStoredOnce) {
  Consume("from");
  client_.Publish(1, "", "from", "one");
  client_.Publish(1, "", "from", "two");
  const HeardMessage one = Next();
  const HeardMessage two = Next();
  for (int i = 0; i < 2; ++i) client_.Publish(1, "", "to", one.body, one.properties);
  EXPECT_EQ(broker_.Ready("to"), 1);
  client_.Publish(1, "", "to", two.body, two.properties);
  EXPECT_EQ(broker_.Ready("to"), 2);
}

TEST_F(PositionsTest, AMessageKeepsItsPositionWhenItIsDeliveredAgain) {
  Consume("from");
  client_.Publish(1, "", "from", "one");
  const HeardMessage first = Next();
  client_.Send(1, amqp::BasicReject{.delivery_tag = first.tag, .requeue = true});
  const HeardMessage again = Next();
  EXPECT_TRUE(again.redelivered);
  client_.Publish(1, "", "to", first.body, first.properties);
  client_.Publish(1, "", "to", again.body, again.properties);
  EXPECT_EQ(broker_.Ready("to"), 1);
}

// A consumer may publish a message again on purpose, with all its headers.
TEST_F(PositionsTest, PositionsAreNotStored) {
  Consume("from");
  amqp::Properties properties;
  properties.content_type = "text/plain";
  properties.message_id = "7";
  client_.Publish(1, "", "from", "one", properties);
  const HeardMessage delivered = Next();
  ASSERT_TRUE(delivered.properties.headers);
  EXPECT_EQ(delivered.properties.headers->size(), 2);
  client_.Publish(1, "", "to", delivered.body, delivered.properties);
  client_.Send(1, amqp::BasicGet{.queue = "to"});
  EXPECT_EQ(Next().properties, properties);
}

TEST_F(PositionsTest, OtherHeadersOfAForwardedMessageAreStored) {
  Consume("from");
  amqp::Properties properties;
  properties.headers = amqp::Table{{"a", 1}, {"b", "text"}};
  client_.Publish(1, "", "from", "one", properties);
  const HeardMessage delivered = Next();
  client_.Publish(1, "", "to", delivered.body, delivered.properties);
  client_.Send(1, amqp::BasicGet{.queue = "to"});
  EXPECT_EQ(Next().properties, properties);
}

// Its positions begin again when its node restarts.
TEST_F(PositionsTest, AQueueInMemoryHasNoPositions) {
  Declare("transient", /*durable=*/false);
  Consume("transient");
  client_.Publish(1, "", "transient", "one");
  EXPECT_FALSE(Next().properties.headers);
}

TEST_F(PositionsTest, HeadersThatAreNoPositionsAreOrdinaryHeaders) {
  amqp::Properties properties;
  properties.headers =
      amqp::Table{{std::string(kPositionHeader), "first"}, {std::string(kPositionQueueHeader), 5}};
  client_.Publish(1, "", "to", "one", properties);
  client_.Publish(1, "", "to", "one", properties);
  EXPECT_EQ(broker_.Ready("to"), 2);
  client_.Send(1, amqp::BasicGet{.queue = "to"});
  EXPECT_EQ(Next().properties, properties);
}

TEST_F(PositionsTest, AnotherUserCannotClaimOrFenceAPosition) {
  broker_.AddUser("other", "other");
  TestClient other(&broker_, {.user = "other", .password = "other"});
  other.Open();
  other.OpenChannel(1);
  Consume("from");
  client_.Publish(1, "", "from", "real");
  const HeardMessage real = Next();
  amqp::Properties forged = real.properties;
  other.Publish(1, "", "to", "claims", forged);
  forged.headers->Set(kPositionHeader, int64_t{65'537});  // The next epoch of the same producer.
  other.Publish(1, "", "to", "fences", forged);
  client_.Publish(1, "", "to", real.body, real.properties);
  EXPECT_EQ(broker_.Ready("to"), 3);
}

TEST_F(PositionsTest, CommonProducerHeadersAreOrdinaryHeaders) {
  amqp::Properties properties;
  properties.headers = amqp::Table{{"x-producer-id", "billing"}};
  client_.Publish(1, "", "to", "one", properties);
  properties.headers->Set("x-producer-sequence", 1);
  properties.headers->Set("x-producer-queue", "q");
  properties.headers->Set("x-producer-position", 1);
  for (int i = 0; i < 2; ++i) client_.Publish(1, "", "from", "one", properties);
  EXPECT_EQ(broker_.Ready("to"), 1);
  EXPECT_EQ(broker_.Ready("from"), 2);
  client_.Send(1, amqp::BasicGet{.queue = "from"});
  EXPECT_EQ(Next().properties, properties);
  EXPECT_EQ(WithoutProducer(properties.Encode()), properties.Encode());
}

TEST_F(PositionsTest, AnApplicationCanAskForExactlyOncePublishing) {
  amqp::Properties properties;
  properties.headers =
      amqp::Table{{"x-warren-producer-id", std::string(kProducerNameBytesMax, 'p')},
                  {"x-warren-producer-sequence", 1}};
  for (int i = 0; i < 2; ++i) client_.Publish(1, "", "to", "one", properties);
  EXPECT_EQ(broker_.Ready("to"), 1);
  client_.Send(1, amqp::BasicGet{.queue = "to"});
  EXPECT_FALSE(Next().properties.headers);
  properties.headers->Set("x-warren-producer-id", std::string(kProducerNameBytesMax + 1, 'p'));
  client_.Publish(1, "", "to", "one", properties);
  EXPECT_EQ(client_.Expect<amqp::ChannelClose>(1).reply_code, 406);
}

class StampOfPositionTest : public ::testing::Test {
 protected:
  queue::ProducerVerdict Judge(int64_t position) {
    const std::string fields = amqp::EncodeTable(
        {{std::string(kPositionQueueHeader), "queue"}, {std::string(kPositionHeader), position}});
    stamp_ = *StampOfPosition(amqp::TableView(fields), ProducerOwner(1));
    return table_.Judge(stamp_, queue::Time(1), {});
  }

  queue::ProducerStamp stamp_;
  queue::ProducerTable table_;
};

TEST_F(StampOfPositionTest, TheLatestPositionsAreRecognised) {
  constexpr int64_t kLast = 200'000;
  constexpr int64_t kRecognised = 61'440;  // 15 of 16 windows.
  for (int64_t position = 1; position <= kLast; ++position) {
    ASSERT_EQ(Judge(position), queue::ProducerVerdict()) << position;
    table_.Store(stamp_, {});
  }
  for (int64_t position = kLast - kRecognised; position <= kLast; ++position) {
    ASSERT_TRUE(Judge(position).duplicate) << position;
  }
  EXPECT_NE(Judge(1).refusal, queue::Refusal::kNone);
}

}  // namespace
}  // namespace warren::broker::amqp091
