// When a session sends its consumers' settlements.
#include "gmock/gmock.h"

#include "replication/session/session.h"
#include "replication/session/testing/session_fixture.h"

namespace warren::replication::session_settle_test {
namespace {

using ::testing::ElementsAre;

using SessionSettleTest = SessionFixture;

TEST_F(SessionSettleTest, AdjacentSettlementsBecomeOneRange) {
  AttachWithConsumer();
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(5), OrderKey(5)});
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(6), OrderKey(6)});
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(7), OrderKey(900)});  // Not held.
  session_->Flush();
  ASSERT_EQ(host_.sent.size(), 1u);
  const auto& settle = std::get<queue::Settle>(host_.sent[0].parsed);
  ASSERT_EQ(settle.settlements.size(), 1u);
  EXPECT_EQ(settle.settlements[0].keys, (queue::KeyRange{OrderKey(5), OrderKey(6)}));
}

constexpr absl::Duration kSettleTimeout = absl::Milliseconds(5);

SessionConfig ConfigWithLongTimeouts() {
  SessionConfig config;
  config.settle_delay = kSettleTimeout;
  return config;
}

TEST_F(SessionSettleTest, SettlementsWaitBrieflyForMore) {
  Open(ConfigWithLongTimeouts());
  AttachWithConsumer(0);
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(5), OrderKey(5)});
  session_->Flush();
  EXPECT_TRUE(host_.sent.empty());
  EXPECT_EQ(session_->NextDeadline(), host_.now + kSettleTimeout);
  PassTime(kSettleTimeout / 2);
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(6), OrderKey(6)});
  session_->Flush();
  EXPECT_TRUE(host_.sent.empty());
  PassTime(kSettleTimeout / 2);
  ASSERT_EQ(host_.sent.size(), 1u);
  const auto& settle = std::get<queue::Settle>(host_.sent[0].parsed);
  EXPECT_EQ(settle.settlements[0].keys, (queue::KeyRange{OrderKey(5), OrderKey(6)}));
}

TEST_F(SessionSettleTest, SettlementsAreDueTogetherWithWaitingBatches) {
  SessionConfig config = ConfigWithLongTimeouts();
  config.batch_interval = absl::Milliseconds(2);
  Open(config);
  AttachWithConsumer(0);
  const base::MonotonicTime second = base::MonotonicTime() + absl::Hours(1000);
  host_.now = second + absl::Microseconds(300);
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(5), OrderKey(5)});
  session_->Flush();
  EXPECT_EQ(session_->NextDeadline(), second + absl::Milliseconds(4));
}

TEST_F(SessionSettleTest, SettlementsAreDueAtAMultipleOfTheirDelay) {
  SessionConfig config = ConfigWithLongTimeouts();
  config.settle_delay = absl::Milliseconds(100);
  config.batch_interval = absl::Milliseconds(2);
  Open(config);
  AttachWithConsumer(0);
  const base::MonotonicTime second = base::MonotonicTime() + absl::Hours(1000);
  host_.now = second + absl::Milliseconds(77);
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(5), OrderKey(5)});
  session_->Flush();
  EXPECT_EQ(session_->NextDeadline(), second + absl::Milliseconds(100));
}

TEST_F(SessionSettleTest, SettlementsAreSentWithOtherCommands) {
  Open(ConfigWithLongTimeouts());
  AttachWithConsumer(0);
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(5), OrderKey(5)});
  session_->GrantCredit(kConsumer, 1, false);
  session_->Flush();
  EXPECT_EQ(host_.sent.size(), 2u);
}

TEST_F(SessionSettleTest, MessagesReturnBeforeNewCreditIsGranted) {
  Open(ConfigWithLongTimeouts());
  AttachWithConsumer(0);
  session_->Settle(kConsumer, queue::Verdict::kReturn, {OrderKey(5), OrderKey(5)});
  session_->GrantCredit(kConsumer, 1, false);
  session_->Flush();
  ASSERT_EQ(host_.sent.size(), 2u);
  EXPECT_TRUE(std::holds_alternative<queue::Settle>(host_.sent[0].parsed));
  EXPECT_TRUE(std::holds_alternative<queue::GrantCredit>(host_.sent[1].parsed));
}

// Otherwise a crash could repeat more messages than the consumer's prefetch.
TEST_F(SessionSettleTest, DelayedAcknowledgementsPrecedeTheCreditThatTheyFree) {
  SessionConfig config = ConfigWithLongTimeouts();
  config.settle_delay = absl::Milliseconds(100);
  Open(config);
  AttachWithConsumer(0);
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(5), OrderKey(5)});
  session_->GrantCredit(kConsumer, 1, false);
  session_->Flush();
  ASSERT_EQ(host_.sent.size(), 2u);
  EXPECT_TRUE(std::holds_alternative<queue::Settle>(host_.sent[0].parsed));
  EXPECT_TRUE(std::holds_alternative<queue::GrantCredit>(host_.sent[1].parsed));
}

TEST_F(SessionSettleTest, AttachmentReportsLateSettlements) {
  Open(ConfigWithLongTimeouts());
  AttachWithConsumer(0);
  EXPECT_TRUE(session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(5), OrderKey(5)}));
  EXPECT_FALSE(session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(5), OrderKey(5)}));
  session_->CatchUp();
  session_->Flush();
  Outcome outcome = Next(1, 3);  // The consumer timed out before the queue received the settlement.
  outcome.consumers = {{.consumer = kConsumer, .kind = queue::ConsumerEventKind::kTimedOut}};
  outcome.applied = SessionNumber(2);
  Hear(NodeId(1), std::move(outcome));
  EXPECT_THAT(listener_.caught_up, ElementsAre(false));
}

