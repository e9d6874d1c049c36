#include "protocols/amqp091/connection.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker::amqp091 {
namespace {

using ::testing::HasSubstr;
using testing::InMemoryBroker;
using testing::TestClient;

class ConnectionTest : public ::testing::Test {
 protected:
  void Open(TestClient& client) {
    ASSERT_TRUE(client.Open());
    ASSERT_TRUE(client.OpenChannel(1));
  }
  static uint16_t CloseCode(TestClient& client) {
    return client.Expect<amqp::ConnectionClose>(0).reply_code;
  }

  InMemoryBroker broker_;
};

// ---- Channels -----------------------------------------------------------------------------------

TEST_F(ConnectionTest, ChannelsOpenAndClose) {
  TestClient client(&broker_);
  Open(client);
  EXPECT_EQ(broker_.registry.channels(), 1u);
  client.Call<amqp::ChannelCloseOk>(1, amqp::ChannelClose{.reply_code = 200});
  EXPECT_EQ(broker_.registry.channels(), 0u);
  EXPECT_TRUE(client.OpenChannel(1));
}

TEST_F(ConnectionTest, ChannelCannotBeOpenedTwice) {
  TestClient client(&broker_);
  Open(client);
  client.Send(1, amqp::ChannelOpen{});
  EXPECT_EQ(CloseCode(client), 504);
}

TEST_F(ConnectionTest, MethodOnAClosedChannelIsAnError) {
  TestClient client(&broker_);
  Open(client);
  client.Send(2, amqp::QueueDeclare{.queue = "q"});
  EXPECT_EQ(CloseCode(client), 504);
}

TEST_F(ConnectionTest, FramesAfterAChannelErrorAreIgnored) {
  TestClient client(&broker_);
  Open(client);
  const auto close =
      client.Call<amqp::ChannelClose>(1, amqp::QueueDeclare{.queue = "none", .passive = true});
  EXPECT_EQ(close.reply_code, 404);
  EXPECT_EQ(close.class_id, 50);
  EXPECT_EQ(close.method_id, 10);
  client.Send(1, amqp::QueueDeclare{.queue = "q"});
  client.Publish(1, "", "q", "x");
  client.Send(1, amqp::ChannelOpen{});
  EXPECT_TRUE(client.HearsNothing());
  client.Send(1, amqp::ChannelCloseOk{});
  EXPECT_TRUE(client.OpenChannel(1));
}

TEST_F(ConnectionTest, BothSidesMayCloseAChannelAtOnce) {
  TestClient client(&broker_);
  Open(client);
  client.Call<amqp::ChannelClose>(1, amqp::QueueDeclare{.queue = "none", .passive = true});
  client.Call<amqp::ChannelCloseOk>(1, amqp::ChannelClose{.reply_code = 200});
  EXPECT_TRUE(client.OpenChannel(1));
}

TEST_F(ConnectionTest, ErrorsAreReportedForTheLog) {
  TestClient client(&broker_);
  Open(client);
  client.Call<amqp::ChannelClose>(1, amqp::QueueDeclare{.queue = "none", .passive = true});
  EXPECT_EQ(broker_.registry.events().back(),
            "error on channel 1: NOT_FOUND - no queue 'none' in vhost '/'");
  client.Send(9, amqp::BasicQos{});  // The channel is not open.
  EXPECT_EQ(broker_.registry.events().back(), "error: CHANNEL_ERROR - expected 'channel.open'");
}

TEST_F(ConnectionTest, ChannelLimitsAreEnforced) {
  {
    TestClient client(&broker_, {.channel_max = 2});
    Open(client);
    EXPECT_TRUE(client.OpenChannel(500));
    client.Send(2, amqp::ChannelOpen{});
    EXPECT_EQ(CloseCode(client), 530);
  }
  broker_.registry.channels_max = 1;
  TestClient client(&broker_);
  Open(client);
  client.Send(2, amqp::ChannelOpen{});
  EXPECT_EQ(CloseCode(client), 530);
}

// ---- Waiting ------------------------------------------------------------------------------------

TEST_F(ConnectionTest, WaitingChannelDoesNotBlockOthers) {
  auto connection = broker_.Connect<amqp091::Connection>({}, [] {});
  TestClient setup(&broker_);  // Generates the bytes that a client would send.
  Open(setup);
  ASSERT_TRUE(setup.OpenChannel(2));
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, 1, amqp::QueueDeclare{.queue = "a"});
  amqp::AppendMethodFrame(&bytes, 1, amqp::QueueDeclare{.queue = "b"});
  amqp::AppendMethodFrame(&bytes, 2, amqp::BasicQos{.prefetch_count = 1});
  const auto taken = setup.connection().OnBytes(base::Bytes::Copy(bytes));
  EXPECT_EQ(taken.consumed, bytes.size());
  EXPECT_EQ(broker_.directory.asked(), 1u);
  setup.connection().Flush();
  EXPECT_EQ(setup.Names(), "basic.qos-ok queue.declare-ok queue.declare-ok");
  broker_.Disconnect(std::move(connection), "");
}

