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

class TransactionsTest : public ::testing::Test {
 protected:
  TransactionsTest() : client_(&broker_) {
    client_.Open();
    client_.OpenChannel(1);
    client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "q"});
  }
  void Select() { client_.Call<amqp::TxSelectOk>(1, amqp::TxSelect{}); }
  void Commit() { client_.Call<amqp::TxCommitOk>(1, amqp::TxCommit{}); }
  std::string Text() { return std::string(client_.Expect<amqp::ChannelClose>(1).reply_text); }

  InMemoryBroker broker_;
  TestClient client_;
};

TEST_F(TransactionsTest, MessagesAppearAfterTheCommit) {
  Select();
  for (int i = 0; i < 3; ++i) client_.Publish(1, "", "q", "x");
  EXPECT_EQ(broker_.Ready("q"), 0u);
  Commit();
  EXPECT_EQ(broker_.Ready("q"), 3u);
  Commit();
  EXPECT_EQ(broker_.Ready("q"), 3u);
}

TEST_F(TransactionsTest, FailedAcknowledgementFailsTheCommit) {
  client_.Publish(1, "", "q", "x");
  client_.Call<amqp::BasicConsumeOk>(1, amqp::BasicConsume{.queue = "q"});
  ASSERT_TRUE(client_.NextMessage());
  Select();
  client_.Send(1, amqp::BasicAck{.delivery_tag = 1});
  broker_.handles.LoseSettlements();
  client_.Send(1, amqp::TxCommit{});
  EXPECT_EQ(Text(),
            "PRECONDITION_FAILED - partial tx completion: a queue did not carry out an "
            "acknowledgement");
}

TEST_F(TransactionsTest, RollbackDiscardsMessages) {
  Select();
  client_.Publish(1, "", "q", "x");
  client_.Call<amqp::TxRollbackOk>(1, amqp::TxRollback{});
  Commit();
  EXPECT_EQ(broker_.Ready("q"), 0u);
}

TEST_F(TransactionsTest, EarlierPublishesAreNotIncluded) {
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.routing_key = "q"});
  amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 0, {"\0\0", 2});
  amqp::AppendMethodFrame(&bytes, 1, amqp::TxSelect{});
  amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.routing_key = "q"});
  amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 0, {"\0\0", 2});
  amqp::AppendMethodFrame(&bytes, 1, amqp::TxCommit{});
  client_.SendBytes(bytes);
  EXPECT_EQ(client_.Names(), "tx.select-ok tx.commit-ok");
  EXPECT_EQ(broker_.Ready("q"), 2u);
}

TEST_F(TransactionsTest, SettlementsTakeEffectWithTheCommit) {
  for (int i = 0; i < 3; ++i) client_.Publish(1, "", "q", "x");
  Select();
  client_.Call<amqp::BasicConsumeOk>(1, amqp::BasicConsume{.queue = "q"});
  for (int i = 0; i < 3; ++i) client_.NextMessage();
  client_.Send(1, amqp::BasicAck{.delivery_tag = 2, .multiple = true});
  client_.Call<amqp::TxRollbackOk>(1, amqp::TxRollback{});
  client_.Send(1, amqp::BasicAck{.delivery_tag = 1});
  Commit();
  client_.Disconnect();
  EXPECT_EQ(broker_.Ready("q"), 2u);
}

TEST_F(TransactionsTest, UncommittedSettlementsHaveNoEffect) {
  client_.Publish(1, "", "q", "x");
  Select();
  client_.Send(1, amqp::BasicGet{.queue = "q"});
  client_.NextMessage();
  client_.Send(1, amqp::BasicAck{.delivery_tag = 1});
  client_.Disconnect();
  EXPECT_EQ(broker_.Ready("q"), 1u);
}

TEST_F(TransactionsTest, DeliveryTagCanBeSettledOnce) {
  client_.Publish(1, "", "q", "x");
  Select();
  client_.Send(1, amqp::BasicGet{.queue = "q"});
  client_.NextMessage();
  client_.Send(1, amqp::BasicAck{.delivery_tag = 1});
  client_.Send(1, amqp::BasicAck{.delivery_tag = 1});
  EXPECT_EQ(Text(), "PRECONDITION_FAILED - unknown delivery tag 1");
  EXPECT_EQ(broker_.Ready("q"), 1u);
}

TEST_F(TransactionsTest, RefusedMessageFailsTheCommit) {
  client_.Publish(1, "", "q", "in");
  const std::string arguments =
      amqp::EncodeTable({{"x-max-length", 1}, {"x-overflow", "reject-publish"}});
  client_.Call<amqp::QueueDeclareOk>(
      1, amqp::QueueDeclare{.queue = "small", .arguments = amqp::TableView(arguments)});
  Select();
  client_.Send(1, amqp::BasicGet{.queue = "q"});
  client_.NextMessage();
  client_.Send(1, amqp::BasicAck{.delivery_tag = 1});
  for (int i = 0; i < 2; ++i) client_.Publish(1, "", "small", "x");
  client_.Send(1, amqp::TxCommit{});
  EXPECT_THAT(Text(), HasSubstr("PRECONDITION_FAILED - partial tx completion"));
  broker_.Run();
  EXPECT_EQ(broker_.Ready("q"), 1u);
}

TEST_F(TransactionsTest, UnroutableMessagesReturnWithTheCommit) {
  Select();
  client_.PublishMandatory(1, "nowhere", "body");
  EXPECT_TRUE(client_.HearsNothing());
  client_.Send(1, amqp::TxCommit{});
  const auto back = client_.NextMessage();
  ASSERT_TRUE(back);
  EXPECT_EQ(back->reply_code, 312);
  EXPECT_EQ(back->body, "body");
  client_.Expect<amqp::TxCommitOk>(1);
}

TEST_F(TransactionsTest, CommitWaitsForFreeSpace) {
  broker_.handles.SetRoom(2);
  Select();
  for (int i = 0; i < 10; ++i) client_.Publish(1, "", "q", "x");
  Commit();
  EXPECT_EQ(broker_.Ready("q"), 10u);
}

TEST_F(TransactionsTest, SizeIsLimited) {
  broker_.config.transaction_bytes_max = 5000;
  Select();
  for (int i = 0; i < 6; ++i) client_.Publish(1, "", "q", std::string(1000, 'x'));
  EXPECT_THAT(Text(), HasSubstr("PRECONDITION_FAILED - transaction is larger"));
}

TEST_F(TransactionsTest, CannotBeCombinedWithConfirms) {
  Select();
  client_.Send(1, amqp::ConfirmSelect{});
  EXPECT_EQ(Text(), "PRECONDITION_FAILED - cannot switch from tx to confirm mode");
  client_.Send(1, amqp::ChannelCloseOk{});
  client_.OpenChannel(1);
  client_.Call<amqp::ConfirmSelectOk>(1, amqp::ConfirmSelect{});
  client_.Send(1, amqp::TxSelect{});
  EXPECT_EQ(Text(), "PRECONDITION_FAILED - cannot switch from confirm to tx mode");
}

TEST_F(TransactionsTest, MustBeStartedFirst) {
  client_.Send(1, amqp::TxCommit{});
  EXPECT_EQ(Text(), "PRECONDITION_FAILED - channel is not transactional");
  client_.Send(1, amqp::ChannelCloseOk{});
  client_.OpenChannel(1);
  client_.Send(1, amqp::TxRollback{});
  EXPECT_EQ(Text(), "PRECONDITION_FAILED - channel is not transactional");
}

}  // namespace
}  // namespace warren::broker::amqp091
