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
  void CheckAt(base::MonotonicTime at) override { check_at_ = at; }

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
    options.read_ahead_max = read_ahead_max_;
    options.timeout = timeout_;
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
  uint32_t read_ahead_max_ = 0;
  std::optional<queue::Span> timeout_;
  std::optional<base::MonotonicTime> check_at_;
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
  subscriber_.Recover();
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

// A consumer with a prefetch limit of 1 on a queue with the messages "1" to "100". Each delivery
// tag equals its message unless one was delivered again.
class ReadAheadTest : public SubscriberTest {
 protected:
  void Start(uint32_t read_ahead_max) {
    read_ahead_max_ = read_ahead_max;
    for (int number = 1; number <= 100; ++number) Publish(std::to_string(number));
    Consume(/*prefetch=*/1);
    ASSERT_THAT(Hear(), ElementsAre("start q", "1 1"));
  }
  // Acknowledges the latest message after `work`, and expects the next one.
  void Acknowledge(int times, absl::Duration work = absl::Milliseconds(1)) {
    for (int i = 0; i < times; ++i) {
      broker_.now = broker_.now + work;
      Settle(last_++, /*multiple=*/false, queue::Verdict::kSettle);
      ASSERT_THAT(Hear(), ElementsAre(Delivery(last_, last_)));
      ASSERT_EQ(subscriber_.unacknowledged(), 1u);
    }
  }
  static std::string Delivery(uint64_t tag, uint64_t message) {
    return std::to_string(tag) + " " + std::to_string(message);
  }
  size_t Kept() const { return subscriber_.Find("q")->read_ahead().size(); }
  void StartReadingAhead() {
    Start(8);
    Acknowledge(ReadAhead::kQuickTimes + 4);
    ASSERT_GT(Kept(), 0u);
  }
  // Expects that a new consumer gets the message after the latest one, for its first time.
  void ExpectNextMessageInQueue() {
    Consumer::Options options;
    options.tag = "other";
    options.prefetch = 1;
    subscriber_.Add(Handle(), std::move(options));
    EXPECT_THAT(Hear(), ElementsAre("start other", Delivery(last_ + 1, last_ + 1)));
    EXPECT_EQ(broker_.counters.redelivered, 0u);
  }

  uint64_t last_ = 1;
};

TEST_F(ReadAheadTest, QuickClientGetsItsNextMessageWithoutTheQueue) {
  StartReadingAhead();
  Settle(last_, /*multiple=*/false, queue::Verdict::kSettle);
  subscriber_.GrantCredit();
  EXPECT_THAT(heard_, ElementsAre(Delivery(last_ + 1, last_ + 1)));
}

TEST_F(ReadAheadTest, NothingIsReadAheadForASlowClient) {
  Start(8);
  Acknowledge(50, 2 * ReadAhead::kQuick);
  EXPECT_EQ(Kept(), 0u);
}

TEST_F(ReadAheadTest, NothingIsReadAheadIfItIsDisabled) {
  Start(0);
  Acknowledge(50);
  EXPECT_EQ(Kept(), 0u);
}

TEST_F(ReadAheadTest, MessagesReturnToTheQueueWhileTheClientIsBusy) {
  StartReadingAhead();
  ASSERT_EQ(check_at_, broker_.now + ReadAhead::kWaitMax);
  broker_.now = *check_at_;
  subscriber_.ReturnOverdue();
  EXPECT_THAT(Hear(), IsEmpty());
  ExpectNextMessageInQueue();
}

TEST_F(ReadAheadTest, ReturnedMessagesAreMarkedIfAnotherConsumerHasLaterOnes) {
  StartReadingAhead();
  Consumer::Options options;
  options.tag = "other";
  options.prefetch = 1;
  subscriber_.Add(Handle(), std::move(options));
  const uint64_t others_tag = last_ + 1;
  ASSERT_EQ(Hear().size(), 2u);
  Settle(last_, /*multiple=*/false, queue::Verdict::kSettle);
  ASSERT_EQ(Hear().size(), 1u);
  broker_.now = broker_.now + ReadAhead::kWaitMax;
  subscriber_.ReturnOverdue();
  Settle(others_tag, /*multiple=*/false, queue::Verdict::kSettle);
  ASSERT_EQ(Hear().size(), 1u);
  EXPECT_EQ(broker_.counters.redelivered, 1u);
}

TEST_F(ReadAheadTest, NothingIsReadAheadWithAShortTimeout) {
  timeout_ = queue::kSecond;
  Start(8);
  Acknowledge(50);
  EXPECT_EQ(Kept(), 0u);
}

TEST(ReadAheadVerdictTest, OnlyARecentGapInTheKeysMarksReturnedMessages) {
  ReadAhead ahead(8);
  const auto receive = [&ahead](uint64_t first, uint64_t last) {
    for (uint64_t key = first; key <= last; ++key) {
      replication::DeliveredMessage message;
      message.key = queue::OrderKey(key);
      ahead.OnReceived({&message, 1});
    }
    return ahead.verdict();
  };
  EXPECT_EQ(receive(1, 5), queue::Verdict::kUndelivered);
  EXPECT_EQ(receive(9000, 9000), queue::Verdict::kReturn);  // It has a higher priority.
  EXPECT_EQ(receive(6, 100), queue::Verdict::kUndelivered);
  EXPECT_EQ(receive(102, 110), queue::Verdict::kReturn);
}

TEST_F(ReadAheadTest, OrderIsKeptWhenTheClientBecomesSlowAndQuickAgain) {
  StartReadingAhead();
  Acknowledge(6, 2 * ReadAhead::kQuick);
  EXPECT_EQ(Kept(), 0u);
  Acknowledge(ReadAhead::kQuickTimes + 4);
  EXPECT_GT(Kept(), 0u);
}

TEST_F(ReadAheadTest, RequeuedMessageIsNotOvertaken) {
  StartReadingAhead();
  Settle(last_, /*multiple=*/false, queue::Verdict::kReturn);
  EXPECT_THAT(Hear(), ElementsAre(Delivery(last_ + 1, last_)));
}

TEST_F(ReadAheadTest, CancelledConsumerReturnsItsMessages) {
  StartReadingAhead();
  subscriber_.Find("q")->Cancel();
  EXPECT_THAT(Hear(), ElementsAre("end q"));
  ExpectNextMessageInQueue();
}

TEST_F(ReadAheadTest, ClosedChannelReturnsItsMessagesAsUndelivered) {
  StartReadingAhead();
  Settle(last_, /*multiple=*/false, queue::Verdict::kSettle);
  subscriber_.Stop();
  EXPECT_THAT(Hear(), IsEmpty());
  ExpectNextMessageInQueue();
}

}  // namespace
}  // namespace warren::broker
