#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/routing/routing_test_support.h"
#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker::amqp091 {
namespace {

using ::testing::HasSubstr;
using testing::HeardMessage;
using testing::InMemoryBroker;
using testing::TestClient;

class PublishingTest : public ::testing::Test {
 protected:
  PublishingTest() : client_(&broker_) {
    client_.Open();
    client_.OpenChannel(1);
    client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "q"});
  }
  void Confirm() { client_.Call<amqp::ConfirmSelectOk>(1, amqp::ConfirmSelect{}); }
  std::string Text() { return std::string(client_.Expect<amqp::ChannelClose>(1).reply_text); }
  // Binds "q" to amq.topic so that a message with the key TangledKey() takes many steps.
  void BindTangledPatterns(uint32_t count) {
    for (uint32_t number = 0; number < count; ++number) {
      cluster::AddBinding add;
      add.binding.vhost = "/";
      add.binding.source = "amq.topic";
      add.binding.destination = "q";
      add.binding.key = TangledPattern(number);
      broker_.Apply(add);
    }
  }
  std::optional<HeardMessage> Get(std::string_view queue) {
    client_.Send(1, amqp::BasicGet{.queue = queue, .no_ack = true});
    return client_.NextMessage();
  }

  InMemoryBroker broker_;
  TestClient client_;
};

TEST_F(PublishingTest, MessageIsDeliveredUnchanged) {
  amqp::Properties properties;
  properties.content_type = "text/plain";
  properties.headers = amqp::Table{{"a", 1}, {"b", amqp::Table{{"c", "d"}}}};
  properties.delivery_mode = uint8_t{2};
  properties.correlation_id = "id";
  properties.timestamp = 12345;
  for (const size_t size : {0u, 1u, 1024u, 1025u, 5000u, 200'000u}) {
    const std::string body(size, 'b');
    client_.Publish(1, "", "q", body, properties);
    const auto got = Get("q");
    ASSERT_TRUE(got);
    EXPECT_EQ(got->properties, properties);
    EXPECT_EQ(got->body, body);
    EXPECT_EQ(got->routing_key, "q");
    EXPECT_FALSE(got->redelivered);
  }
}

TEST_F(PublishingTest, ConfirmsAreNumberedFromOneAndCombined) {
  Confirm();
  std::string bytes;
  for (int i = 0; i < 3; ++i) {
    amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.routing_key = "q"});
    amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 0, {"\0\0", 2});
  }
  client_.SendBytes(bytes);
  const auto ack = client_.Expect<amqp::BasicAck>(1);
  EXPECT_EQ(ack.delivery_tag, 3u);
  EXPECT_TRUE(ack.multiple);
  EXPECT_TRUE(client_.HearsNothing());
}

TEST_F(PublishingTest, ConfirmTimesAreSampled) {
  client_.Publish(1, "", "q", "a");
  Confirm();
  client_.Publish(1, "", "unroutable", "b");
  EXPECT_EQ(broker_.latencies().confirm.count(), 0u);
  client_.Publish(1, "", "q", "c");
  client_.Publish(1, "", "q", "d");
  EXPECT_EQ(broker_.latencies().confirm.count(), 2u);
}

TEST_F(PublishingTest, PublishesBeforeConfirmSelectAreNotCounted) {
  std::string bytes;
  for (int i = 0; i < 3; ++i) {
    amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.routing_key = "q"});
    amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 0, {"\0\0", 2});
  }
  amqp::AppendMethodFrame(&bytes, 1, amqp::ConfirmSelect{});
  client_.SendBytes(bytes);
  client_.Expect<amqp::ConfirmSelectOk>(1);
  EXPECT_TRUE(client_.HearsNothing());
  client_.Publish(1, "", "q", "x");
  EXPECT_EQ(client_.Expect<amqp::BasicAck>(1).delivery_tag, 1u);
}

