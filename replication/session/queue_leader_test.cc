#include "replication/session/queue_leader.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "base/crc32c.h"
#include "replication/session/testing/queue_leader_fixture.h"

namespace warren::replication {
namespace {

// ---- Commands of sessions

TEST_F(QueueLeaderTest, PublishIsAnsweredWhenApplied) {
  Attach(1);
  Say(PublishOf(Stamp(1, 1), {"a", "b"}));
  replica_.Flush();
  EXPECT_TRUE(group_.Take<Outcome>().empty());
  EXPECT_EQ(group_.log.size(), 3u);  // With the Upgrade.
  group_.Commit(replica_);
  const std::vector<Outcome> outcomes = group_.Take<Outcome>();
  ASSERT_EQ(outcomes.size(), 1u);
  EXPECT_EQ(outcomes[0].applied, SessionNumber(1));
  ASSERT_EQ(outcomes[0].published.size(), 1u);
  EXPECT_TRUE(outcomes[0].published[0].refused.empty());
  EXPECT_EQ(outcomes[0].sequence, 2u);
}

TEST_F(QueueLeaderTest, OutcomesOfAPassAreSentTogether) {
  Attach(1);
  for (uint64_t number = 1; number <= 5; ++number) Say(PublishOf(Stamp(1, number), {"a"}));
  group_.Commit(replica_);
  const std::vector<Outcome> outcomes = group_.Take<Outcome>();
  ASSERT_EQ(outcomes.size(), 1u);
  EXPECT_EQ(outcomes[0].published.size(), 5u);
  EXPECT_EQ(outcomes[0].applied, SessionNumber(5));
}

TEST_F(QueueLeaderTest, CommandOutOfOrderIsReportedOnce) {
  Attach(1);
  Say(PublishOf(Stamp(1, 2), {"b"}));
  Say(PublishOf(Stamp(1, 3), {"c"}));
  replica_.Flush();
  EXPECT_EQ(group_.log.size(), 2u);
  const std::vector<SessionRefused> refused = group_.Take<SessionRefused>();
  ASSERT_EQ(refused.size(), 1u);
  EXPECT_EQ(refused[0].why, SessionRefusal::kGap);
  EXPECT_EQ(refused[0].number, SessionNumber(1));
}

TEST_F(QueueLeaderTest, RepeatedCommandGetsAnEmptyOutcomeUnlessItsOutcomeIsRequested) {
  Attach(1);
  Say(PublishOf(Stamp(1, 1), {"a"}));
  group_.Commit(replica_);
  group_.Take<Outcome>();
  Say(PublishOf(Stamp(1, 1), {"a"}));
  group_.Commit(replica_);
  EXPECT_TRUE(group_.Take<Outcome>().at(0).published.empty());
  SessionCommand again = PublishOf(Stamp(1, 1), {"a"});
  again.again = true;
  Say(std::move(again));
  group_.Commit(replica_);
  EXPECT_EQ(group_.Take<Outcome>().at(0).published.size(), 1u);
  EXPECT_EQ(replica_.machine().GetCounts().ready, 1u);
}

TEST_F(QueueLeaderTest, OnlyTheCurrentEpochIsAccepted) {
  Say(PublishOf(Stamp(1, 1), {"a"}));
  EXPECT_EQ(group_.Take<SessionRefused>().at(0).why, SessionRefusal::kAttachFirst);
  Attach(2);
  Say(PublishOf(Stamp(1, 1), {"a"}));
  EXPECT_EQ(group_.Take<SessionRefused>().at(0).why, SessionRefusal::kAttachFirst);
  Say(PublishOf(Stamp(2, 1), {"a"}));
  group_.Commit(replica_);
  EXPECT_EQ(replica_.machine().GetCounts().ready, 1u);
}

TEST_F(QueueLeaderTest, DamagedOrForeignCommandsAreRefused) {
  Attach(1);
  SessionCommand bits = PublishOf(Stamp(1, 1), {"a"});
  ++bits.payload.crc;
  Say(std::move(bits));
  Say(CommandOf(Stamp(1, 1), PackCommand(queue::Purge())));  // Not a command of sessions.
  SessionCommand other = PublishOf(Stamp(1, 1), {"a"});
  other.number = SessionNumber(9);  // Differs from the stamp.
  Say(std::move(other));
  base::Bytes junk = base::Bytes::Copy("junk");
  const uint32_t crc = base::Crc32c(junk.view());
  Say(CommandOf(Stamp(1, 1), {.bytes = std::move(junk), .crc = crc}));
  const std::vector<SessionRefused> refused = group_.Take<SessionRefused>();
  ASSERT_EQ(refused.size(), 4u);
  for (const SessionRefused& each : refused) EXPECT_EQ(each.why, SessionRefusal::kDamaged);
  EXPECT_EQ(group_.log.size(), 2u);
}

TEST_F(QueueLeaderTest, BusyGroupExpectsTheSameNumberAgain) {
  Attach(1);
  group_.answer = raft::Outcome::kBusy;
  Say(PublishOf(Stamp(1, 1), {"a"}));
  Say(PublishOf(Stamp(1, 2), {"b"}));
  replica_.Flush();
  const std::vector<SessionRefused> refused = group_.Take<SessionRefused>();
  ASSERT_EQ(refused.size(), 1u);
  EXPECT_EQ(refused[0].why, SessionRefusal::kBusy);
  EXPECT_EQ(refused[0].number, SessionNumber(1));
  group_.answer = raft::Outcome::kDone;
  Say(PublishOf(Stamp(1, 1), {"a"}));
  group_.Commit(replica_);
  EXPECT_EQ(group_.Take<Outcome>().at(0).applied, SessionNumber(1));
}

TEST_F(QueueLeaderTest, LowDiskSpaceBlocksOnlyPublishers) {
  Attach(1);
  group_.takes_messages = false;
  Say(ConsumerOf(Stamp(1, 1), 4, 10));
  Say(PublishOf(Stamp(1, 2), {"a"}));
  Say(PublishOf(Stamp(1, 3), {"b"}));
  group_.Commit(replica_);
  const std::vector<SessionRefused> refused = group_.Take<SessionRefused>();
  ASSERT_EQ(refused.size(), 1u);
  EXPECT_EQ(refused[0].why, SessionRefusal::kBusy);
  EXPECT_EQ(refused[0].number, SessionNumber(2));
  EXPECT_EQ(group_.Take<Outcome>().at(0).applied, SessionNumber(1));
  group_.takes_messages = true;
  Say(PublishOf(Stamp(1, 2), {"a"}));
  group_.Commit(replica_);
  EXPECT_EQ(group_.Take<Outcome>().at(0).applied, SessionNumber(2));
}

// ---- Requests, and changes of the leader

TEST_F(QueueLeaderTest, RequestsAreAnsweredFromTheEntryOrTheState) {
  Attach(1);
  Say(PublishOf(Stamp(1, 1), {"a", "b"}));
  group_.Commit(replica_);
  const auto ask = [this](Question what) {
    replica_.OnMessage(kNode, NodeId(1),
                       Request{.id = RequestId(9), .shard = 3, .what = std::move(what)});
    group_.Commit(replica_);
    if (!group_.reads.empty()) group_.AnswerRead(replica_);
    return group_.Take<Reply>().at(0);
  };
  EXPECT_EQ(std::get<QueueStats>(ask(GetStats()).answer).counts.ready, 2u);
  EXPECT_EQ(std::get<PeekedMessage>(ask(PeekMessage()).answer).content, "a");
  EXPECT_EQ(std::get<std::vector<queue::MessageView>>(ask(ListMessages()).answer).size(), 2u);
  EXPECT_EQ(ask(queue::Remove{.if_unused = false, .if_empty = true}).code,
            absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(std::get<Counted>(ask(queue::Purge()).answer).messages, 2u);
  EXPECT_EQ(ask(PeekMessage()).code, absl::StatusCode::kNotFound);
  EXPECT_EQ(ask(queue::Remove()).code, absl::StatusCode::kOk);
  EXPECT_EQ(group_.removed, 1);
}

TEST_F(QueueLeaderTest, FormerLeaderNotifiesAllSessions) {
  Attach(1);
  replica_.OnMessage(kNode, NodeId(1),
                     Request{.id = RequestId(9), .shard = 3, .what = queue::Purge()});
  replica_.Flush();
  replica_.StopLeading(NodeId(3));
  EXPECT_EQ(group_.Take<Reply>().at(0).code, absl::StatusCode::kUnavailable);
  const std::vector<SessionRefused> refused = group_.Take<SessionRefused>();
  ASSERT_EQ(refused.size(), 1u);
  EXPECT_EQ(refused[0].why, SessionRefusal::kNotLeader);
  EXPECT_EQ(refused[0].leader, NodeId(3));
  Say(PublishOf(Stamp(1, 1), {"a"}));
  EXPECT_EQ(group_.Take<SessionRefused>().at(0).why, SessionRefusal::kNotLeader);
}

// The answer to the settlement ended the session, so that the publish had an unknown outcome.
TEST_F(QueueLeaderTest, CommandsAfterTheDeletionDoNotEndTheirSession) {
  Attach(1);
  Say(ConsumerOf(Stamp(1, 1), 4, 10));
  Say(PublishOf(Stamp(1, 2), {"a"}));
  group_.Commit(replica_);
  const OrderKey key = group_.Take<Outcome>().at(0).deliveries.at(0).messages.at(0).key;

  const auto remove = [this](uint64_t request) {
    replica_.OnMessage(kNode, NodeId(1),
                       Request{.id = RequestId(request), .shard = 3, .what = queue::Remove()});
  };
  remove(1);
  const queue::Stamp stamp = Stamp(1, 3);
  Say(CommandOf(stamp,
                PackCommand(queue::Settle{.stamp = stamp,
                                          .settlements = {{.consumer = ConsumerNumber(4),
                                                           .verdict = queue::Verdict::kSettle,
                                                           .keys = {.first = key, .last = key},
                                                           .not_before = {}}}})));
  Say(PublishOf(Stamp(1, 4), {"b"}));
  remove(2);
  group_.Commit(replica_);
  const std::vector<Reply> replies = group_.Take<Reply>();
  ASSERT_EQ(replies.size(), 2u);
  EXPECT_EQ(replies[0].code, absl::StatusCode::kOk);
  EXPECT_EQ(replies[1].code, absl::StatusCode::kNotFound);
  EXPECT_TRUE(group_.Take<Outcome>().empty());
  replica_.StopLeading(NodeId());
  const std::vector<SessionRefused> refused = group_.Take<SessionRefused>();
  ASSERT_EQ(refused.size(), 1u);
  EXPECT_EQ(refused[0].why, SessionRefusal::kNotLeader);
}

TEST_F(QueueLeaderTest, EarlySessionsAreNotifiedByTheNewLeader) {
  replica_.StopLeading(NodeId());
  for (const uint64_t epoch : {1u, 2u}) Say(AttachOf(kSession, epoch));
  EXPECT_EQ(group_.Take<SessionRefused>().size(), 2u);
  replica_.StartLeading(raft::Term(2));
  const std::vector<SessionRefused> told = group_.Take<SessionRefused>();
  ASSERT_EQ(told.size(), 1u);
  EXPECT_EQ(told[0].why, SessionRefusal::kAttachFirst);
  EXPECT_EQ(told[0].session, kSession);

  replica_.StopLeading(NodeId());
  replica_.StartLeading(raft::Term(3));
  EXPECT_TRUE(group_.Take<SessionRefused>().empty());
}

TEST_F(QueueLeaderTest, SessionsWithAnotherLeaderAreNotNotified) {
  replica_.StopLeading(NodeId());
  Say(AttachOf(kSession, 1));
  group_.Take<SessionRefused>();
  ASSERT_EQ(group_.Propose(std::vector{AttachOf(kSession, 2).payload}).outcome,
            raft::Outcome::kDone);
  group_.Commit(replica_);  // The entry of the other leader.
  replica_.StartLeading(raft::Term(2));
  EXPECT_TRUE(group_.Take<SessionRefused>().empty());
}

}  // namespace
}  // namespace warren::replication
