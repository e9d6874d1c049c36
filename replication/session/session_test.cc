#include "replication/session/session.h"

#include "replication/session/testing/session_fixture.h"

namespace warren::replication::session_test {
namespace {

using SessionTest = SessionFixture;

// ---- Flushing ---------------------------------------------------------------------------------

TEST_F(SessionTest, RequestsOneFlushForSeveralCommands) {
  Attached(NodeId(1), 1, 0);
  host_.wanted_flushes = 0;
  Publish("a");
  Publish("b");
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(1), OrderKey(1)});
  EXPECT_EQ(host_.wanted_flushes, 1);
  session_->Flush();
  EXPECT_EQ(host_.wanted_flushes, 1);
  Publish("c");
  EXPECT_EQ(host_.wanted_flushes, 2);
}

// ---- Batches ----------------------------------------------------------------------------------

TEST_F(SessionTest, PublishesAreBatchedWhileOneIsPending) {
  Attached(NodeId(1), 1, 0);
  host_.Take();
  Publish("a");
  session_->Flush();
  Publish("b");
  Publish("c");
  session_->Flush();
  ASSERT_EQ(host_.sent.size(), 1u);
  Outcome outcome = Next(1, 2);
  outcome.applied = SessionNumber(1);
  outcome.published = {{.number = SessionNumber(1), .refused = {}}};
  Hear(NodeId(1), std::move(outcome));
  ASSERT_EQ(host_.sent.size(), 2u);
  EXPECT_EQ(std::get<queue::Publish>(host_.sent[1].parsed).messages.size(), 2u);
  EXPECT_EQ(std::get<queue::Publish>(host_.sent[1].parsed).stamp.answered, SessionNumber(1));
}

TEST_F(SessionTest, FullBatchIsSentImmediately) {
  Attached(NodeId(1), 1, 0);
  host_.Take();
  for (int i = 0; i < 256; ++i) Publish("a");
  ASSERT_EQ(host_.sent.size(), 1u);
  Publish(std::string(64 * 1024, 'x'));
  EXPECT_EQ(host_.sent.size(), 2u);
}

// ---- Members ------------------------------------------------------------------------------------

TEST_F(SessionTest, NewMembersAreUsedWhenTheLeaderFails) {
  Attached(NodeId(1), 1, 0);
  session_->SetMembers({NodeId(4), NodeId(5)});
  EXPECT_EQ(session_->leader(), NodeId(1));
  host_.Take();
  session_->OnNode(NodeId(1), NodeNews::kSuspected);
  ASSERT_EQ(host_.sent.size(), 1u);
  EXPECT_EQ(host_.sent[0].to, NodeId(4));
}

// ---- Outcomes -----------------------------------------------------------------------------------

TEST_F(SessionTest, EachMessageHasOneOutcome) {
  Attached(NodeId(1), 1, 0);
  for (int i = 0; i < 4; ++i) Publish("a");
  session_->Flush();
  Outcome outcome = Next(1, 2);
  outcome.applied = SessionNumber(1);
  outcome.published = {
      {.number = SessionNumber(1), .refused = {{.slot = 1, .reason = queue::Refusal::kLength}}}};
  Hear(NodeId(1), std::move(outcome));
  using Kind = PublishOutcome::Kind;
  const std::vector<PublishOutcome> expected = {
      {PublishId(1), PublishId(1), Kind::kConfirmed, queue::Refusal::kNone},
      {PublishId(2), PublishId(2), Kind::kRefused, queue::Refusal::kLength},
      {PublishId(3), PublishId(4), Kind::kConfirmed, queue::Refusal::kNone}};
  EXPECT_EQ(listener_.published, expected);
  Outcome repeated = Next(1, 3);
  repeated.published = {{.number = SessionNumber(1), .refused = {}}};
  Hear(NodeId(1), std::move(repeated));
  EXPECT_EQ(listener_.published.size(), 3u);
}

TEST_F(SessionTest, RefusesBeyondItsLimitsAndReportsFreeSpace) {
  SessionConfig config;
  config.unresolved_bytes_max = 10;
  Open(config);
  Attached(NodeId(1), 1, 0);
  EXPECT_NE(Publish("0123456789"), PublishId());
  EXPECT_EQ(Publish("x"), PublishId());
  session_->Flush();
  Outcome outcome = Next(1, 2);
  outcome.applied = SessionNumber(1);
  outcome.published = {{.number = SessionNumber(1), .refused = {}}};
  Hear(NodeId(1), std::move(outcome));
  EXPECT_EQ(listener_.room, 1);
  EXPECT_EQ(Publish("x"), PublishId(2));
}