TEST_F(PublishingTest, RefusedMessageIsNacked) {
  const std::string arguments =
      amqp::EncodeTable({{"x-max-length", 1}, {"x-overflow", "reject-publish"}});
  client_.Call<amqp::QueueDeclareOk>(
      1, amqp::QueueDeclare{.queue = "small", .arguments = amqp::TableView(arguments)});
  client_.Call<amqp::QueueBindOk>(1, amqp::QueueBind{.queue = "small", .exchange = "amq.fanout"});
  client_.Call<amqp::QueueBindOk>(1, amqp::QueueBind{.queue = "q", .exchange = "amq.fanout"});
  Confirm();
  client_.Publish(1, "amq.fanout", "", "1");
  EXPECT_EQ(client_.Expect<amqp::BasicAck>(1).delivery_tag, 1u);
  client_.Publish(1, "amq.fanout", "", "2");
  EXPECT_EQ(client_.Expect<amqp::BasicNack>(1).delivery_tag, 2u);
  EXPECT_EQ(broker_.Ready("q"), 2u);
}

TEST_F(PublishingTest, DeletedQueueCausesNoNack) {
  client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "short-lived"});
  for (const char* queue : {"short-lived", "q"}) {
    client_.Call<amqp::QueueBindOk>(1, amqp::QueueBind{.queue = queue, .exchange = "amq.fanout"});
  }
  Confirm();
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.exchange = "amq.fanout"});
  amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 0, {"\0\0", 2});
  client_.connection().OnBytes(base::Bytes::Copy(bytes));
  broker_.Apply(cluster::DeleteQueue{.vhost = "/", .name = "short-lived", .group = {}});
  EXPECT_EQ(client_.Expect<amqp::BasicAck>(1).delivery_tag, 1u);
  EXPECT_EQ(broker_.Ready("q"), 1u);
}

TEST_F(PublishingTest, ReturnPrecedesItsConfirm) {
  Confirm();
  client_.PublishMandatory(1, "nowhere", "body");
  const auto back = client_.NextMessage();
  ASSERT_TRUE(back);
  EXPECT_EQ(back->reply_code, 312);
  EXPECT_EQ(back->routing_key, "nowhere");
  EXPECT_EQ(back->body, "body");
  EXPECT_EQ(client_.Expect<amqp::BasicAck>(1).delivery_tag, 1u);
}

TEST_F(PublishingTest, UnroutableMessageIsDropped) {
  client_.Publish(1, "", "nowhere", "body");
  EXPECT_EQ(client_.Names(), "");
  EXPECT_EQ(broker_.Count().unroutable_dropped, 1u);
}

TEST_F(PublishingTest, RefusalsHaveAReason) {
  client_.Publish(1, "none", "q", "x");
  EXPECT_EQ(Text(), "NOT_FOUND - no exchange 'none' in vhost '/'");
}

TEST_F(PublishingTest, InternalExchangeRefusesPublishers) {
  client_.Call<amqp::ExchangeDeclareOk>(
      1, amqp::ExchangeDeclare{.exchange = "in", .type = "fanout", .internal = true});
  client_.Publish(1, "in", "", "x");
  EXPECT_EQ(Text(), "ACCESS_REFUSED - cannot publish to internal exchange 'in' in vhost '/'");
}

TEST_F(PublishingTest, PermissionsAreCheckedFirst) {
  broker_.backend.Forbid(Right::kWrite, "none");
  client_.Publish(1, "none", "q", "x");
  EXPECT_EQ(Text(),
            "ACCESS_REFUSED - write access to exchange 'none' in vhost '/' refused for user "
            "'guest'");
}

TEST_F(PublishingTest, DefaultExchangeIsNamedInPermissions) {
  broker_.backend.Forbid(Right::kWrite, "amq.default");
  client_.Publish(1, "", "q", "x");
  EXPECT_THAT(Text(), HasSubstr("write access to exchange 'amq.default'"));
}