TEST_F(SessionSettleTest, ANewLeaderRevealsLateSettlements) {
  AttachWithConsumer(0);
  const auto settle_and_move = [this](uint64_t key, uint64_t epoch,
                                      std::vector<KnownConsumer> known) {
    session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(key), OrderKey(key)});
    session_->CatchUp();
    session_->Flush();
    Hear(NodeId(epoch - 1), Refused(epoch - 1, SessionRefusal::kNotLeader, 0, NodeId(epoch)));
    Attached(NodeId(epoch), epoch, /*number=*/epoch, std::move(known));
  };
  settle_and_move(5, 2, {{.consumer = kConsumer}});
  settle_and_move(6, 3, {});  // The queue has evicted the consumer, maybe before the settlement.
  EXPECT_THAT(listener_.caught_up, ElementsAre(true, false));
}

TEST_F(SessionSettleTest, AwaitedSettlementIsSentImmediately) {
  Open(ConfigWithLongTimeouts());
  AttachWithConsumer(0);
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(5), OrderKey(5)});
  session_->Settle(kConsumer, queue::Verdict::kReturn, {OrderKey(6), OrderKey(6)});
  session_->Flush();
  ASSERT_EQ(host_.sent.size(), 1u);
  EXPECT_EQ(std::get<queue::Settle>(host_.sent[0].parsed).settlements.size(), 2u);

  Open(ConfigWithLongTimeouts());
  AttachWithConsumer(10);  // The queue sends no more messages than that.
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(5), OrderKey(5)});
  session_->Flush();
  EXPECT_EQ(host_.sent.size(), 1u);
}

TEST_F(SessionSettleTest, NextSettlementHasNoDeadlineWhileOneIsPending) {
  Open(ConfigWithLongTimeouts());
  AttachWithConsumer(0);
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(5), OrderKey(5)});
  PassTime(kSettleTimeout);
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(6), OrderKey(6)});
  PassTime(2 * kSettleTimeout);
  EXPECT_EQ(host_.sent.size(), 1u);
  EXPECT_GT(session_->NextDeadline(), host_.now);  // The deadline for the answer.
  Outcome outcome = Next(1, 3);
  outcome.applied = SessionNumber(2);
  Hear(NodeId(1), std::move(outcome));
  EXPECT_EQ(host_.sent.size(), 2u);
}

TEST_F(SessionSettleTest, RequestedSettlementsWaitNeitherForTheDelayNorForEarlierOnes) {
  Open(ConfigWithLongTimeouts());
  AttachWithConsumer(0);
  for (const uint64_t key : {5U, 6U}) {
    session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(key), OrderKey(key)});
    session_->SendSettlements();
    session_->Flush();
  }
  EXPECT_EQ(host_.sent.size(), 2u);
}

TEST_F(SessionSettleTest, SettlementOfAConsumerWithAShortTimeoutIsSentImmediately) {
  Open(ConfigWithLongTimeouts());
  AttachWithConsumer(0, /*timeout=*/100 * queue::kMillisecond);
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(5), OrderKey(5)});
  session_->Flush();
  EXPECT_EQ(host_.sent.size(), 1u);
}

TEST_F(SessionSettleTest, CurrentTimeoutOfTheQueueAppliesUnlessTheConsumerHasItsOwn) {
  const auto is_sent_at_once = [this](std::optional<queue::Span> own_timeout) {
    Open(ConfigWithLongTimeouts());
    AttachWithConsumer(0, own_timeout);
    session_->SetConsumerTimeout(100 * queue::kMillisecond);
    session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(5), OrderKey(5)});
    session_->Flush();
    return !host_.sent.empty();
  };
  EXPECT_TRUE(is_sent_at_once(std::nullopt));
  EXPECT_FALSE(is_sent_at_once(queue::kSecond));
  EXPECT_FALSE(is_sent_at_once(queue::Span{0}));
}

TEST_F(SessionSettleTest, SettlementOfACancelledConsumerIsSentImmediately) {
  Open(ConfigWithLongTimeouts());
  AttachWithConsumer(0);
  session_->CancelConsumer(kConsumer);
  session_->Flush();
  host_.Take();
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(5), OrderKey(6)});
  session_->Flush();
  EXPECT_EQ(host_.sent.size(), 1u);
}

// The queue has deleted the message, so a new epoch would lose it.
TEST_F(SessionSettleTest, GetWithoutAcknowledgementWaitsForItsMessage) {
  Attached(NodeId(1), 1, 0);
  session_->Get(/*auto_settle=*/true);
  session_->Flush();
  Outcome outcome = Next(1, 2);
  outcome.applied = SessionNumber(1);
  outcome.gets.push_back({.number = SessionNumber(1), .found = true, .key = OrderKey(1)});
  Hear(NodeId(1), outcome);
  host_.Take();
  for (const int seconds : {2, 4, 8}) {
    PassTime(absl::Seconds(seconds));
    EXPECT_TRUE(host_.Take().empty());
  }
  PassTime(absl::Seconds(16));
  EXPECT_TRUE(std::holds_alternative<queue::AttachSession>(host_.Take().at(0).parsed));
}

}  // namespace
}  // namespace warren::replication::session_settle_test