TEST_F(SessionTest, ClosingSessionRefusesPublishes) {
  SessionConfig config;
  config.unresolved_bytes_max = 1;
  Open(config);
  Attached(NodeId(1), 1, 0);
  Publish("a");
  EXPECT_EQ(Publish("b"), PublishId());
  session_->Flush();
  Outcome outcome = Next(1, 2);
  outcome.applied = SessionNumber(1);
  outcome.published = {{.number = SessionNumber(1), .refused = {}}};
  outcome.fate = SessionEnd::kTimedOut;
  Hear(NodeId(1), std::move(outcome));
  EXPECT_EQ(listener_.ended.size(), 1u);
  EXPECT_EQ(listener_.room, 0);
}

// ---- Change of leader -------------------------------------------------------------------------

TEST_F(SessionTest, FollowsTheHintToTheLeader) {
  EXPECT_EQ(host_.Take().at(0).to, NodeId(1));
  Hear(NodeId(1), Refused(1, SessionRefusal::kNotLeader, 0, NodeId(3)));
  const std::vector<FakeSessionHost::Sent> sent = host_.Take();
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].to, NodeId(3));
  EXPECT_EQ(sent[0].command.epoch, SessionEpoch(2));
}

TEST_F(SessionTest, HintToAnUnavailableNodeIsIgnored) {
  host_.Take();
  host_.suspected.insert(NodeId(3));
  Hear(NodeId(1), Refused(1, SessionRefusal::kNotLeader, 0, NodeId(3)));
  EXPECT_TRUE(host_.Take().empty());
  PassTime(absl::Milliseconds(10));
  EXPECT_EQ(host_.Take().at(0).to, NodeId(2));
}

TEST_F(SessionTest, FindsALeaderThatWasAskedBefore) {
  Hear(NodeId(1), Refused(1, SessionRefusal::kNotLeader));
  PassTime(absl::Milliseconds(10));
  host_.Take();  // The session waits for the answer of another member.
  Hear(NodeId(1), Refused(1, SessionRefusal::kAttachFirst));
  const std::vector<FakeSessionHost::Sent> sent = host_.Take();
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].to, NodeId(1));
  EXPECT_EQ(sent[0].command.epoch, SessionEpoch(3));
  Hear(NodeId(9), Refused(1, SessionRefusal::kAttachFirst));  // Not a member of the group.
  EXPECT_TRUE(host_.Take().empty());
}

TEST_F(SessionTest, WithoutAHintAsksTheNextTrustedMemberLater) {
  host_.Take();
  host_.suspected.insert(NodeId(2));
  Hear(NodeId(1), Refused(1, SessionRefusal::kNotLeader));
  EXPECT_TRUE(host_.Take().empty());
  PassTime(absl::Seconds(1));
  EXPECT_EQ(host_.Take().at(0).to, NodeId(3));
}

TEST_F(SessionTest, SilentLeaderIsAbandoned) {
  Attached(NodeId(1), 1, 0);
  Publish("a");
  session_->Flush();
  host_.Take();
  PassTime(absl::Seconds(2));
  const std::vector<FakeSessionHost::Sent> sent = host_.Take();
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_TRUE(std::holds_alternative<queue::AttachSession>(sent[0].parsed));
  EXPECT_EQ(sent[0].to, NodeId(2));
}

// A new epoch would lose the message, which the queue deletes when it executes the command.
TEST_F(SessionTest, SlowLeaderIsProbedForMessagesWithoutAcknowledgement) {
  Attached(NodeId(1), 1, 0);
  session_->Get(/*auto_settle=*/true);
  session_->Flush();
  host_.Take();
  const auto command_after = [this](int seconds) {
    PassTime(absl::Seconds(seconds));
    session_->Flush();
    return host_.Take().at(0).parsed;
  };
  EXPECT_TRUE(std::holds_alternative<queue::Get>(command_after(2)));
  Hear(NodeId(1), Next(1, 2));
  EXPECT_TRUE(std::holds_alternative<queue::Get>(command_after(4)));
  EXPECT_TRUE(std::holds_alternative<queue::AttachSession>(command_after(8)));
}