TEST_F(PublishingTest, PermissionsAreRecheckedAfterAChange) {
  client_.Publish(1, "", "q", "x");
  const size_t asked = broker_.backend.asked();
  for (int i = 0; i < 10; ++i) client_.Publish(1, "", "q", "x");
  EXPECT_EQ(broker_.backend.asked(), asked);
  broker_.backend.Forbid(Right::kWrite, "amq.default");
  broker_.ChangeTopology();
  client_.Publish(1, "", "q", "x");
  EXPECT_THAT(Text(), HasSubstr("ACCESS_REFUSED"));
}

TEST_F(PublishingTest, TopicPermissionsApplyToTheRoutingKey) {
  broker_.Apply(cluster::PutTopicPermission{
      .permission = {
          .user = "guest", .vhost = "/", .exchange = "amq.topic", .write = "x", .read = "x"}});
  broker_.backend.ForbidTopic(Right::kWrite, "amq.topic", "secret");
  client_.Publish(1, "amq.topic", "open", "x");
  EXPECT_EQ(client_.Names(), "");
  client_.Publish(1, "amq.topic", "secret", "x");
  EXPECT_EQ(Text(),
            "ACCESS_REFUSED - write access to topic 'secret' in exchange 'amq.topic' in "
            "vhost '/' refused for user 'guest'");
}

TEST_F(PublishingTest, TopicPermissionsApplyToCcKeys) {
  broker_.Apply(cluster::PutTopicPermission{
      .permission = {
          .user = "guest", .vhost = "/", .exchange = "amq.topic", .write = "x", .read = "x"}});
  broker_.backend.ForbidTopic(Right::kWrite, "amq.topic", "secret");
  for (const char* header : {"CC", "BCC"}) {
    amqp::Properties properties;
    properties.headers = amqp::Table{{header, amqp::Array{"fine", "secret"}}};
    client_.Publish(1, "amq.topic", "open", "x", properties);
    EXPECT_THAT(Text(), HasSubstr("write access to topic 'secret'"));
    client_.Send(1, amqp::ChannelCloseOk{});
    client_.OpenChannel(1);
  }
}

TEST_F(PublishingTest, UserIdMustMatch) {
  amqp::Properties properties;
  properties.user_id = "guest";
  client_.Publish(1, "", "q", "x", properties);
  EXPECT_EQ(broker_.Ready("q"), 1u);
  properties.user_id = "somebody";
  client_.Publish(1, "", "q", "x", properties);
  EXPECT_EQ(Text(),
            "PRECONDITION_FAILED - user_id property set to 'somebody' but authenticated user "
            "was 'guest'");
}

TEST_F(PublishingTest, ImpersonatorMaySetAnyUserId) {
  broker_.AddUser("proxy", "p", {"impersonator"});
  TestClient proxy(&broker_, {.user = "proxy", .password = "p"});
  proxy.Open();
  proxy.OpenChannel(1);
  amqp::Properties properties;
  properties.user_id = "somebody";
  proxy.Publish(1, "", "q", "x", properties);
  EXPECT_EQ(broker_.Ready("q"), 1u);
}

TEST_F(PublishingTest, ExpirationIsInMilliseconds) {
  amqp::Properties properties;
  properties.expiration = "1000";
  client_.Publish(1, "", "q", "x", properties);
  broker_.Pass(absl::Seconds(2));
  EXPECT_EQ(broker_.Ready("q"), 0u);
  properties.expiration = "soon";
  client_.Publish(1, "", "q", "x", properties);
  EXPECT_EQ(Text(), "PRECONDITION_FAILED - invalid expiration 'soon': no_integer");
}

