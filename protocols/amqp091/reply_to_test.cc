#include "broker/publishing/reply_to.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker::amqp091 {
namespace {

using ::testing::HasSubstr;
using testing::InMemoryBroker;
using ::testing::StartsWith;
using testing::TestClient;

TEST(ReplyNameTest, ParsesFormattedNames) {
  const ReplyAddress address{.node = cluster::NodeId(9),
                             .shard = 3,
                             .connection = 1ull << 60,
                             .channel = 7,
                             .token = {1, 2}};
  const std::string name = EncodeReplyName(address);
  EXPECT_TRUE(IsReplyQueue(name));
  EXPECT_EQ(ParseReplyName(name), address);
  EXPECT_FALSE(ParseReplyName(kReplyQueue));
  EXPECT_FALSE(ParseReplyName(name + "AAAA"));
  EXPECT_FALSE(ParseReplyName(name.substr(0, name.size() - 4)));
  EXPECT_FALSE(ParseReplyName(std::string(kReplyQueue) + ".*"));
}

TEST(ReplyNoteTest, DecodesEncodedNotes) {
  const ReplyAddress address{
      .node = cluster::NodeId(9), .shard = 3, .connection = 5, .channel = 7, .token = {1, 2}};
  const base::Bytes note = EncodeReplyNote(address, base::Bytes::Copy("answer")).Flatten();
  const auto read = ParseReplyNote(note);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->first, address);
  EXPECT_EQ(read->second, "answer");
  EXPECT_FALSE(ParseReplyNote(note.Slice(0, 35)));
}

class DirectReplyTest : public ::testing::Test {
 protected:
  DirectReplyTest() : asks_(&broker_), answers_(&broker_) {
    for (TestClient* each : {&asks_, &answers_}) {
      each->Open();
      each->OpenChannel(1);
    }
    answers_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "work"});
  }
  void WantReplies() {
    asks_.Call<amqp::BasicConsumeOk>(
        1, amqp::BasicConsume{.queue = kReplyQueue, .consumer_tag = "r", .no_ack = true});
  }
  // Returns the reply-to address that the receiver of the request sees.
  std::string Ask() {
    amqp::Properties properties;
    properties.reply_to = std::string(kReplyQueue);
    properties.correlation_id = "1";
    asks_.Publish(1, "", "work", "question", properties);
    answers_.Send(1, amqp::BasicGet{.queue = "work", .no_ack = true});
    const auto got = answers_.NextMessage();
    return got && got->properties.reply_to ? *got->properties.reply_to : "";
  }
  std::string Text() { return std::string(asks_.Expect<amqp::ChannelClose>(1).reply_text); }

  InMemoryBroker broker_;
  TestClient asks_;
  TestClient answers_;
};

TEST_F(DirectReplyTest, ReplyArrivesDirectly) {
  WantReplies();
  const std::string to = Ask();
  EXPECT_THAT(to, StartsWith("amq.rabbitmq.reply-to."));
  answers_.Publish(1, "", to, "answer");
  const auto got = asks_.NextMessage();
  ASSERT_TRUE(got);
  EXPECT_EQ(got->body, "answer");
  EXPECT_EQ(got->consumer_tag, "r");
  EXPECT_EQ(got->routing_key, to);
}

TEST_F(DirectReplyTest, RepliesAreConfirmedAndReturnedLikeMessages) {
  WantReplies();
  const std::string to = Ask();
  answers_.Call<amqp::ConfirmSelectOk>(1, amqp::ConfirmSelect{});
  answers_.PublishMandatory(1, to, "answer");
  answers_.Expect<amqp::BasicAck>(1);
  asks_.Disconnect();
  answers_.PublishMandatory(1, to, "late");
  EXPECT_EQ(answers_.NextMessage()->reply_code, 312);
  EXPECT_EQ(answers_.Expect<amqp::BasicAck>(1).delivery_tag, 2u);
}

// CVE-2026-57215: names of reply queues could be guessed.
TEST_F(DirectReplyTest, ForgedNameHasNoEffect) {
  WantReplies();
  auto address = *ParseReplyName(Ask());
  ++address.token[0];
  answers_.Publish(1, "", EncodeReplyName(address), "forged");
  EXPECT_TRUE(asks_.HearsNothing());
}

TEST_F(DirectReplyTest, RepliesMayRequestAReply) {
  WantReplies();
  answers_.Call<amqp::BasicConsumeOk>(1, amqp::BasicConsume{.queue = kReplyQueue, .no_ack = true});
  amqp::Properties properties;
  properties.reply_to = std::string(kReplyQueue);
  answers_.Publish(1, "", Ask(), "and you?", properties);
  const auto got = asks_.NextMessage();
  ASSERT_TRUE(got && got->properties.reply_to);
  asks_.Publish(1, "", *got->properties.reply_to, "fine");
  EXPECT_EQ(answers_.NextMessage()->body, "fine");
}

TEST_F(DirectReplyTest, RequestNeedsAReplyConsumer) {
  amqp::Properties properties;
  properties.reply_to = std::string(kReplyQueue);
  asks_.Publish(1, "", "work", "question", properties);
  EXPECT_EQ(Text(), "PRECONDITION_FAILED - fast reply consumer does not exist");
}

TEST_F(DirectReplyTest, RepliesCannotBeAcknowledged) {
  asks_.Send(1, amqp::BasicConsume{.queue = kReplyQueue});
  EXPECT_EQ(Text(), "PRECONDITION_FAILED - reply consumer cannot acknowledge");
}

TEST_F(DirectReplyTest, OnlyOneReplyConsumerIsAllowed) {
  WantReplies();
  asks_.Send(1, amqp::BasicConsume{.queue = kReplyQueue, .no_ack = true});
  EXPECT_EQ(Text(), "PRECONDITION_FAILED - reply consumer already set");
}

TEST_F(DirectReplyTest, PseudoQueueCannotBeUsedOtherwise) {
  EXPECT_EQ(
      asks_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = kReplyQueue, .passive = true})
          .queue,
      kReplyQueue);
  asks_.Send(1, amqp::BasicGet{.queue = kReplyQueue});
  EXPECT_EQ(asks_.Expect<amqp::ConnectionClose>(0).reply_code, 540);
}

TEST_F(DirectReplyTest, ResponderCanCheckForTheConsumer) {
  WantReplies();
  const std::string to = Ask();
  const amqp::QueueDeclare look{.queue = to, .passive = true};
  EXPECT_EQ(answers_.Call<amqp::QueueDeclareOk>(1, look).consumer_count, 1u);
  asks_.Disconnect();
  EXPECT_EQ(answers_.Call<amqp::ChannelClose>(1, look).reply_code, 404);
}

TEST_F(DirectReplyTest, NewConsumerGetsNoOldReplies) {
  WantReplies();
  const std::string to = Ask();
  asks_.Call<amqp::BasicCancelOk>(1, amqp::BasicCancel{.consumer_tag = "r"});
  WantReplies();
  answers_.PublishMandatory(1, to, "late");
  EXPECT_EQ(answers_.NextMessage()->reply_code, 312);
  EXPECT_TRUE(asks_.HearsNothing());
}

TEST_F(DirectReplyTest, NothingArrivesAfterACancel) {
  WantReplies();
  const std::string to = Ask();
  asks_.Call<amqp::BasicCancelOk>(1, amqp::BasicCancel{.consumer_tag = "r"});
  answers_.Publish(1, "", to, "answer");
  EXPECT_TRUE(asks_.HearsNothing());
}

}  // namespace
}  // namespace warren::broker::amqp091
