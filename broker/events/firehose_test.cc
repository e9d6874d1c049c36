#include "broker/events/firehose.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker {
namespace {

using ::testing::ElementsAre;
using testing::HeardMessage;
using testing::InMemoryBroker;
using ::testing::IsEmpty;
using testing::TestClient;

class FirehoseTest : public ::testing::Test {
 protected:
  FirehoseTest() : firehose_(&publisher_, "rabbit@here"), client_(&broker_) {
    publisher_.Begin({.topology = [this]() -> const std::shared_ptr<const Topology>& {
                        return broker_.directory.topology();
                      },
                      .handles = &broker_.handles,
                      .counters = &broker_.counters,
                      .router = &broker_.router,
                      .defer = [this](auto task) { broker_.Defer(std::move(task)); }});
    broker_.Trace(&firehose_);
    client_.Open();
    client_.OpenChannel(1);
    Declare("q");
    Declare("copies");
    client_.Call<amqp::QueueBindOk>(
        1,
        amqp::QueueBind{.queue = "copies", .exchange = "amq.rabbitmq.trace", .routing_key = "#"});
  }
  void Declare(std::string_view queue, const amqp::Table& arguments = {}) {
    const std::string encoded = amqp::EncodeTable(arguments);
    client_.Call<amqp::QueueDeclareOk>(
        1, amqp::QueueDeclare{.queue = queue, .arguments = amqp::TableView(encoded)});
  }
  void SetTracing(bool on) {
    cluster::PutVhost put;
    put.name = "/";
    put.tracing = on;
    broker_.Apply(put);
  }

  std::optional<HeardMessage> Get(std::string_view queue) {
    client_.Send(1, amqp::BasicGet{.queue = queue, .no_ack = true});
    return client_.NextMessage();
  }
  // Returns the copies since the last call, by routing key. Reading them creates no further copies.
  std::vector<std::string> Copies() {
    std::vector<std::string> keys;
    while (broker_.Ready("copies") > 0) keys.push_back(Get("copies")->routing_key);
    return keys;
  }

  InMemoryBroker broker_;
  SystemPublisher publisher_;
  Firehose firehose_;
  TestClient client_;
};

TEST_F(FirehoseTest, CopiesAreMadeWhileTheVhostIsTraced) {
  client_.Publish(1, "", "q", "before");
  SetTracing(true);
  client_.Publish(1, "", "q", "during");
  client_.Publish(1, "amq.fanout", "k", "nowhere");
  EXPECT_EQ(Get("q")->body, "before");
  EXPECT_THAT(Copies(), ElementsAre("publish.", "publish.amq.fanout", "deliver.q"));
  SetTracing(false);
  client_.Publish(1, "", "q", "after");
  Get("q");
  EXPECT_THAT(Copies(), IsEmpty());
}

TEST_F(FirehoseTest, CopyContainsThePublisher) {
  SetTracing(true);
  amqp::Properties properties;
  properties.content_type = "text/plain";
  properties.headers = amqp::Table{{"CC", amqp::Array{"copies"}}, {"BCC", amqp::Array{"blind"}}};
  client_.Publish(1, "", "q", "body", properties);
  Get("copies");  // The copy that CC has sent there.
  const auto copy = Get("copies");
  ASSERT_TRUE(copy);
  EXPECT_EQ(copy->exchange, "amq.rabbitmq.trace");
  EXPECT_EQ(copy->body, "body");
  const amqp::Table& headers = *copy->properties.headers;
  EXPECT_EQ(headers.Find("exchange_name")->ToText(), "\"\"");
  EXPECT_EQ(headers.Find("routing_keys")->ToText(), "[\"q\", \"copies\", \"blind\"]");
  EXPECT_EQ(*headers.Find("properties")->AsTable()->Find("content_type")->AsString(), "text/plain");
  EXPECT_EQ(*headers.Find("node")->AsString(), "rabbit@here");
  EXPECT_EQ(*headers.Find("vhost")->AsString(), "/");
  EXPECT_EQ(*headers.Find("user")->AsString(), "guest");
  EXPECT_EQ(headers.Find("channel")->AsInteger(), 1);
  EXPECT_EQ(headers.Find("routed_queues")->AsArray()->size(), 2u);
  EXPECT_EQ(headers.Find("redelivered"), nullptr);
}

TEST_F(FirehoseTest, CopyContainsTheDelivery) {
  client_.Publish(1, "", "q", "body");
  client_.Send(1, amqp::BasicGet{.queue = "q"});
  client_.Send(1, amqp::BasicReject{.delivery_tag = client_.NextMessage()->tag, .requeue = true});
  SetTracing(true);
  client_.Call<amqp::BasicConsumeOk>(1, amqp::BasicConsume{.queue = "q", .consumer_tag = "c"});
  EXPECT_TRUE(client_.NextMessage()->redelivered);
  const auto copy = Get("copies");
  ASSERT_TRUE(copy);
  EXPECT_EQ(copy->routing_key, "deliver.q");
  EXPECT_EQ(copy->body, "body");
  EXPECT_EQ(copy->properties.headers->Find("redelivered")->AsInteger(), 1);
  EXPECT_EQ(copy->properties.headers->Find("routing_keys")->ToText(), "[\"q\"]");
  EXPECT_EQ(copy->properties.headers->Find("routed_queues"), nullptr);
}

// Creates dead letters in the same form as DeadLetterPublisher.
TEST_F(FirehoseTest, DeadLetteredCopiesAreNotCopied) {
  SetTracing(true);
  const auto deliver = [this](std::string_view first_exchange, bool by_a_broker) {
    amqp::Properties properties;
    properties.headers = amqp::Table{{"x-first-death-exchange", first_exchange}};
    firehose_.OnDelivered({.client = &client_.connection(),
                           .channel = 1,
                           .exchange = "amq.fanout",
                           .properties = properties.Encode(),
                           .has_deaths = by_a_broker},
                          base::Bytes(), "dead", false);
    broker_.Run();
    return Copies().size();
  };
  EXPECT_EQ(deliver("amq.rabbitmq.trace", true), 0u);
  EXPECT_EQ(deliver("amq.direct", true), 1u);
  // A header of a client does not prevent tracing.
  EXPECT_EQ(deliver("amq.rabbitmq.trace", false), 1u);
}

}  // namespace
}  // namespace warren::broker
