#include "broker/publishing/publisher.h"

#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker {
namespace {

using ::testing::HasSubstr;

// A client with the queues "one" and "two".
class PublisherTest : public ::testing::Test, public Publisher::Listener {
 protected:
  PublisherTest() {
    Declare("one");
    Declare("two");
  }
  ~PublisherTest() override { publisher_.Stop(); }

  void Declare(std::string queue) {
    cluster::DeclareQueue declare;
    declare.vhost = "/";
    declare.name = std::move(queue);
    declare.members = {cluster::NodeId(1)};
    broker_.Apply(declare);
  }
  void Bind(std::string exchange, std::string destination,
            cluster::DestinationKind kind = cluster::DestinationKind::kQueue) {
    cluster::AddBinding add;
    add.binding.vhost = "/";
    add.binding.source = std::move(exchange);
    add.binding.kind = kind;
    add.binding.destination = std::move(destination);
    broker_.Apply(add);
  }

  void FlushLater() override {
    publisher_.SendConfirms([this](uint64_t last, bool) { confirmed_ = last; },
                            [](uint64_t last, bool) { ADD_FAILURE() << "refused: " << last; });
  }
  void OnRoom() override { ++told_of_room_; }
  void OnHeldBack(std::vector<QueuePointer>) override { ADD_FAILURE() << "there is no standby"; }
  void OnAccessDecided() override { ADD_FAILURE() << "the backend answers at once"; }

  // Returns the text of the refusal, or an empty string if the message was published.
  std::string Publish(std::string_view exchange, std::string_view key, bool wants_confirm = false,
                      const amqp::Properties& properties = {}) {
    const Refusal refusal = publisher_.Publish({.exchange = exchange,
                                                .routing_key = key,
                                                .properties = properties.Encode(),
                                                .body = base::BytesChain(base::Bytes::Copy("body")),
                                                .wants_confirm = wants_confirm});
    is_sent_ = publisher_.state() == Publisher::State::kReady;
    return refusal ? refusal->text : "";
  }
  OutgoingMessage Outgoing(std::string_view queue) {
    const std::string body = "body";
    OutgoingMessage message;
    message.message.size = static_cast<uint32_t>(body.size());
    message.content = PackMessage({.exchange = {}, .routing_key = queue, .properties = {"\0\0", 2}},
                                  base::BytesChain(base::Bytes::Copy(body)));
    message.to = {broker_.directory.Find("/", queue)};
    return message;
  }

  testing::InMemoryBroker broker_;
  testing::TestClient client_{&broker_};
  const bool is_open_ = client_.Open();
  AccessCache access_{&broker_.platform(), broker_.backend.PrincipalOf("guest"), "/"};
  uint64_t route_steps_ = 0;
  Publisher publisher_{{.platform = &broker_.platform(),
                        .client = &client_.connection(),
                        .access = &access_,
                        .counters = &broker_.counters,
                        .route_steps = &route_steps_},
                       this};
  bool is_sent_ = false;
  uint64_t confirmed_ = 0;  // The number of the last confirmed message.
  int told_of_room_ = 0;
};

TEST_F(PublisherTest, ConfirmsWhenTheQueueHasStoredTheMessage) {
  EXPECT_EQ(Publish("", "one", true), "");
  EXPECT_EQ(Publish("", "two"), "");
  EXPECT_EQ(confirmed_, 0u);
  broker_.Run();
  EXPECT_EQ(confirmed_, 1u);
  EXPECT_EQ(broker_.Ready("one"), 1u);
  EXPECT_EQ(broker_.Ready("two"), 1u);
}

TEST_F(PublisherTest, RefusalsHaveAReason) {
  EXPECT_EQ(Publish("nowhere", "one"), "NOT_FOUND - no exchange 'nowhere' in vhost '/'");
  broker_.backend.Forbid(Right::kWrite, "amq.direct");
  EXPECT_EQ(Publish("amq.direct", "one"),
            "ACCESS_REFUSED - write access to exchange 'amq.direct' in vhost '/' refused for user "
            "'guest'");
  amqp::Properties properties;
  properties.user_id = "other";
  EXPECT_THAT(Publish("", "one", false, properties), HasSubstr("user_id property set to 'other'"));
  broker_.AddUser("guest", "guest", {"impersonator"});
  EXPECT_EQ(Publish("", "one", false, properties), "");
}

TEST_F(PublisherTest, MessagesWaitForSpaceAndTheClientIsNotifiedOnce) {
  broker_.handles.SetRoom(1);
  Publish("", "one", true);
  EXPECT_TRUE(is_sent_);
  Publish("", "one", true);
  EXPECT_FALSE(is_sent_);
  EXPECT_EQ(told_of_room_, 0);
  broker_.Run();
  EXPECT_EQ(told_of_room_, 1);
  EXPECT_EQ(confirmed_, 2u);
}

// The delayed copy has more queues than a publisher keeps handles.
TEST_F(PublisherTest, DelayedCopyWaitsBehindTheOther) {
  cluster::DeclareExchange late;
  late.vhost = "/";
  late.name = "late";
  late.type = "x-delayed-message";
  late.arguments.Set("x-delayed-type", "fanout");
  broker_.Apply(late);
  Bind("amq.fanout", "one");
  Bind("amq.fanout", "late", cluster::DestinationKind::kExchange);
  for (int i = 0; i < 40; ++i) {
    const std::string queue = "late" + std::to_string(i);
    Declare(queue);
    Bind("late", queue);
  }
  broker_.handles.SetRoom(1);
  Publish("", "one");
  amqp::Properties properties;
  properties.headers = amqp::Table{{"x-delay", 1000}};
  Publish("amq.fanout", "", false, properties);
  EXPECT_FALSE(is_sent_);
  broker_.Run();
  EXPECT_EQ(told_of_room_, 1);
  EXPECT_EQ(broker_.Ready("one"), 2u);
  broker_.Pass(absl::Seconds(2));
  EXPECT_EQ(broker_.Ready("late39"), 1u);
}

TEST_F(PublisherTest, MessagesAreSentTogetherOrNotAtAll) {
  const std::vector<OutgoingMessage> messages = {Outgoing("one"), Outgoing("two"), Outgoing("one")};
  broker_.handles.SetRoom(1);
  Publish("", "two", true);
  std::optional<bool> is_stored;
  publisher_.Commit(messages, [&](bool result) { is_stored = result; });
  EXPECT_EQ(is_stored, std::nullopt);
  broker_.Run();
  EXPECT_EQ(is_stored, true);
  EXPECT_EQ(confirmed_, 1u);
  EXPECT_EQ(broker_.Ready("one"), 2u);
  EXPECT_EQ(broker_.Ready("two"), 2u);
}

TEST_F(PublisherTest, StoppedPublisherReportsNothing) {
  broker_.handles.SetRoom(1);
  Publish("", "one", true);
  Publish("", "one", true);
  publisher_.Stop();
  broker_.Run();
  EXPECT_EQ(confirmed_, 0u);
  EXPECT_EQ(told_of_room_, 0);
  EXPECT_EQ(broker_.Ready("one"), 1u);
}

}  // namespace
}  // namespace warren::broker