TEST_F(PublishingTest, OnlyPositiveDelaysApply) {
  const std::string type = amqp::EncodeTable({{"x-delayed-type", "fanout"}});
  client_.Call<amqp::ExchangeDeclareOk>(
      1, amqp::ExchangeDeclare{
             .exchange = "late", .type = "x-delayed-message", .arguments = amqp::TableView(type)});
  client_.Call<amqp::QueueBindOk>(1, amqp::QueueBind{.queue = "q", .exchange = "late"});
  amqp::Properties properties;
  properties.headers = amqp::Table{{"x-delay", -1000}};
  client_.Publish(1, "late", "", "at once", properties);
  EXPECT_EQ(Get("q")->properties.headers->Find("x-delay")->AsInteger(), -1000);
  properties.headers = amqp::Table{{"x-delay", 1000}};
  client_.Publish(1, "late", "", "later", properties);
  EXPECT_EQ(broker_.Ready("q"), 0u);
  broker_.Pass(absl::Seconds(2));
  EXPECT_EQ(Get("q")->properties.headers->Find("x-delay")->AsInteger(), -1000);
}

TEST_F(PublishingTest, DelayAppliesOnlyBehindTheDelayedExchange) {
  const std::string type = amqp::EncodeTable({{"x-delayed-type", "fanout"}});
  client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "patient"});
  client_.Call<amqp::ExchangeDeclareOk>(
      1, amqp::ExchangeDeclare{
             .exchange = "late", .type = "x-delayed-message", .arguments = amqp::TableView(type)});
  client_.Call<amqp::QueueBindOk>(1, amqp::QueueBind{.queue = "patient", .exchange = "late"});
  client_.Call<amqp::ExchangeBindOk>(
      1, amqp::ExchangeBind{.destination = "late", .source = "amq.fanout"});
  amqp::Properties properties;
  properties.headers = amqp::Table{{"x-delay", 1000}};
  for (const uint64_t at_once : {0u, 1u}) {
    client_.Publish(1, "amq.fanout", "", "x", properties);
    EXPECT_EQ(broker_.Ready("q"), at_once);
    EXPECT_EQ(broker_.Ready("patient"), 0u);
    broker_.Pass(absl::Seconds(2));
    EXPECT_EQ(Get("patient")->properties.headers->Find("x-delay")->AsInteger(), -1000);
    client_.Call<amqp::QueueBindOk>(1, amqp::QueueBind{.queue = "q", .exchange = "amq.fanout"});
  }
  EXPECT_EQ(Get("q")->properties.headers->Find("x-delay")->AsInteger(), 1000);
}

TEST_F(PublishingTest, CcAndBccAreRoutedAndBccIsHidden) {
  for (const char* name : {"cc", "bcc"}) {
    client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = name});
  }
  amqp::Properties properties;
  properties.headers =
      amqp::Table{{"CC", amqp::Array{"cc", "q"}}, {"BCC", amqp::Array{"bcc"}}, {"n", 1}};
  client_.Publish(1, "", "q", "x", properties);
  for (const char* name : {"q", "cc", "bcc"}) {
    const auto got = Get(name);
    ASSERT_TRUE(got) << name;
    EXPECT_EQ(got->properties.headers, (amqp::Table{{"CC", amqp::Array{"cc", "q"}}, {"n", 1}}));
  }
  EXPECT_EQ(broker_.Ready("q"), 0u);
}

TEST_F(PublishingTest, CcMustBeAnArray) {
  amqp::Properties properties;
  properties.headers = amqp::Table{{"CC", "q"}};
  client_.Publish(1, "", "q", "x", properties);
  EXPECT_EQ(Text(),
            "PRECONDITION_FAILED - invalid message: {unacceptable_type_in_header,\"CC\",longstr}");
}

TEST_F(PublishingTest, NonStringCcKeysAreIgnored) {
  client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "cc"});
  amqp::Properties properties;
  properties.headers = amqp::Table{{"CC", amqp::Array{7, "cc", true}}};
  client_.Publish(1, "", "q", "x", properties);
  EXPECT_EQ(broker_.Ready("q"), 1u);
  EXPECT_EQ(broker_.Ready("cc"), 1u);
}