// A message of 64 MiB was sent and written again if it took longer than two seconds.
TEST_F(SessionTest, LeaderGetsMoreTimeForALargeMessage) {
  Attached(NodeId(1), 1, 0);
  Publish(std::string(SessionConfig().message_bytes_max, 'x'));
  session_->Flush();
  host_.Take();
  PassTime(absl::Seconds(2));
  EXPECT_TRUE(host_.Take().empty());
  PassTime(absl::Seconds(2));
  EXPECT_EQ(host_.Take().size(), 1u);
}

TEST_F(SessionTest, LeaderThatOnlyDeliversGetsMoreTimeForCommands) {
  Attached(NodeId(1), 1, 0);
  Publish("a");
  session_->Flush();
  PassTime(absl::Seconds(2));
  Attached(NodeId(2), 2, 0);
  Hear(NodeId(2), Next(2, 2));
  host_.Take();
  PassTime(absl::Seconds(2));
  EXPECT_TRUE(host_.Take().empty());
  PassTime(absl::Seconds(2));
  EXPECT_EQ(host_.Take().size(), 1u);
}

TEST_F(SessionTest, ReturningMemberIsAskedImmediately) {
  Attached(NodeId(1), 1, 0);
  session_->OnNode(NodeId(1), NodeNews::kSuspected);
  for (int i = 0; i < 10; ++i) PassTime(absl::Seconds(1));  // No member answers.
  host_.Take();
  session_->OnNode(NodeId(2), NodeNews::kTrusted);
  const std::vector<FakeSessionHost::Sent> sent = host_.Take();
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_TRUE(std::holds_alternative<queue::AttachSession>(sent[0].parsed));
  EXPECT_EQ(sent[0].to, NodeId(2));
}

// Otherwise a session that resends more than its leader can process in time would resend it again
// and again.
TEST_F(SessionTest, TimeoutsIncrease) {
  Attached(NodeId(1), 1, 0);
  Publish("a");
  session_->Flush();
  PassTime(absl::Seconds(2));
  Attached(NodeId(2), 2, 0);
  session_->Flush();
  host_.Take();
  PassTime(absl::Seconds(3));
  EXPECT_TRUE(host_.Take().empty());
  PassTime(absl::Seconds(1));
  EXPECT_FALSE(host_.Take().empty());
}

TEST_F(SessionTest, NextLeaderGetsUnconfirmedCommands) {
  Attached(NodeId(1), 1, 0);
  Publish("a");
  session_->Flush();
  session_->AttachConsumer(kConsumer, {.prefetch = 1});
  session_->Flush();
  host_.Take();
  session_->OnNode(NodeId(1), NodeNews::kSuspected);
  Attached(NodeId(2), 2, 1);  // The publish was executed, but its outcome is unknown.
  std::vector<FakeSessionHost::Sent> sent = host_.Take();
  ASSERT_EQ(sent.size(), 3u);
  EXPECT_TRUE(sent[1].command.again);
  EXPECT_EQ(std::get<queue::Publish>(sent[1].parsed).stamp.epoch, SessionEpoch(2));
  EXPECT_EQ(std::get<queue::Publish>(sent[1].parsed).stamp.number, SessionNumber(1));
  EXPECT_FALSE(sent[2].command.again);
  EXPECT_TRUE(std::holds_alternative<queue::AttachConsumer>(sent[2].parsed));
  EXPECT_TRUE(listener_.published.empty());
}

TEST_F(SessionTest, PresentsHeldMessagesButNotReturnedOnes) {
  AttachWithConsumer();
  session_->Settle(kConsumer, queue::Verdict::kReturn, {OrderKey(5), OrderKey(5)});
  session_->OnNode(NodeId(1), NodeNews::kSuspected);
  const auto attach = std::get<queue::AttachSession>(host_.Take().at(0).parsed);
  ASSERT_EQ(attach.held.size(), 1u);
  EXPECT_EQ(attach.held[0].keys, (std::vector<queue::KeyRange>{{OrderKey(6), OrderKey(6)}}));

  // The queue has not received the return, so it redelivers the message unnecessarily.
  Attached(NodeId(2), 2, 1, {{.consumer = kConsumer}});
  Outcome outcome = Next(2, 2);
  outcome.deliveries = {{.consumer = kConsumer, .again = true, .messages = {{.key = OrderKey(5)}}}};
  Hear(NodeId(2), std::move(outcome));
  EXPECT_EQ(listener_.delivered.size(), 2u);
}

