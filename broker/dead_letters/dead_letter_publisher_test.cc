#include "broker/dead_letters/dead_letter_publisher.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "gtest/gtest.h"

#include "broker/messages/message.h"
#include "broker/testing/in_memory_broker.h"
#include "cluster/catalog/catalog.h"
#include "cluster/catalog/codec/codec.h"
#include "protocols/amqp091/testing/test_client.h"
#include "replication/protocol/versions.h"

namespace warren::broker {
namespace {

using testing::HeardMessage;
using testing::InMemoryBroker;
using testing::TestClient;

constexpr std::string_view kSource = "source";
constexpr std::string_view kTarget = "target";

// Messages of the queue "source" expire after a second, and are published to "target" through
// amq.fanout.
class DeadLetterPublisherTest : public ::testing::Test {
 protected:
  DeadLetterPublisherTest() {
    Apply(Declare(kTarget, {}));
    Apply(Declare(kSource, {{"x-message-ttl", 1000}, {"x-dead-letter-exchange", "amq.fanout"}}));
    cluster::Binding binding;
    binding.vhost = "/";
    binding.source = "amq.fanout";
    binding.destination = std::string(kTarget);
    Apply(cluster::AddBinding{binding});
  }

  static cluster::DeclareQueue Declare(std::string_view name, amqp::Table arguments) {
    cluster::DeclareQueue declare;
    declare.vhost = "/";
    declare.name = std::string(name);
    declare.members = {cluster::NodeId(1)};
    declare.arguments = std::move(arguments);
    return declare;
  }
  void Apply(const cluster::Command& command) {
    std::vector<cluster::Change> changes;
    ASSERT_TRUE(catalog_.Apply(command, &changes).ok());
  }
  // A copy that can be changed without the checks of commands.
  std::unique_ptr<cluster::State> CopyState() const {
    return *cluster::DecodeSnapshot(cluster::EncodeSnapshot(catalog_.state()));
  }
  // Starts the broker with a snapshot of this state, and connects a client.
  void Start(const cluster::State& state) {
    auto restored = cluster::DecodeSnapshot(cluster::EncodeSnapshot(state));
    ASSERT_TRUE(restored.ok()) << restored.status();
    (*restored)->CheckInvariants();
    broker_.Restore(cluster::Catalog(*std::move(restored)));
    ASSERT_TRUE(client_.Open() && client_.OpenChannel(1));
  }
  void PublishToSource(int messages, size_t bytes) {
    const std::string properties = amqp::Properties().Encode();
    const base::Bytes body = base::Bytes::Adopt(std::string(bytes, 'x'));
    for (int i = 0; i < messages; ++i) {
      queue::NewMessage message;
      message.size = static_cast<uint32_t>(bytes);
      broker_.handles.Open(broker_.directory.Find("/", kSource))
          ->Publish(nullptr, {}, std::move(message),
                    PackMessage({.exchange = "", .routing_key = kSource, .properties = properties},
                                base::BytesChain(body)));
    }
    broker_.Run();
  }
  std::optional<HeardMessage> Get(std::string_view queue) {
    client_.Send(1, amqp::BasicGet{.queue = queue, .no_ack = true});
    return client_.NextMessage();
  }