TEST_F(PublishingTest, MessageThatIsTooExpensiveToRouteClosesTheChannel) {
  BindTangledPatterns(50);
  client_.Publish(1, "amq.topic", TangledKey(), "x");
  EXPECT_EQ(broker_.Ready("q"), 1u);
  amqp::Properties properties;
  properties.headers = amqp::Table{{"CC", amqp::Array(30, amqp::Value(TangledKey()))}};
  client_.Publish(1, "amq.topic", TangledKey(), "x", properties);
  EXPECT_EQ(Text(),
            "PRECONDITION_FAILED - routing the message takes more than 1000000 steps; use fewer CC "
            "and BCC keys, or fewer '#' in binding keys");
  EXPECT_EQ(broker_.Ready("q"), 1u);
}

TEST_F(PublishingTest, OtherConnectionsContinueAfterAnExpensiveMessage) {
  BindTangledPatterns(50);
  std::string message;
  amqp::AppendMethodFrame(&message, 1,
                          amqp::BasicPublish{.exchange = "amq.topic", .routing_key = TangledKey()});
  amqp::AppendContentHeaderFrame(&message, 1, amqp::kBasicClass, 0, {"\0\0", 2});
  Connection& connection = client_.connection();
  EXPECT_EQ(connection.OnBytes(base::Bytes::Copy(message + message)).consumed, message.size());
  EXPECT_FALSE(connection.WantsToRead());
  connection.Flush();
  EXPECT_TRUE(connection.WantsToRead());
}

TEST_F(PublishingTest, ImmediateIsNotSupported) {
  client_.Send(1, amqp::BasicPublish{.routing_key = "q", .immediate = true});
  EXPECT_EQ(client_.Expect<amqp::ConnectionClose>(0).reply_code, 540);
}

TEST_F(PublishingTest, OversizedMessageClosesOnlyItsChannel) {
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.routing_key = "q"});
  amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 16'777'217, {"\0\0", 2});
  client_.SendBytes(bytes);
  EXPECT_EQ(Text(),
            "PRECONDITION_FAILED - message size 16777217 is larger than configured max size "
            "16777216");
}

TEST_F(PublishingTest, FullQueueDelaysItsPublisher) {
  broker_.handles.SetRoom(2);
  Confirm();
  std::string bytes;
  for (int i = 0; i < 10; ++i) {
    amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.routing_key = "q"});
    amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 0, {"\0\0", 2});
  }
  client_.connection().OnBytes(base::Bytes::Copy(bytes));
  EXPECT_EQ(broker_.Count().published, 3u);
  broker_.Run();
  EXPECT_EQ(broker_.Count().published, 10u);
  EXPECT_EQ(broker_.Ready("q"), 10u);
  uint64_t confirmed = 0;
  while (const auto frame = client_.Next()) {
    confirmed = std::get<amqp::BasicAck>(*amqp::DecodeMethod(frame->payload)).delivery_tag;
  }
  EXPECT_EQ(confirmed, 10u);
}

// A socket retries the remaining frames as soon as possible, before the buffered ones were
// processed.
TEST_F(PublishingTest, BufferedInputIsProcessedAfterABacklog) {
  constexpr uint64_t kMessages = 500;
  broker_.handles.SetRoom(2);
  std::string bytes;
  for (uint64_t i = 0; i < kMessages; ++i) {
    amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.routing_key = "q"});
    amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 0, {"\0\0", 2});
  }
  base::Bytes rest = base::Bytes::Copy(bytes);
  for (uint64_t turn = 0; turn < 10 * kMessages && !rest.empty(); ++turn) {
    if (client_.connection().WantsToRead()) {
      const size_t consumed = client_.connection().OnBytes(rest).consumed;
      rest = rest.Slice(consumed, rest.size() - consumed);
    }
    broker_.Turn();
  }
  broker_.Run();
  EXPECT_EQ(rest.size(), 0u);
  EXPECT_EQ(broker_.Ready("q"), kMessages);
}

TEST_F(PublishingTest, HandlesOfManyQueuesAreLimited) {
  for (int i = 0; i < 300; ++i) {
    const std::string name = "reply" + std::to_string(i);
    client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = name});
    client_.Publish(1, "", name, "x");
    EXPECT_EQ(broker_.Ready(name), 1u);
  }
}

