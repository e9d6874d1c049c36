#include "broker/events/system_publisher.h"

#include <string>

#include "gtest/gtest.h"

#include "broker/routing/routing_test_support.h"
#include "broker/testing/in_memory_broker.h"

namespace warren::broker {
namespace {

class SystemPublisherTest : public ::testing::Test {
 protected:
  SystemPublisherTest() {
    publisher_.Begin({.topology = [this]() -> const std::shared_ptr<const Topology>& {
                        return broker_.directory.topology();
                      },
                      .handles = &broker_.handles,
                      .counters = &broker_.counters,
                      .router = &broker_.router,
                      .defer =
                          [this](auto task) {
                            ++turns_;
                            broker_.Defer(std::move(task));
                          }});
  }
  void Bind(const std::string& queue, const std::string& key) {
    cluster::DeclareQueue declare;
    declare.vhost = "/";
    declare.name = queue;
    declare.members = {cluster::NodeId(1)};
    broker_.Apply(declare);
    cluster::AddBinding add;
    add.binding.vhost = "/";
    add.binding.source = "amq.topic";
    add.binding.destination = queue;
    add.binding.key = key;
    broker_.Apply(add);
  }
  void Publish(std::string key, size_t bytes = 1) {
    publisher_.Publish({.vhost = "/",
                        .exchange = "amq.topic",
                        .routing_key = std::move(key),
                        .properties = amqp::Properties().Encode(),
                        .body = base::BytesChain(base::Bytes::Copy(std::string(bytes, 'x')))});
  }

  testing::InMemoryBroker broker_;
  SystemPublisher publisher_;
  int turns_ = 0;  // Number of requested turns.
};

TEST_F(SystemPublisherTest, IsInactiveUntilAQueueIsBound) {
  EXPECT_FALSE(SystemPublisher().HasListeners("/", "amq.topic"));
  EXPECT_FALSE(publisher_.HasListeners("/", "amq.topic"));
  EXPECT_FALSE(publisher_.HasListeners("/", "nowhere"));
  EXPECT_FALSE(publisher_.HasListeners("nowhere", "amq.topic"));
  Bind("q", "#");
  EXPECT_TRUE(publisher_.HasListeners("/", "amq.topic"));
}

TEST_F(SystemPublisherTest, MessagesAreRoutedByTheExchange) {
  Bind("all", "#");
  Bind("some", "a.*");
  Publish("a.b");
  Publish("b");
  EXPECT_EQ(broker_.Ready("all"), 0u);  // Not published during the call.
  broker_.Run();
  EXPECT_EQ(broker_.Ready("all"), 2u);
  EXPECT_EQ(broker_.Ready("some"), 1u);
}

TEST_F(SystemPublisherTest, TooLongKeyIsShortened) {
  Bind("q", std::string(255, 'k'));
  Publish(std::string(263, 'k'));
  broker_.Run();
  EXPECT_EQ(broker_.Ready("q"), 1u);
}

TEST_F(SystemPublisherTest, ExcessMessagesAreDroppedAndCounted) {
  Bind("q", "#");
  broker_.handles.SetRoom(1);
  Publish("a");
  Publish("b");
  broker_.Run();
  EXPECT_EQ(broker_.Ready("q"), 1u);
  EXPECT_EQ(broker_.counters.own_messages_dropped, 1u);
  broker_.handles.SetRoom(SIZE_MAX);
  constexpr size_t kHalf = SystemPublisher::kWaitingBytesMax / 2;
  for (int i = 0; i < 3; ++i) Publish("c", kHalf - 1000);
  broker_.Run();
  EXPECT_EQ(broker_.Ready("q"), 3u);
  EXPECT_EQ(broker_.counters.own_messages_dropped, 2u);
}

TEST_F(SystemPublisherTest, ExpensiveMessagesArePublishedInSeveralTurns) {
  for (uint32_t number = 0; number < 50; ++number) Bind("q", TangledPattern(number));
  for (int i = 0; i < 3; ++i) Publish("cheap");
  broker_.Run();
  EXPECT_EQ(turns_, 1);
  for (int i = 0; i < 3; ++i) Publish(TangledKey());
  broker_.Run();
  EXPECT_EQ(turns_, 4);
  EXPECT_EQ(broker_.Ready("q"), 3u);
}

}  // namespace
}  // namespace warren::broker