TEST_F(ConnectionTest, MessagesBehindAWaitingMethodCountAsRefusedIfTheConnectionEnds) {
  broker_.losses.Open("/");
  {
    TestClient client(&broker_);
    Open(client);
    std::string bytes;
    amqp::AppendMethodFrame(&bytes, 1, amqp::QueueDeclare{.queue = "a"});
    for (int i = 0; i < 2; ++i) amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{});
    ASSERT_EQ(client.connection().OnBytes(base::Bytes::Copy(bytes)).consumed, bytes.size());
  }
  EXPECT_EQ(broker_.losses.AccountOf("/").counts[LossReason::kRefused], 2u);
}

TEST_F(ConnectionTest, BufferOfAWaitingChannelIsLimited) {
  TestClient client(&broker_);
  Open(client);
  std::string bytes;
  for (int i = 0; i < 1000; ++i) {
    amqp::AppendMethodFrame(&bytes, 1, amqp::QueueDeclare{.queue = "q" + std::to_string(i)});
  }
  const auto taken = client.connection().OnBytes(base::Bytes::Copy(bytes));
  EXPECT_LT(taken.consumed, bytes.size() / 4);
  EXPECT_FALSE(client.connection().WantsToRead());
  broker_.Run();
  EXPECT_TRUE(client.connection().WantsToRead());
}

TEST_F(ConnectionTest, ClientThatDoesNotReadIsNotRead) {
  broker_.config.output_bytes_max = 10'000;
  TestClient client(&broker_);
  Open(client);
  std::string bytes;
  for (int i = 0; i < 10'000; ++i) amqp::AppendMethodFrame(&bytes, 1, amqp::BasicQos{});
  size_t consumed = 0;
  for (int i = 0; i < 100 && client.connection().WantsToRead(); ++i) {
    consumed += client.connection()
                    .OnBytes(base::Bytes::Copy(std::string_view(bytes).substr(consumed)))
                    .consumed;
    broker_.Run();
  }
  EXPECT_FALSE(client.connection().WantsToRead());
  EXPECT_LT(client.connection().output_bytes(), 11'000u);
  client.Names();  // The client reads its output.
  EXPECT_TRUE(client.connection().WantsToRead());
}

// ---- Time ---------------------------------------------------------------------------------------

TEST_F(ConnectionTest, HeartbeatsAreSentWhenIdle) {
  TestClient client(&broker_, {.heartbeat = 10});
  Open(client);
  broker_.Pass(absl::Seconds(5));
  client.Names();
  broker_.Pass(absl::Seconds(5));
  EXPECT_EQ(client.Names(), "heartbeat");
}

TEST_F(ConnectionTest, SilentClientIsDisconnectedAfterTwoHeartbeats) {
  TestClient client(&broker_, {.heartbeat = 10});
  Open(client);
  for (int i = 0; i < 3; ++i) broker_.Pass(absl::Seconds(5));
  client.Names();
  EXPECT_FALSE(client.IsCut());
  std::string beat;
  amqp::AppendHeartbeatFrame(&beat);
  client.SendBytes(beat);
  for (int i = 0; i < 4; ++i) broker_.Pass(absl::Seconds(5));
  client.Names();
  EXPECT_FALSE(client.IsCut());
  for (int i = 0; i < 2; ++i) broker_.Pass(absl::Seconds(5));
  client.Names();
  EXPECT_TRUE(client.IsCut());
  client.Disconnect();
  EXPECT_EQ(broker_.registry.events().back(), "closed: no heartbeat from the client");
}

TEST_F(ConnectionTest, NoDeadlineWithoutHeartbeats) {
  TestClient client(&broker_);
  Open(client);
  EXPECT_FALSE(client.connection().NextDeadline());
}

// LavinMQ #1999.
TEST_F(ConnectionTest, HeartbeatOnAnotherChannelIsAnError) {
  TestClient client(&broker_);
  Open(client);
  client.SendBytes(std::string("\x08\0\1\0\0\0\0\xce", 8));
  EXPECT_EQ(CloseCode(client), 505);
}

// ---- The broker closes ------------------------------------------------------------------------

TEST_F(ConnectionTest, CloseWaitsForItsReply) {
  TestClient client(&broker_);
  Open(client);
  client.connection().Close(amqp::Refuse(amqp::ReplyCode::kConnectionForced, "broker shuts down"));
  EXPECT_EQ(CloseCode(client), 320);
  EXPECT_FALSE(client.IsCut());
  client.Send(1, amqp::QueueDeclare{.queue = "q"});
  EXPECT_TRUE(client.HearsNothing());
  client.Send(0, amqp::ConnectionCloseOk{});
  EXPECT_TRUE(client.IsCut());
}

TEST_F(ConnectionTest, CloseHasATimeout) {
  TestClient client(&broker_);
  Open(client);
  client.connection().Close(amqp::Refuse(amqp::ReplyCode::kConnectionForced, "enough"));
  broker_.Pass(broker_.config.close_timeout);
  client.Names();
  EXPECT_TRUE(client.IsCut());
}

TEST_F(ConnectionTest, DeletingAUserOrVhostClosesItsConnections) {
  TestClient client(&broker_);
  Open(client);
  broker_.Apply(cluster::DeleteUser{.name = "guest"});
  broker_.Run();
  EXPECT_EQ(CloseCode(client), 320);
}

// ---- Alarms -------------------------------------------------------------------------------------

TEST_F(ConnectionTest, AlarmBlocksPublishingConnections) {
  TestClient client(&broker_);
  Open(client);
  client.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "q"});
  client.connection().SetBlocked("low on memory");
  client.Call<amqp::BasicQosOk>(1, amqp::BasicQos{});
  client.Publish(1, "", "q", "x");
  EXPECT_EQ(client.Expect<amqp::ConnectionBlocked>(0).reason, "low on memory");
  EXPECT_FALSE(client.connection().WantsToRead());
  EXPECT_EQ(broker_.Ready("q"), 0u);
  client.connection().SetBlocked("");
  client.Expect<amqp::ConnectionUnblocked>(0);
  EXPECT_EQ(client.Names(), "");
  EXPECT_EQ(broker_.Ready("q"), 1u);
}