TEST_F(PublishingTest, HistoryExchangeStoresMessages) {
  client_.Call<amqp::ExchangeDeclareOk>(
      1, amqp::ExchangeDeclare{.exchange = "memory", .type = "x-recent-history"});
  client_.Publish(1, "memory", "k", "once");
  amqp::Properties properties;
  properties.headers = amqp::Table{{"x-recent-history-no-store", true}};
  client_.Publish(1, "memory", "k", "never", properties);
  ASSERT_EQ(broker_.history.recorded.size(), 1u);
  // Checks that the record is shared: a copy per message would cost as much as the exchange's
  // arguments.
  EXPECT_EQ(broker_.history.recorded[0].first,
            broker_.directory.topology()->FindVhost("/")->FindExchange("memory")->record_pointer());
}

// "front" forwards all messages to an exchange of this type.
class BehindAnotherExchangeTest : public PublishingTest {
 protected:
  void DeclareBehindFront(std::string_view exchange, std::string_view type,
                          const amqp::Table& arguments = {}) {
    const std::string encoded = amqp::EncodeTable(arguments);
    client_.Call<amqp::ExchangeDeclareOk>(
        1, amqp::ExchangeDeclare{.exchange = "front", .type = "fanout"});
    client_.Call<amqp::ExchangeDeclareOk>(
        1, amqp::ExchangeDeclare{
               .exchange = exchange, .type = type, .arguments = amqp::TableView(encoded)});
    client_.Call<amqp::ExchangeBindOk>(
        1, amqp::ExchangeBind{.destination = exchange, .source = "front"});
  }
  void Bind(std::string_view queue, std::string_view exchange, const amqp::Table& arguments = {}) {
    const std::string encoded = amqp::EncodeTable(arguments);
    client_.Call<amqp::QueueDeclareOk>(
        1, amqp::QueueDeclare{.queue = queue, .arguments = amqp::TableView(encoded)});
    client_.Call<amqp::QueueBindOk>(1, amqp::QueueBind{.queue = queue, .exchange = exchange});
  }
};

TEST_F(BehindAnotherExchangeTest, HistoriesIncludeRoutedMessages) {
  DeclareBehindFront("memory", "x-recent-history");
  client_.Publish(1, "front", "k", "body");
  ASSERT_EQ(broker_.history.recorded.size(), 1u);
  EXPECT_EQ(broker_.history.recorded[0].first->name, "memory");
}

TEST_F(BehindAnotherExchangeTest, RandomExchangesUseAllTheirQueues) {
  DeclareBehindFront("random", "x-random");
  Bind("one", "random");
  Bind("two", "random");
  for (int i = 0; i < 50; ++i) client_.Publish(1, "front", "k", "body");
  EXPECT_GT(broker_.Ready("one"), 10u);
  EXPECT_GT(broker_.Ready("two"), 10u);
}

TEST_F(BehindAnotherExchangeTest, ConfirmWaitsForTheDelayedCopy) {
  DeclareBehindFront("late", "x-delayed-message", {{"x-delayed-type", "fanout"}});
  Bind("at-once", "front");
  Bind("delayed", "late");
  Confirm();
  amqp::Properties properties;
  properties.headers = amqp::Table{{"x-delay", 1000}};
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.exchange = "front"});
  amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 0, properties.Encode());
  // Another command precedes the message, so that this queue answers later than the other one.
  broker_.handles.Open(broker_.directory.Find("/", "delayed"))
      ->Grant(replication::ConsumerNumber(9), 1);
  client_.connection().OnBytes(base::Bytes::Copy(bytes));
  ASSERT_TRUE(broker_.handles.Pump());
  client_.connection().Flush();
  EXPECT_EQ(broker_.Count().confirmed, 0u);
  broker_.Run();
  EXPECT_EQ(broker_.Count().confirmed, 1u);
}

}  // namespace
}  // namespace warren::broker::amqp091
