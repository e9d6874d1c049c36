// The extensions for links, as a client sees them.
#include <memory>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/ports/link_extensions.h"
#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker::amqp091 {
namespace {

using testing::HeardMessage;
using testing::InMemoryBroker;
using testing::TestClient;

// A broker with the fanout exchange "x", and an ordinary client.
class LinkingTest : public ::testing::Test {
 protected:
  LinkingTest() : client_(&broker_) {
    client_.Open();
    client_.OpenChannel(1);
    DeclareExchange("x");
  }
  void DeclareExchange(std::string_view name) {
    client_.Call<amqp::ExchangeDeclareOk>(
        1, amqp::ExchangeDeclare{.exchange = name, .type = "fanout"});
  }
  // Declares a queue and binds it to "x".
  void Declare(std::string_view queue, const amqp::Table& arguments = {},
               bool auto_delete = false) {
    const std::string encoded = amqp::EncodeTable(arguments);
    client_.Call<amqp::QueueDeclareOk>(1,
                                       amqp::QueueDeclare{.queue = queue,
                                                          .durable = true,
                                                          .auto_delete = auto_delete,
                                                          .arguments = amqp::TableView(encoded)});
    client_.Call<amqp::QueueBindOk>(1, amqp::QueueBind{.queue = queue, .exchange = "x"});
  }
  void DeclareFull(std::string_view queue) {
    Declare(queue, {{"x-max-length", 0}, {"x-overflow", "reject-publish"}});
  }
  // Opens a connection with the capability of links, and a channel with confirms.
  TestClient& Connect(const std::string& user = "guest", uint32_t frame_max = 0) {
    testing::ClientOptions options{.user = user, .password = user, .frame_max = frame_max};
    options.capabilities.emplace_back(kLinksCapability);
    TestClient& link = *links_.emplace_back(std::make_unique<TestClient>(&broker_, options));
    link.Open();
    link.OpenChannel(1);
    link.Call<amqp::ConfirmSelectOk>(1, amqp::ConfirmSelect{});
    return link;
  }
  // Consumes from "q". Returns the names of all frames that have arrived.
  static std::string Consume(TestClient& link, const amqp::Value& value = "one",
                             std::string_view argument = kLinkArgument,
                             std::string_view tag = "c") {
    const std::string encoded = amqp::EncodeTable({{std::string(argument), value}});
    link.Send(1, amqp::BasicConsume{
                     .queue = "q", .consumer_tag = tag, .arguments = amqp::TableView(encoded)});
    return link.Names();
  }
  static amqp::Properties OnlyFor(amqp::Value queues) {
    amqp::Properties properties;
    properties.headers.emplace().Set(kOnlyQueuesHeader, std::move(queues));
    return properties;
  }

