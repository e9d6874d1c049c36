#include "broker/consuming/subscriber.h"

#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/messages/message.h"
#include "broker/testing/in_memory_broker.h"

namespace warren::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// A client that records its calls. The queue and its consumer are named "q".
class SubscriberTest : public ::testing::Test, public Subscriber::Listener {
 protected:
  SubscriberTest() {
    cluster::DeclareQueue declare;
    declare.vhost = "/";
    declare.name = "q";
    declare.members = {cluster::NodeId(1)};
    broker_.Apply(declare);
  }
  ~SubscriberTest() override { subscriber_.Stop(); }

  bool TakesMessages() const override { return takes_messages_; }
  void OnStarted(const Consumer& consumer) override { heard_.push_back("start " + consumer.tag()); }
  void OnDelivered(const Consumer&, amqp::DeliveryTag first,
                   std::span<const replication::DeliveredMessage> messages) override {
    for (const replication::DeliveredMessage& message : messages) {
      heard_.push_back(std::to_string(first.value()) + " " + std::string(message.content.view()));
      first = first + 1;
    }
  }
  void OnEnded(const Consumer& consumer, ConsumerEnd) override {
    heard_.push_back("end " + consumer.tag());
  }
  void OnSettledTooLate(const cluster::Queue&) override { heard_.push_back("too late"); }
  void FlushLater() override { wants_flush_ = true; }
  base::MonotonicTime Now() const override { return broker_.now; }

  void Publish(std::string_view content) {
    queue::NewMessage message;
    message.size = static_cast<uint32_t>(content.size());
    Handle()->Publish(nullptr, {}, std::move(message),
                      base::BytesChain(base::Bytes::Copy(content)));
  }
  void Consume(uint32_t prefetch = 0) {
    Consumer::Options options;
    options.tag = "q";
    options.prefetch = prefetch;
    subscriber_.Add(Handle(), std::move(options));
  }
  void Settle(uint64_t tag, bool multiple, queue::Verdict verdict) {
    subscriber_.Take(amqp::DeliveryTag(tag), multiple,
                     [&](const UnsettledRun& run) { subscriber_.Settle(run, verdict); });
  }
  // Runs until nothing is left to do, and returns the recorded calls.
  std::vector<std::string> Hear() {
    do {
      broker_.Run();
      wants_flush_ = false;
      subscriber_.ForgetEnded();
      subscriber_.SendSettlement();
      subscriber_.GrantCredit();
    } while (wants_flush_ || broker_.Turn());
    return std::exchange(heard_, {});
  }
  std::shared_ptr<QueueHandle> Handle() {
    return broker_.handles.Open(broker_.directory.Find("/", "q"));
  }

  testing::InMemoryBroker broker_;
  Subscriber subscriber_{this, &broker_.counters};
  bool takes_messages_ = true;
  bool wants_flush_ = false;
  std::vector<std::string> heard_;
};

TEST_F(SubscriberTest, DeliveryTagsAreConsecutive) {
  Publish("a");
  Publish("b");
  Consume();
  EXPECT_THAT(Hear(), ElementsAre("start q", "1 a", "2 b"));
  EXPECT_EQ(subscriber_.unacknowledged(), 2u);
}

TEST_F(SubscriberTest, ClientThatDoesNotReadGetsNothing) {
  takes_messages_ = false;
  Publish("a");
  Consume();
  EXPECT_THAT(Hear(), ElementsAre("start q"));
  takes_messages_ = true;
  EXPECT_THAT(Hear(), ElementsAre("1 a"));
}

TEST_F(SubscriberTest, AcknowledgementsAllowMoreMessages) {
  for (const char* content : {"a", "b", "c"}) Publish(content);
  Consume(/*prefetch=*/2);
  EXPECT_THAT(Hear(), ElementsAre("start q", "1 a", "2 b"));
  Settle(1, /*multiple=*/false, queue::Verdict::kSettle);
  EXPECT_THAT(Hear(), ElementsAre("3 c"));
  Settle(0, /*multiple=*/true, queue::Verdict::kSettle);
  EXPECT_THAT(Hear(), IsEmpty());
  EXPECT_EQ(subscriber_.unacknowledged(), 0u);
  EXPECT_EQ(broker_.counters.acknowledged, 3u);
}

TEST_F(SubscriberTest, ProgressHasTheAgeOfTheOldestMessageThatIsStillHeld) {
  Consume();
  Hear();
  broker_.now = broker_.now + absl::Seconds(100);  // Without messages, this is no silence.
  for (const char* content : {"a", "b", "c"}) {
    Publish(content);
    Hear();
    broker_.now = broker_.now + absl::Seconds(10);
  }
  ConsumerProgress progress = subscriber_.Progress().at(0);
  EXPECT_EQ(progress.oldest_age, absl::Seconds(30));
  EXPECT_EQ(progress.silence, absl::Seconds(30));
  EXPECT_EQ(progress.since_acknowledgement, std::nullopt);

  Settle(1, /*multiple=*/false, queue::Verdict::kSettle);
  Hear();
  broker_.now = broker_.now + absl::Seconds(1);
  progress = subscriber_.Progress().at(0);
  EXPECT_EQ(progress.delivered, 3u);
  EXPECT_EQ(progress.acknowledged, 1u);
  EXPECT_EQ(progress.unacknowledged, 2u);
  EXPECT_EQ(progress.oldest_age, absl::Seconds(21));
  EXPECT_EQ(progress.since_acknowledgement, absl::Seconds(1));
  EXPECT_EQ(progress.silence, absl::Seconds(1));
  EXPECT_EQ(progress.longest_silence, absl::Seconds(30));
}

TEST_F(SubscriberTest, RecoveredMessagesAreRedelivered) {
  Publish("a");
  Consume();
  Hear();
  subscriber_.Recover(queue::Verdict::kFail);
  EXPECT_THAT(Hear(), ElementsAre("2 a"));
}

TEST_F(SubscriberTest, StoppedSubscriberReturnsItsMessages) {
  Publish("a");
  Consume();
  Hear();
  subscriber_.Stop();
  EXPECT_THAT(Hear(), IsEmpty());
  EXPECT_EQ(broker_.Ready("q"), 1u);
}

// Otherwise a purge, `if-empty` and the next single active consumer would miss the other messages.
TEST_F(SubscriberTest, QuickClientTakesNoMoreThanItsPrefetchFromTheQueue) {
  constexpr uint64_t kMessages = 100;
  for (uint64_t i = 0; i < kMessages; ++i) Publish("m");
  Consume(/*prefetch=*/1);
  Hear();
  for (uint64_t tag = 1; tag < kMessages; ++tag) {
    ASSERT_EQ(broker_.Ready("q"), kMessages - tag);
    Settle(tag, /*multiple=*/false, queue::Verdict::kSettle);
    Hear();
  }
}

}  // namespace
}  // namespace warren::broker