TEST_F(ConnectionTest, AlarmDoesNotAffectOtherConnections) {
  TestClient client(&broker_);
  Open(client);
  client.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "q"});
  client.Publish(1, "", "q", "x");
  client.connection().SetBlocked("low on memory");
  EXPECT_TRUE(client.HearsNothing());
  client.Call<amqp::BasicQosOk>(1, amqp::BasicQos{});
  client.Publish(1, "", "q", "x");
  client.Expect<amqp::ConnectionBlocked>(0);
}

TEST_F(ConnectionTest, LargeArgumentsCountAsPublishingDuringAnAlarm) {
  TestClient client(&broker_);
  Open(client);
  client.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "q"});
  client.connection().SetBlocked("low on memory");
  const std::string small = amqp::EncodeTable({{"x-mine", std::string(1000, 'x')}});
  const std::string large = amqp::EncodeTable({{"x-mine", std::string(5000, 'x')}});
  client.Call<amqp::BasicConsumeOk>(
      1, amqp::BasicConsume{.queue = "q", .arguments = amqp::TableView(small)});
  EXPECT_TRUE(client.connection().WantsToRead());
  client.Send(1, amqp::BasicConsume{.queue = "q", .arguments = amqp::TableView(large)});
  client.Expect<amqp::ConnectionBlocked>(0);
  EXPECT_FALSE(client.connection().WantsToRead());
}

TEST_F(ConnectionTest, EarlierAlarmAppliesAfterTheLogin) {
  TestClient client(&broker_);
  client.connection().SetBlocked("low on disk");
  Open(client);
  client.Publish(1, "", "q", "x");
  client.Expect<amqp::ConnectionBlocked>(0);
}

TEST_F(ConnectionTest, ClientsWithoutBlockedNotificationsAreBlockedToo) {
  TestClient client(&broker_, {.capabilities = {}});
  Open(client);
  client.connection().SetBlocked("low on memory");
  client.Publish(1, "", "q", "x");
  EXPECT_TRUE(client.HearsNothing());
  EXPECT_FALSE(client.connection().WantsToRead());
}

// ---- Closing ----------------------------------------------------------------------------------

TEST_F(ConnectionTest, ClosingReturnsAllMessages) {
  TestClient client(&broker_);
  Open(client);
  client.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "q"});
  for (int i = 0; i < 5; ++i) client.Publish(1, "", "q", "x");
  client.Call<amqp::BasicConsumeOk>(1, amqp::BasicConsume{.queue = "q"});
  EXPECT_EQ(broker_.Ready("q"), 0u);
  client.Disconnect();
  EXPECT_EQ(broker_.Ready("q"), 5u);
  EXPECT_EQ(broker_.registry.channels(), 0u);
}