TEST_F(SessionTest, LostLeasesAreReportedUnlessSettled) {
  AttachWithConsumer();
  session_->Settle(kConsumer, queue::Verdict::kSettle, {OrderKey(5), OrderKey(5)});
  session_->Flush();
  Outcome outcome = Next(1, 3);
  outcome.lost = {{.consumer = kConsumer, .keys = {OrderKey(5), OrderKey(6)}}};
  Hear(NodeId(1), std::move(outcome));
  EXPECT_EQ(listener_.lost, (std::vector<queue::KeyRange>{{OrderKey(6), OrderKey(6)}}));
}

TEST_F(SessionTest, LostEventsAreReplacedWhenAttaching) {
  AttachWithConsumer();
  session_->OnNode(NodeId(1), NodeNews::kBroken);
  Attached(NodeId(1), 2, 1, {});
  EXPECT_EQ(listener_.consumers.back(), queue::ConsumerEventKind::kTimedOut);
}

// Otherwise the client would take the queue for empty, and get messages without credit.
TEST_F(SessionTest, DrainEndsAfterItsMessagesAlthoughTheirOutcomeWasLost) {
  AttachWithConsumer(0);
  session_->GrantCredit(kConsumer, 5, /*drain=*/true);
  session_->Flush();
  session_->OnNode(NodeId(1), NodeNews::kSuspected);
  host_.Take();
  listener_.consumers.clear();

  Attached(NodeId(2), 2, 2, {{.consumer = kConsumer}});
  EXPECT_TRUE(listener_.consumers.empty());
  ASSERT_EQ(host_.sent.size(), 1u);
  const auto& drain = std::get<queue::GrantCredit>(host_.sent[0].parsed);
  EXPECT_TRUE(drain.drain);
  EXPECT_EQ(drain.credit, 0u);

  Outcome messages = Next(2, 2);
  messages.deliveries = {
      {.consumer = kConsumer, .again = true, .messages = {{.key = OrderKey(7)}}}};
  Hear(NodeId(2), std::move(messages));
  EXPECT_EQ(listener_.delivered.back().key, OrderKey(7));
  EXPECT_TRUE(listener_.consumers.empty());

  Outcome end = Next(2, 3);
  end.applied = SessionNumber(3);
  end.consumers = {{.consumer = kConsumer, .kind = queue::ConsumerEventKind::kDrained}};
  Hear(NodeId(2), std::move(end));
  EXPECT_EQ(listener_.consumers, std::vector{queue::ConsumerEventKind::kDrained});
}

TEST_F(SessionTest, GapInTheOutcomesCausesAnAttachment) {
  Attached(NodeId(1), 1, 0);
  host_.Take();
  Hear(NodeId(1), Next(1, 3));
  EXPECT_EQ(host_.Take().at(0).command.epoch, SessionEpoch(2));
}

TEST_F(SessionTest, BusyLeaderGetsMoreTime) {
  Attached(NodeId(1), 1, 0);
  Publish("a");
  session_->Flush();
  host_.Take();
  Hear(NodeId(1), Refused(1, SessionRefusal::kBusy, 1));
  EXPECT_TRUE(host_.Take().empty());
  PassTime(absl::Milliseconds(10));
  ASSERT_EQ(host_.sent.size(), 1u);
  EXPECT_EQ(host_.sent[0].command.number, SessionNumber(1));
}

TEST_F(SessionTest, ReportsHowLongItHasHadNoLeader) {
  EXPECT_EQ(session_->searching_since(), host_.now);
  Attached(NodeId(1), 1, 0);
  EXPECT_EQ(session_->searching_since(), std::nullopt);
  PassTime(absl::Seconds(1));
  const base::MonotonicTime lost = host_.now;
  session_->OnNode(NodeId(1), NodeNews::kSuspected);
  PassTime(absl::Minutes(1));
  EXPECT_EQ(session_->searching_since(), lost);
}