  static constexpr char kWithMessage[] = "basic.consume-ok basic.deliver header body";
  InMemoryBroker broker_;
  TestClient client_;
  std::vector<std::unique_ptr<TestClient>> links_;
};

// ---- Consumers ----------------------------------------------------------------------------------

TEST_F(LinkingTest, ReturnsOfALinkDoNotCountTowardsTheDeliveryLimit) {
  Declare("q", {{"x-queue-type", "quorum"}, {"x-delivery-limit", 0}});
  client_.Publish(1, "", "q", "kept");
  TestClient& link = Connect();
  Consume(link);
  link.Send(1, amqp::BasicReject{.delivery_tag = 1, .requeue = true});
  link.Send(1, amqp::ChannelClose{});
  TestClient& next = Connect();
  Consume(next);
  next.Disconnect();
  broker_.Run();
  EXPECT_EQ(broker_.Ready("q"), 1);
}

TEST_F(LinkingTest, ANewConnectionOfALinkTakesOverItsMessages) {
  Declare("q");
  client_.Publish(1, "", "q", "held");
  TestClient& old = Connect();
  Consume(old);
  TestClient& next = Connect();
  EXPECT_EQ(Consume(next), kWithMessage);
  old.Send(1, amqp::BasicAck{.delivery_tag = 1});
  EXPECT_EQ(old.Names(), "basic.cancel");
  next.Disconnect();
  broker_.Run();
  EXPECT_EQ(broker_.Ready("q"), 1);
}

TEST_F(LinkingTest, ATakeoverIncludesTheMessagesOfCancelledConsumers) {
  Declare("q");
  client_.Publish(1, "", "q", "held");
  TestClient& old = Connect();
  Consume(old);
  old.Call<amqp::BasicCancelOk>(1, amqp::BasicCancel{.consumer_tag = "c"});
  EXPECT_EQ(Consume(Connect()), kWithMessage);
}

TEST_F(LinkingTest, OtherUsersOtherLinksAndTheSameConnectionTakeNothingOver) {
  broker_.AddUser("other", "other");
  Declare("q");
  client_.Publish(1, "", "q", "held");
  TestClient& link = Connect();
  Consume(link);
  EXPECT_EQ(Consume(Connect("other")), "basic.consume-ok");
  EXPECT_EQ(Consume(Connect(), "two"), "basic.consume-ok");
  EXPECT_EQ(Consume(link, "one", kLinkArgument, "second"), "basic.consume-ok");
}

TEST_F(LinkingTest, TheEndOfALinkDoesNotDeleteAnAutoDeleteQueue) {
  Declare("q", {}, /*auto_delete=*/true);
  TestClient& link = Connect();
  Consume(link);
  link.Call<amqp::BasicCancelOk>(1, amqp::BasicCancel{.consumer_tag = "c"});
  Consume(link);
  link.Call<amqp::ConnectionCloseOk>(0, amqp::ConnectionClose{});
  EXPECT_NE(broker_.directory.Find("/", "q"), nullptr);
}

TEST_F(LinkingTest, TheLinkArgumentIsIgnoredUntilAllNodesAreUpgraded) {
  broker_.Restore(cluster::Catalog());
  DeclareExchange("x");
  Declare("q");
  client_.Publish(1, "", "q", "held");
  Consume(Connect());
  EXPECT_EQ(Consume(Connect()), "basic.consume-ok");
}

TEST_F(LinkingTest, DeletingTheWatchedExchangeCancelsTheConsumer) {
  Declare("q");
  DeclareExchange("other");
  TestClient& link = Connect();
  Consume(link, "x", kLinkExchangeArgument);
  client_.Call<amqp::ExchangeDeleteOk>(1, amqp::ExchangeDelete{.exchange = "other"});
  EXPECT_EQ(link.Names(), "");
  client_.Call<amqp::ExchangeDeleteOk>(1, amqp::ExchangeDelete{.exchange = "x"});
  EXPECT_EQ(link.Names(), "basic.cancel");
  link.Disconnect();
  DeclareExchange("x");
  client_.Call<amqp::ExchangeDeleteOk>(1, amqp::ExchangeDelete{.exchange = "x"});
}

TEST_F(LinkingTest, InvalidArgumentsAndForbiddenExchangesAreRefused) {
  Declare("q");
  EXPECT_EQ(Consume(Connect(), 1, kLinkArgument), "channel.close");
  EXPECT_EQ(Consume(Connect(), 1, kLinkExchangeArgument), "channel.close");
  for (const Right right : {Right::kRead, Right::kWrite, Right::kConfigure}) {
    broker_.backend.Forbid(right, "x");
  }
  EXPECT_EQ(Consume(Connect(), "x", kLinkExchangeArgument), "channel.close");
}

// ---- Publishing ---------------------------------------------------------------------------------

TEST_F(LinkingTest, AReportPrecedesEachNackAndNamesTheQueuesThatRefused) {
  DeclareFull("a");
  Declare("b");
  DeclareFull("c");
  TestClient& link = Connect();
  std::string bytes;  // In one piece, so that the broker could refuse both with one frame.
  for (int i = 0; i < 2; ++i) {
    amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.exchange = "x"});
    amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 0, amqp::Properties().Encode());
  }
  link.SendBytes(bytes);
  for (const int64_t number : {1, 2}) {
    const HeardMessage report = link.NextMessage().value_or(HeardMessage());
    EXPECT_EQ(report.reply_code, kRefusalReportCode);
    ASSERT_TRUE(report.properties.headers);
    EXPECT_EQ(report.properties.headers->Find(kPublishNumberHeader)->AsInteger(), number);
    EXPECT_THAT(*report.properties.headers->Find(kRefusedByHeader)->AsArray(),
                ::testing::UnorderedElementsAre(amqp::Value("a"), amqp::Value("c")));
    EXPECT_EQ(link.Expect<amqp::BasicNack>(1).delivery_tag, number);
  }
  EXPECT_THAT(link.transcript(), ::testing::HasSubstr("' is full"));
}

TEST_F(LinkingTest, AReportNamesNoQueuesIfItCannotNameAll) {
  for (char letter = 'a'; letter <= 'z'; ++letter) DeclareFull(std::string(255, letter));
  TestClient& link = Connect("guest", /*frame_max=*/4096);
  link.Publish(1, "x", "", "body");
  const HeardMessage report = link.NextMessage().value_or(HeardMessage());
  EXPECT_EQ(report.properties.headers,
            (amqp::Table{{std::string(kPublishNumberHeader), int64_t{1}}}));
  EXPECT_EQ(link.Names(), "basic.nack");
}

TEST_F(LinkingTest, ARetryReachesOnlyTheListedQueuesThatItIsRoutedTo) {
  for (const char* queue : {"a", "b", "c"}) Declare(queue);
  client_.Call<amqp::QueueUnbindOk>(1, amqp::QueueUnbind{.queue = "c", .exchange = "x"});
  TestClient& link = Connect();
  link.Publish(1, "x", "", "body", OnlyFor(amqp::Array{"c", "a"}));
  link.Publish(1, "x", "", "body", OnlyFor(amqp::Array{"c"}));
  EXPECT_EQ(link.Names(), "basic.ack basic.ack");
  EXPECT_EQ(broker_.Ready("a"), 1);
  EXPECT_EQ(broker_.Ready("b") + broker_.Ready("c"), 0);
  client_.Send(1, amqp::BasicGet{.queue = "a"});
  EXPECT_TRUE(client_.NextMessage()->properties.headers.value_or(amqp::Table()).empty());
  link.Publish(1, "x", "", "body", OnlyFor("a"));
  EXPECT_EQ(link.Expect<amqp::ChannelClose>(1).reply_code, 406);
}

TEST_F(LinkingTest, OtherClientsGetNoReportsAndCannotSelectQueues) {
  DeclareFull("a");
  Declare("b");
  client_.Call<amqp::ConfirmSelectOk>(1, amqp::ConfirmSelect{});
  client_.Publish(1, "x", "", "body", OnlyFor(amqp::Array{"a"}));
  EXPECT_EQ(client_.Names(), "basic.nack");
  EXPECT_EQ(broker_.Ready("b"), 1);
}

}  // namespace
}  // namespace warren::broker::amqp091