TEST_F(ConnectionTest, ClosingDeletesExclusiveQueues) {
  TestClient client(&broker_);
  Open(client);
  client.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "mine", .exclusive = true});
  EXPECT_NE(broker_.directory.Find("/", "mine"), nullptr);
  client.Disconnect();
  EXPECT_EQ(broker_.directory.Find("/", "mine"), nullptr);
}

TEST_F(ConnectionTest, EarlierMethodsAreExecutedBeforeClosing) {
  TestClient client(&broker_);
  Open(client);
  std::string bytes;
  // The channel waits for the answer.
  amqp::AppendMethodFrame(&bytes, 1, amqp::QueueDeclare{.queue = "q"});
  amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.routing_key = "q"});
  amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 0, {"\0\0", 2});
  amqp::AppendMethodFrame(&bytes, 0, amqp::ConnectionClose{.reply_code = 200});
  client.SendBytes(bytes);
  EXPECT_EQ(client.Names(), "queue.declare-ok connection.close-ok");
  EXPECT_EQ(broker_.Ready("q"), 1u);
}

TEST_F(ConnectionTest, ClosingDoesNotWaitForever) {
  TestClient client(&broker_);
  Open(client);
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, 1, amqp::QueueDeclare{.queue = "q"});
  const size_t before = bytes.size();
  amqp::AppendMethodFrame(&bytes, 0, amqp::ConnectionClose{.reply_code = 200});
  Connection& connection = client.connection();
  EXPECT_EQ(connection.OnBytes(base::Bytes::Copy(bytes)).consumed, before);
  EXPECT_FALSE(connection.WantsToRead());
  ASSERT_TRUE(connection.NextDeadline());
  connection.OnDeadline(*connection.NextDeadline());  // The client has not answered.
  EXPECT_TRUE(connection.WantsToRead());
  client.SendBytes(std::string_view(bytes).substr(before));
  EXPECT_EQ(client.Names(), "connection.close-ok");
}

TEST_F(ConnectionTest, ExclusiveQueuesAreDeletedBeforeCloseOk) {
  TestClient client(&broker_);
  Open(client);
  client.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "mine", .exclusive = true});
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, 0, amqp::ConnectionClose{.reply_code = 200});
  client.connection().OnBytes(base::Bytes::Copy(bytes));
  EXPECT_FALSE(client.connection().IsOver());
  EXPECT_EQ(client.Names(), "connection.close-ok");
  EXPECT_EQ(broker_.directory.Find("/", "mine"), nullptr);
}

TEST_F(ConnectionTest, ExclusiveQueuesAreDeletedBeforeAnErrorIsSent) {
  TestClient client(&broker_);
  Open(client);
  client.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "mine", .exclusive = true});
  client.Send(1, amqp::BasicPublish{.routing_key = "q", .immediate = true});
  EXPECT_EQ(CloseCode(client), 540);
  EXPECT_EQ(broker_.directory.Find("/", "mine"), nullptr);
}

TEST_F(ConnectionTest, AutoDeleteQueueIsDeletedBeforeCancelOk) {
  TestClient client(&broker_);
  Open(client);
  const auto consume = [&client] {
    client.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "short", .auto_delete = true});
    client.Call<amqp::BasicConsumeOk>(1, amqp::BasicConsume{.queue = "short", .consumer_tag = "c"});
  };
  consume();
  client.Call<amqp::BasicCancelOk>(1, amqp::BasicCancel{.consumer_tag = "c"});
  EXPECT_EQ(broker_.directory.Find("/", "short"), nullptr);
  consume();
  client.Call<amqp::ChannelCloseOk>(1, amqp::ChannelClose{.reply_code = 200});
  EXPECT_EQ(broker_.directory.Find("/", "short"), nullptr);
  ASSERT_TRUE(client.OpenChannel(1));
  consume();
  client.Call<amqp::ChannelClose>(1, amqp::QueueDeclare{.queue = "none", .passive = true});
  EXPECT_EQ(broker_.directory.Find("/", "short"), nullptr);
  client.Send(1, amqp::ChannelCloseOk{});
  ASSERT_TRUE(client.OpenChannel(1));
  consume();
  client.Call<amqp::ConnectionCloseOk>(0, amqp::ConnectionClose{.reply_code = 200});
  EXPECT_EQ(broker_.directory.Find("/", "short"), nullptr);
}

TEST_F(ConnectionTest, LateAnswerIsHarmless) {
  TestClient client(&broker_);
  Open(client);
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, 1, amqp::QueueDeclare{.queue = "q", .exclusive = true});
  client.connection().OnBytes(base::Bytes::Copy(bytes));
  client.Disconnect();
  EXPECT_EQ(broker_.directory.Find("/", "q"), nullptr);
}

}  // namespace
}  // namespace warren::broker::amqp091