// ---- The end of a session ---------------------------------------------------------------------

TEST_F(SessionTest, AbandonedSessionReportsUnknownOutcomes) {
  Attached(NodeId(1), 1, 0);
  Publish("a");
  session_->Flush();
  Publish("b");
  Outcome outcome = Next(1, 2);
  outcome.fate = SessionEnd::kTimedOut;
  Hear(NodeId(1), std::move(outcome));
  ASSERT_EQ(listener_.published.size(), 1u);
  EXPECT_EQ(listener_.published[0].last, PublishId(2));
  EXPECT_EQ(listener_.published[0].kind, PublishOutcome::Kind::kUnknown);
  ASSERT_EQ(listener_.ended.size(), 1u);
  EXPECT_EQ(listener_.ended[0].code(), absl::StatusCode::kAborted);
  EXPECT_EQ(Publish("c"), PublishId());
}

TEST_F(SessionTest, UsedSessionIsNeverCreatedAgain) {
  QueueEntry entry;
  ASSERT_TRUE(entry.Open(host_.Take().at(0).command.payload.bytes).ok());
  EXPECT_EQ(entry.known(), SessionEpoch());
  session_->OnNode(NodeId(1), NodeNews::kBroken);
  ASSERT_TRUE(entry.Open(host_.Take().at(0).command.payload.bytes).ok());
  EXPECT_EQ(entry.known(), SessionEpoch());
  Attached(NodeId(1), 2, 0);
  Publish("a");
  session_->Flush();
  for (int i = 0; i < 2; ++i) {  // The first attachment is not answered.
    session_->OnNode(NodeId(1), NodeNews::kBroken);
    ASSERT_TRUE(entry.Open(host_.Take().back().command.payload.bytes).ok());
    EXPECT_EQ(entry.known(), SessionEpoch(2));
  }
}

TEST_F(SessionTest, CloseWaitsForPendingCommandsAndDetaches) {
  Attached(NodeId(1), 1, 0);
  Publish("a");
  session_->Close();
  session_->Flush();
  EXPECT_EQ(Publish("b"), PublishId());
  host_.Take();
  Outcome outcome = Next(1, 2);
  outcome.applied = SessionNumber(1);
  outcome.published = {{.number = SessionNumber(1), .refused = {}}};
  Hear(NodeId(1), std::move(outcome));
  EXPECT_TRUE(std::holds_alternative<queue::DetachSession>(host_.Take().at(0).parsed));
  Outcome over = Next(1, 3);
  over.fate = SessionEnd::kDetached;
  Hear(NodeId(1), std::move(over));
  ASSERT_EQ(listener_.ended.size(), 1u);
  EXPECT_TRUE(listener_.ended[0].ok());
}

TEST_F(SessionTest, GivingUpReportsUnknownOutcomesImmediately) {
  Attached(NodeId(1), 1, 0);
  Publish("a");
  session_->Get(false);
  session_->Flush();
  Publish("b");
  session_->GiveUp();
  EXPECT_EQ(Publish("c"), PublishId());
  EXPECT_TRUE(listener_.ended.empty());  // Not during a call of the client.
  session_->Flush();
  ASSERT_EQ(listener_.published.size(), 1u);
  EXPECT_EQ(listener_.published[0].last, PublishId(2));
  EXPECT_EQ(listener_.published[0].kind, PublishOutcome::Kind::kUnknown);
  ASSERT_EQ(listener_.gets.size(), 1u);
  EXPECT_EQ(listener_.gets[0].kind, GetOutcome::Kind::kUnknown);
  ASSERT_EQ(listener_.ended.size(), 1u);
  EXPECT_EQ(listener_.ended[0].code(), absl::StatusCode::kUnavailable);
}

