#include "broker/events/system_event_publisher.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker {
namespace {

using ::testing::ElementsAre;
using testing::InMemoryBroker;
using ::testing::IsEmpty;
using testing::TestClient;

class SystemEventPublisherTest : public ::testing::Test {
 protected:
  SystemEventPublisherTest()
      : event_publisher_({.event_vhost = "/", .log_vhost = "/"}, "warren@here", &clock_),
        client_(&broker_) {
    event_publisher_.Begin({.topology = [this]() -> const std::shared_ptr<const Topology>& {
                              return broker_.directory.topology();
                            },
                            .handles = &broker_.handles,
                            .counters = &broker_.counters,
                            .router = &broker_.router,
                            .defer = [this](auto task) { broker_.Defer(std::move(task)); }});
    client_.Open();
    client_.OpenChannel(1);
    client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "q"});
  }
  // Creates the exchange, and binds the queue to receive everything.
  void ListenTo(std::string_view exchange) {
    cluster::DeclareExchange declare;
    declare.vhost = "/";
    declare.name = std::string(exchange);
    declare.type = "topic";
    declare.if_exists = cluster::IfExists::kKeep;
    broker_.Apply(declare);
    client_.Call<amqp::QueueBindOk>(
        1, amqp::QueueBind{.queue = "q", .exchange = exchange, .routing_key = "#"});
  }
  std::vector<testing::HeardMessage> Heard() {
    broker_.Run();
    std::vector<testing::HeardMessage> heard;
    while (broker_.Ready("q") > 0) {
      client_.Send(1, amqp::BasicGet{.queue = "q", .no_ack = true});
      heard.push_back(*client_.NextMessage());
    }
    return heard;
  }
  std::vector<std::string> Keys() {
    std::vector<std::string> keys;
    for (const testing::HeardMessage& message : Heard()) keys.push_back(message.routing_key);
    return keys;
  }

  base::ManualClock clock_;
  InMemoryBroker broker_;
  SystemEventPublisher event_publisher_;
  TestClient client_;
};

TEST_F(SystemEventPublisherTest, AlarmsAreAnnouncedSeparately) {
  const Alarms none;
  const Alarms both{.memory = true, .disk = true};
  event_publisher_.OnAlarms(none, both);
  EXPECT_THAT(Keys(), IsEmpty());
  ListenTo("amq.rabbitmq.event");
  event_publisher_.OnAlarms(none, both);
  event_publisher_.OnAlarms(both, {.memory = false, .disk = true});
  const auto heard = Heard();
  ASSERT_EQ(heard.size(), 3u);
  EXPECT_EQ(heard[0].routing_key, "alarm.set");
  EXPECT_EQ(heard[1].routing_key, "alarm.set");
  EXPECT_EQ(heard[2].routing_key, "alarm.cleared");
  EXPECT_EQ(*heard[1].properties.headers->Find("source")->AsString(), "disk");
  EXPECT_EQ(*heard[2].properties.headers->Find("source")->AsString(), "memory");
}

TEST_F(SystemEventPublisherTest, CatalogChangesAreAnnouncedByItsLeader) {
  ListenTo("amq.rabbitmq.event");
  const auto user = std::make_shared<cluster::User>();
  user->name = "ann";
  const auto tell = [&](const cluster::Change& change, bool leads) {
    broker_.ChangeTopology();
    event_publisher_.OnChanges(broker_.directory.topology(), {&change, 1}, leads);
    return Keys();
  };
  EXPECT_THAT(tell(cluster::UserPut{user}, true), IsEmpty());  // The previous topology is unknown.
  EXPECT_THAT(tell(cluster::UserPut{user}, false), IsEmpty());
  EXPECT_THAT(tell(cluster::UserPut{user}, true), ElementsAre("user.created"));
}

TEST_F(SystemEventPublisherTest, LogLinesAreRoutedByLevel) {
  ListenTo("amq.rabbitmq.log");
  event_publisher_.PublishLogLine(
      {.time = clock_.WallNow(), .level = base::LogLevel::kWarning, .event = {}, .text = "line\n"},
      "text/plain");
  const auto heard = Heard();
  ASSERT_EQ(heard.size(), 1u);
  EXPECT_EQ(heard[0].routing_key, "warning");
  EXPECT_EQ(heard[0].body, "line\n");
  EXPECT_EQ(heard[0].properties.content_type, "text/plain");
  EXPECT_EQ(*heard[0].properties.headers->Find("node")->AsString(), "warren@here");
}

}  // namespace
}  // namespace warren::broker