  cluster::Catalog catalog_;
  InMemoryBroker broker_;
  TestClient client_{&broker_};
};

TEST_F(DeadLetterPublisherTest, TooLongStoredRoutingKeyIsShortened) {
  const auto state = CopyState();
  cluster::Queue queue = **state->FindQueue("/", std::string(kSource));
  amqp::Table arguments = queue.arguments.Unpack();
  arguments.Set("x-dead-letter-routing-key", std::string(300, 'k'));
  queue.arguments = arguments;
  state->PutQueue(std::make_shared<const cluster::Queue>(std::move(queue)));
  Start(*state);
  client_.Publish(1, "", kSource, "dies");
  broker_.Pass(absl::Seconds(2));
  const auto dead = Get(kTarget);
  ASSERT_TRUE(dead);
  EXPECT_EQ(dead->body, "dies");
  EXPECT_EQ(dead->routing_key, std::string(255, 'k'));
}

TEST_F(DeadLetterPublisherTest, PolicyWithATooLongRoutingKeyIsApplied) {
  const auto state = CopyState();
  cluster::Policy policy;
  policy.vhost = "/";
  policy.name = "p";
  policy.pattern = "^source$";
  policy.definition = {{"dead-letter-routing-key", std::string(70'000, 'k')}};
  state->PutPolicy(cluster::PolicyKind::kUser, std::make_shared<const cluster::Policy>(policy));
  Start(*state);
  client_.Publish(1, "", kSource, "dies");
  broker_.Pass(absl::Seconds(2));
  const auto dead = Get(kTarget);
  ASSERT_TRUE(dead);
  EXPECT_EQ(dead->routing_key, std::string(255, 'k'));
}

TEST_F(DeadLetterPublisherTest, MalformedHeadersAreRemoved) {
  Start(catalog_.state());
  // Content type and headers; the type of the header's value is unknown.
  const std::string properties("\xa0\0\4text\0\0\0\3\1k?", 14);
  base::BytesChain content =
      PackMessage({.exchange = "", .routing_key = kSource, .properties = properties},
                  base::BytesChain(base::Bytes::Copy("dies")));
  queue::NewMessage message;
  message.size = 4;
  broker_.handles.Open(broker_.directory.Find("/", kSource))
      ->Publish(nullptr, {}, std::move(message), std::move(content));
  broker_.Run();
  broker_.Pass(absl::Seconds(2));
  const auto dead = Get(kTarget);
  ASSERT_TRUE(dead);
  EXPECT_EQ(dead->body, "dies");
  EXPECT_EQ(dead->properties.content_type, "text");
  EXPECT_EQ(dead->properties.headers->Find("k"), nullptr);
  EXPECT_EQ(dead->properties.headers->Find("x-death")->AsArray()->size(), 1u);
}

// The dead-letter exchange forwards the message to another exchange, which delays it.
TEST_F(DeadLetterPublisherTest, DelayedExchangeAfterTheDeadLetterExchangeDelays) {
  Apply(Declare("late", {}));
  cluster::DeclareExchange declare;
  declare.vhost = "/";
  declare.name = "delays";
  declare.type = "x-delayed-message";
  declare.arguments = {{"x-delayed-type", "fanout"}};
  Apply(declare);
  cluster::AddBinding add;
  add.binding.vhost = "/";
  add.binding.source = "amq.fanout";
  add.binding.kind = cluster::DestinationKind::kExchange;
  add.binding.destination = "delays";
  Apply(add);
  add.binding.source = "delays";
  add.binding.kind = cluster::DestinationKind::kQueue;
  add.binding.destination = "late";
  Apply(add);
  Start(catalog_.state());

  amqp::Properties properties;
  properties.headers = amqp::Table{{"x-delay", 10'000}};
  client_.Publish(1, "", kSource, "dies", properties);
  broker_.Pass(absl::Seconds(2));
  EXPECT_EQ(Get(kTarget)->properties.headers->Find("x-delay")->AsInteger(), 10'000);
  EXPECT_EQ(broker_.Ready("late"), 0u);
  broker_.Pass(absl::Seconds(11));
  const auto late = Get("late");
  ASSERT_TRUE(late);
  EXPECT_EQ(late->properties.headers->Find("x-delay")->AsInteger(), -10'000);
  EXPECT_EQ(late->properties.headers->Find("x-death")->AsArray()->size(), 1u);
}

TEST_F(DeadLetterPublisherTest, BurstIsNotDroppedWhileTheTargetAcceptsMessages) {
  Start(catalog_.state());
  PublishToSource(10, DeadLetterPublisher::kWaitingBytesMax / 8);
  broker_.handles.SetRoom(1);
  broker_.Pass(absl::Seconds(2));
  EXPECT_EQ(broker_.Ready(kTarget), 10u);
  EXPECT_TRUE(broker_.dead_letters().HasRoom());
}

TEST_F(DeadLetterPublisherTest, UnavailableTargetBlocksOthersOnlyBriefly) {
  EXPECT_FALSE(DeadLetterPublisher().HasRoom());  // Begin() was not called.
  Start(catalog_.state());
  PublishToSource(1, DeadLetterPublisher::kRoomBytes);
  broker_.handles.SetRoom(0);
  broker_.Pass(absl::Seconds(2));
  EXPECT_FALSE(broker_.dead_letters().HasRoom());
  broker_.Pass(absl::Seconds(6));
  EXPECT_TRUE(broker_.dead_letters().HasRoom());

  broker_.handles.SetRoom(SIZE_MAX);
  PublishToSource(8, DeadLetterPublisher::kWaitingBytesMax / 8);
  broker_.handles.SetRoom(0);
  broker_.Pass(absl::Seconds(2));
  EXPECT_EQ(broker_.counters.dead_letters_unroutable, 1u);
}

TEST_F(DeadLetterPublisherTest, ContentsThatAreBeingReadTakeRoom) {
  DeadLetterPublisher publisher;
  publisher.Begin({});
  std::shared_ptr<void> first = publisher.Reserve(DeadLetterPublisher::kMovingBytesMax - 1);
  EXPECT_TRUE(publisher.HasRoom());
  const std::shared_ptr<void> second = publisher.Reserve(1);
  EXPECT_FALSE(publisher.HasRoom());
  first = nullptr;
  EXPECT_TRUE(publisher.HasRoom());
}

TEST_F(DeadLetterPublisherTest, RefusedDeadLettersAreCounted) {
  Apply(Declare("full", {{"x-max-length", 1}, {"x-overflow", "reject-publish"}}));
  cluster::Binding binding;
  binding.vhost = "/";
  binding.source = "amq.fanout";
  binding.destination = "full";
  Apply(cluster::AddBinding{binding});
  Start(catalog_.state());
  PublishToSource(3, 10);
  broker_.Pass(absl::Seconds(2));
  EXPECT_EQ(broker_.Ready(kTarget), 3u);
  EXPECT_EQ(broker_.Ready("full"), 1u);
  EXPECT_EQ(broker_.counters.dead_letters_unroutable, 2u);
}

// A queue with at-least-once dead-lettering, whose dead-letter exchange does not exist.
TEST_F(DeadLetterPublisherTest, QueueLearnsWhichDeadLettersWereConfirmed) {
  Apply(Declare("careful", {{"x-queue-type", "quorum"},
                            {"x-message-ttl", 1000},
                            {"x-overflow", "reject-publish"},
                            {"x-dead-letter-strategy", "at-least-once"},
                            {"x-dead-letter-exchange", "later"}}));
  Start(catalog_.state());
  const auto kept = [this] {
    const auto queue = broker_.directory.Find("/", "careful");
    return broker_.handles.Find(queue->group)->GetCounts().dead_letters;
  };
  client_.Publish(1, "", "careful", "waits");
  broker_.Pass(absl::Seconds(2));
  EXPECT_EQ(kept(), 1u);
  broker_.Pass(absl::Minutes(2));  // Several attempts fail.
  EXPECT_EQ(broker_.losses.deaths().quorum[2].Sum(), 0u);
  client_.Call<amqp::ExchangeDeclareOk>(
      1, amqp::ExchangeDeclare{.exchange = "later", .type = "fanout"});
  client_.Call<amqp::QueueBindOk>(1, amqp::QueueBind{.queue = kTarget, .exchange = "later"});
  broker_.Pass(absl::Minutes(2));
  EXPECT_EQ(Get(kTarget)->body, "waits");
  EXPECT_EQ(kept(), 0u);
  EXPECT_EQ(broker_.losses.deaths().quorum[2].Sum(), 1u);
}

TEST_F(DeadLetterPublisherTest, FullTargetCausesNoFurtherCopiesInTheOthers) {
  Apply(Declare("careful", {{"x-queue-type", "quorum"},
                            {"x-message-ttl", 1000},
                            {"x-overflow", "reject-publish"},
                            {"x-dead-letter-strategy", "at-least-once"},
                            {"x-dead-letter-exchange", "amq.fanout"}}));
  Apply(Declare("full", {{"x-max-length", 1}, {"x-overflow", "reject-publish"}}));
  Start(catalog_.state());
  client_.Call<amqp::QueueBindOk>(1, amqp::QueueBind{.queue = "full", .exchange = "amq.fanout"});
  const auto counts = [this](std::string_view name) {
    return broker_.handles.Find(broker_.directory.Find("/", name)->group)->GetCounts();
  };
  client_.Publish(1, "", "full", "earlier");
  for (const char* const body : {"first", "second"}) client_.Publish(1, "", "careful", body);
  for (int minute = 0; minute < 15; ++minute) broker_.Pass(absl::Minutes(1));
  EXPECT_EQ(counts("careful").dead_letters, 2u);
  EXPECT_EQ(Get("full")->body, "earlier");
  for (int minute = 0; minute < 3; ++minute) broker_.Pass(absl::Minutes(1));
  EXPECT_EQ(counts("careful").dead_letters, 1u);
  client_.Call<amqp::QueueUnbindOk>(1,
                                    amqp::QueueUnbind{.queue = "full", .exchange = "amq.fanout"});
  for (int minute = 0; minute < 3; ++minute) broker_.Pass(absl::Minutes(1));
  EXPECT_EQ(counts("careful").dead_letters, 0u);
  EXPECT_EQ(counts("full").total(), 1u);
  EXPECT_EQ(counts(kTarget).total(), 2u);
}

TEST(ServedTargetsTest, OnlyASourceWithManyRecentRefusalsWaits) {
  const raft::GroupId large(1), small(2), target(3);
  const base::MonotonicTime now;
  ServedTargets served;
  served.Put({small, queue::OrderKey(1)}, {target}, now);
  for (uint64_t key = 1; key <= 40'000; ++key)
    served.Put({large, queue::OrderKey(key)}, {target}, now);
  const queue::OrderKey next(50'000);
  EXPECT_TRUE(served.MustWait({large, next}, now));
  EXPECT_FALSE(served.MustWait({large, queue::OrderKey(1)}, now));
  EXPECT_FALSE(served.MustWait({small, next}, now));
  EXPECT_FALSE(served.MustWait({large, next}, now + absl::Minutes(2)));
}

TEST_F(DeadLetterPublisherTest, SiteThatHandsOverLeavesDeadLettersInTheirQueue) {
  Apply(Declare("careful", {{"x-queue-type", "quorum"},
                            {"x-message-ttl", 1000},
                            {"x-overflow", "reject-publish"},
                            {"x-dead-letter-strategy", "at-least-once"},
                            {"x-dead-letter-exchange", "amq.fanout"}}));
  Apply(cluster::SetClusterSettings{{.protocol = replication::kProtocolCopies}});
  Start(catalog_.state());
  client_.Publish(1, "", "careful", "waits");
  cluster::Site site;
  site.version = 1;
  site.role = cluster::SiteRole::kHandingOver;
  broker_.Apply(cluster::PutSite{site});
  broker_.Pass(absl::Seconds(2));
  const auto queue = broker_.directory.Find("/", "careful");
  EXPECT_EQ(broker_.handles.Find(queue->group)->GetCounts().dead_letters, 1u);
  EXPECT_EQ(broker_.Ready(kTarget), 0u);
}

}  // namespace
}  // namespace warren::broker