TEST_F(SessionTest, GivenUpSessionDetachesWithoutRepeating) {
  AttachWithConsumer();
  Publish("a");
  session_->Flush();
  session_->OnNode(NodeId(1), NodeNews::kBroken);
  session_->GiveUp();
  session_->Flush();
  EXPECT_FALSE(session_->IsEnded());
  host_.Take();
  listener_ = {};
  session_->OnNode(NodeId(1), NodeNews::kTrusted);
  const auto attach = host_.Take();
  ASSERT_EQ(attach.size(), 1u);
  EXPECT_TRUE(std::get<queue::AttachSession>(attach[0].parsed).held.empty());

  Outcome outcome = Next(3, 1);
  outcome.attached.push_back({.number = SessionNumber(2), .got_again = 0, .consumers = {}});
  outcome.deliveries = {{.consumer = kConsumer, .again = true, .messages = {{.key = OrderKey(5)}}}};
  Hear(NodeId(1), std::move(outcome));
  const auto detach = host_.Take();
  ASSERT_EQ(detach.size(), 1u);
  EXPECT_TRUE(std::holds_alternative<queue::DetachSession>(detach[0].parsed));
  Outcome over = Next(3, 2);
  over.fate = SessionEnd::kDetached;
  Hear(NodeId(1), std::move(over));
  EXPECT_TRUE(session_->IsEnded());
  EXPECT_TRUE(listener_.delivered.empty());
  EXPECT_TRUE(listener_.ended.empty());  // Was already reported.
}

// The other members need not know of the removal; one may have been down during the whole life of
// the group.
TEST_F(SessionTest, EndsWhenTheGroupWasDeleted) {
  Publish("a");
  Hear(NodeId(1), Refused(1, SessionRefusal::kNotLeader));
  PassTime(absl::Seconds(1));
  Hear(NodeId(2), Refused(2, SessionRefusal::kGone));
  const std::vector<PublishOutcome> refused = {
      {PublishId(1), PublishId(1), PublishOutcome::Kind::kRefused, queue::Refusal::kRemoved}};
  EXPECT_EQ(listener_.published, refused);
  ASSERT_EQ(listener_.ended.size(), 1u);
  EXPECT_EQ(listener_.ended[0].code(), absl::StatusCode::kNotFound);
}

TEST_F(SessionTest, GetFollowsEarlierReturns) {
  AttachWithConsumer();
  session_->Settle(kConsumer, queue::Verdict::kReturn, {OrderKey(5), OrderKey(5)});
  session_->Get(false);
  session_->Flush();
  const auto sent = host_.Take();
  ASSERT_EQ(sent.size(), 2u);
  EXPECT_TRUE(std::holds_alternative<queue::Settle>(sent[0].parsed));
  EXPECT_TRUE(std::holds_alternative<queue::Get>(sent[1].parsed));
}

TEST_F(SessionTest, ConsumersStartAndEndAfterEarlierMessages) {
  Attached(NodeId(1), 1, 0);
  host_.Take();
  Publish("a");
  session_->Flush();
  Publish("b");  // Would wait for the outcome of the first batch.
  session_->AttachConsumer(kConsumer, {});
  Publish("c");
  session_->CancelConsumer(kConsumer);
  session_->Flush();
  const auto sent = host_.Take();
  ASSERT_EQ(sent.size(), 5u);
  EXPECT_TRUE(std::holds_alternative<queue::Publish>(sent[1].parsed));
  EXPECT_TRUE(std::holds_alternative<queue::AttachConsumer>(sent[2].parsed));
  EXPECT_TRUE(std::holds_alternative<queue::Publish>(sent[3].parsed));
  EXPECT_TRUE(std::holds_alternative<queue::CancelConsumer>(sent[4].parsed));
}

TEST_F(SessionTest, GetWithoutAnAnswerIsUnknownOrRepeated) {
  Attached(NodeId(1), 1, 0);
  session_->Get(false);
  session_->Get(false);
  session_->Flush();
  session_->OnNode(NodeId(1), NodeNews::kBroken);
  Outcome outcome = Next(2, 1);
  outcome.attached.push_back({.number = SessionNumber(2), .got_again = 1, .consumers = {}});
  outcome.deliveries = {
      {.consumer = ConsumerNumber(), .again = true, .messages = {{.key = OrderKey(8)}}}};
  Hear(NodeId(1), std::move(outcome));
  ASSERT_EQ(listener_.gets.size(), 2u);
  EXPECT_EQ(listener_.gets[0].kind, GetOutcome::Kind::kUnknown);
  EXPECT_EQ(listener_.gets[1].kind, GetOutcome::Kind::kFound);
  EXPECT_EQ(listener_.gets[1].message.key, OrderKey(8));
}

}  // namespace
}  // namespace warren::replication::session_test
