// QueueLeader: sessions of nodes that fail, return or restart; and timeouts.
#include <gtest/gtest.h>

#include "replication/protocol/session_id.h"
#include "replication/session/queue_leader.h"
#include "replication/session/testing/queue_leader_fixture.h"

namespace warren::replication {
namespace {

TEST_F(QueueLeaderTest, SessionsFollowTheStateOfTheirNode) {
  Attach(1);
  replica_.OnNode(kNode, NodeNews::kSuspected, Incarnation(1));
  group_.Commit(replica_);
  EXPECT_TRUE(replica_.machine().ListSessions().at(0).suspected_since.has_value());
  replica_.OnNode(kNode, NodeNews::kTrusted, Incarnation(1));
  group_.Commit(replica_);
  EXPECT_FALSE(replica_.machine().ListSessions().at(0).suspected_since.has_value());
}

// This used to fail: the messages of a node that returned briefly and then failed permanently were
// never released.
TEST_F(QueueLeaderTest, LatestNewsOfANodeWins) {
  Attach(1);
  const auto is_suspected = [this] {
    group_.Commit(replica_);
    return replica_.machine().ListSessions().at(0).suspected_since.has_value();
  };
  replica_.OnNode(kNode, NodeNews::kSuspected, Incarnation(1));
  ASSERT_TRUE(is_suspected());
  replica_.OnNode(kNode, NodeNews::kTrusted, Incarnation(1));
  replica_.OnNode(kNode, NodeNews::kSuspected, Incarnation(1));
  EXPECT_TRUE(is_suspected());
  replica_.OnNode(kNode, NodeNews::kTrusted, Incarnation(1));
  ASSERT_FALSE(is_suspected());
  replica_.OnNode(kNode, NodeNews::kSuspected, Incarnation(1));
  replica_.OnNode(kNode, NodeNews::kTrusted, Incarnation(1));
  EXPECT_FALSE(is_suspected());
}

TEST_F(QueueLeaderTest, AnExclusiveConsumerOfASuspectedNodeIsReplaced) {
  Attach(1);
  queue::AttachConsumer exclusive;
  exclusive.stamp = Stamp(1, 1);
  exclusive.consumer = ConsumerNumber(1);
  exclusive.exclusive = true;
  Say(CommandOf(exclusive.stamp, PackCommand(exclusive)));
  const SessionId other(78);
  replica_.OnMessage(NodeId(3), NodeId(1), AttachOf(other, 1));
  group_.Commit(replica_);
  const auto consume = [&](uint64_t number) {
    replica_.OnMessage(NodeId(3), NodeId(1), ConsumerOf(StampFor(other, 1, number), number, 1));
    group_.Commit(replica_);
    return !replica_.machine().ListConsumers(other).empty();
  };
  EXPECT_FALSE(consume(1));
  replica_.OnNode(kNode, NodeNews::kSuspected, Incarnation(1));
  EXPECT_TRUE(consume(2));
}

TEST_F(QueueLeaderTest, ASingleActiveConsumerOutlastsOnlyAShortSuspicion) {
  Attach(1);
  queue::QueueConfig config;
  config.single_active_consumer = true;
  replica_.OnMessage(kNode, NodeId(1),
                     Request{.id = RequestId(1), .shard = 3, .what = queue::Configure{config}});
  Say(ConsumerOf(Stamp(1, 1), 1, 1));
  const SessionId other(78);
  replica_.OnMessage(NodeId(3), NodeId(1), AttachOf(other, 1));
  group_.Commit(replica_);
  replica_.OnMessage(NodeId(3), NodeId(1), ConsumerOf(StampFor(other, 1, 1), 1, 1));
  group_.Commit(replica_);
  const auto is_replaced_after = [&](NodeNews news, uint64_t seconds) {
    replica_.OnNode(kNode, news, Incarnation(1));
    group_.now = group_.now + seconds * queue::kSecond;
    replica_.OnDeadline();
    group_.Commit(replica_);
    return replica_.machine().ListConsumers(other).at(0).active;
  };
  EXPECT_FALSE(is_replaced_after(NodeNews::kSuspected, 2));
  EXPECT_FALSE(is_replaced_after(NodeNews::kTrusted, 10));
  EXPECT_TRUE(is_replaced_after(NodeNews::kSuspected, 6));
  EXPECT_EQ(replica_.machine().GetCounts().sessions, 1u);
}

TEST_F(QueueLeaderTest, NewLeaderDetachesSessionsOfEarlierLives) {
  SessionIds former(kNode, Incarnation(1));
  SessionIds present(kNode, Incarnation(2));
  for (SessionIds* ids : {&former, &present}) {
    replica_.OnMessage(kNode, NodeId(1), AttachOf(ids->Next(), 1));
  }
  group_.Commit(replica_);
  ASSERT_EQ(replica_.machine().GetCounts().sessions, 2u);
  replica_.StopLeading(NodeId());
  replica_.StartLeading(raft::Term(2));
  replica_.OnNode(kNode, NodeNews::kTrusted, Incarnation(2));
  group_.Commit(replica_);
  ASSERT_EQ(replica_.machine().GetCounts().sessions, 1u);
  EXPECT_TRUE(
      SessionIds::IsOf(replica_.machine().ListSessions()[0].session, kNode, Incarnation(2)));
}

TEST_F(QueueLeaderTest, LateMessageOfAnEarlierLifeOpensNoSession) {
  SessionIds former(kNode, Incarnation(1));
  replica_.OnNode(kNode, NodeNews::kRestarted, Incarnation(2));
  replica_.OnMessage(kNode, NodeId(1), AttachOf(former.Next(), 1));
  group_.Commit(replica_);
  group_.Commit(replica_);
  EXPECT_EQ(replica_.machine().GetCounts().sessions, 0u);
}

TEST_F(QueueLeaderTest, LateMessageFromBeforeAWipeOpensNoSession) {
  SessionIds former(kNode, Incarnation(1));
  replica_.OnNode(kNode, NodeNews::kTrusted, Incarnation(1));
  replica_.OnNode(kNode, NodeNews::kRestarted, Incarnation(0x1'f000));
  replica_.OnMessage(kNode, NodeId(1), AttachOf(former.Next(), 1));
  group_.Commit(replica_);
  group_.Commit(replica_);
  EXPECT_EQ(replica_.machine().GetCounts().sessions, 0u);
}

TEST_F(QueueLeaderTest, NewLifeMaySendBeforeItIsAnnounced) {
  SessionIds next(kNode, Incarnation(2));
  replica_.OnNode(kNode, NodeNews::kTrusted, Incarnation(1));
  replica_.OnMessage(kNode, NodeId(1), AttachOf(next.Next(), 1));
  group_.Commit(replica_);
  replica_.OnNode(kNode, NodeNews::kTrusted, Incarnation(1));
  group_.Commit(replica_);
  EXPECT_EQ(replica_.machine().GetCounts().sessions, 1u);
  replica_.OnNode(kNode, NodeNews::kRestarted, Incarnation(2));
  group_.Commit(replica_);
  EXPECT_EQ(replica_.machine().GetCounts().sessions, 1u);
}

TEST_F(QueueLeaderTest, SessionIsSuspectedIfItsNodeFailedWhileItAttached) {
  SessionIds ids(kNode, Incarnation(1));
  replica_.OnMessage(kNode, NodeId(1), AttachOf(ids.Next(), 1));
  replica_.OnNode(kNode, NodeNews::kSuspected, Incarnation(1));
  group_.Commit(replica_);
  group_.Commit(replica_);
  EXPECT_TRUE(replica_.machine().ListSessions().at(0).suspected_since.has_value());
}

TEST_F(QueueLeaderTest, UnattachedSessionIsSuspected) {
  Attach(1);
  replica_.StopLeading(NodeId());
  replica_.StartLeading(raft::Term(2));
  group_.now = *replica_.NextDeadline();
  replica_.OnDeadline();
  group_.Commit(replica_);
  EXPECT_TRUE(replica_.machine().ListSessions().at(0).suspected_since.has_value());
}

TEST_F(QueueLeaderTest, ANewExpiryBeginsWithItsConfiguration) {
  Attach(1);
  group_.now = group_.now + 100 * queue::kSecond;
  queue::QueueConfig config;
  config.expires = 10 * queue::kSecond;
  replica_.OnMessage(kNode, NodeId(1),
                     Request{.id = RequestId(1), .shard = 3, .what = queue::Configure{config}});
  group_.Commit(replica_);
  EXPECT_EQ(replica_.NextDeadline(), group_.now + 10 * queue::kSecond);
}

TEST_F(QueueLeaderTest, AQueueIsUpgradedWhenItNeedsTheNewRulesAndAllNodesHaveThem) {
  group_.cluster_protocol = kProtocolTenants;
  Attach(1);
  EXPECT_EQ(replica_.machine().version(), 1u);
  group_.cluster_protocol = kProtocolUpgradingMachines;
  queue::QueueConfig config;
  config.expires = 10 * queue::kSecond;
  replica_.OnMessage(kNode, NodeId(1),
                     Request{.id = RequestId(1), .shard = 3, .what = queue::Configure{config}});
  group_.Commit(replica_);
  Say(PublishOf(Stamp(1, 1), {"a"}));
  group_.Commit(replica_);
  EXPECT_EQ(replica_.machine().version(), 1u);

  group_.cluster_protocol = kProtocolMirroredQueues;
  const size_t before = group_.log.size();
  group_.Commit(replica_);
  EXPECT_EQ(group_.log.size(), before);
  for (const uint64_t number : {2u, 3u}) {
    Say(PublishOf(Stamp(1, number), {"b"}));
    group_.Commit(replica_);
  }
  EXPECT_EQ(replica_.machine().version(), 2u);
  EXPECT_EQ(group_.log.size(), before + 3);

  group_.cluster_protocol = kProtocolBalances;
  Say(PublishOf(Stamp(1, 4), {"c"}));
  group_.Commit(replica_);
  ASSERT_NE(replica_.machine().GetBalance(), nullptr);
  EXPECT_EQ(replica_.machine().GetBalance()->in[queue::Arrival::kInitial], 3u);
  EXPECT_EQ(replica_.machine().GetBalance()->in[queue::Arrival::kPublished], 1u);
}

TEST_F(QueueLeaderTest, ARestartedLeaderBeginsAnEraBeforeItKnowsTheProtocol) {
  Attach(1);
  Say(PublishOf(Stamp(1, 1), {"a"}));
  group_.Commit(replica_);
  group_.Take<Outcome>();
  replica_.StopLeading(NodeId());
  group_.drawn_nonce = 2;
  group_.cluster_protocol = kProtocolMin;
  replica_.StartLeading(raft::Term(2));
  Attach(2);
  Say(PublishOf(Stamp(2, 2), {"b"}));
  group_.Commit(replica_);
  EXPECT_EQ(replica_.machine().eras().RunAt(OrderKey(1)).era, queue::Era(1));
  EXPECT_EQ(replica_.machine().eras().RunAt(OrderKey(2)).era, queue::Era(2));
}

TEST_F(QueueLeaderTest, TicksAreProposedOneAtATimeWhenDue) {
  Attach(1);
  queue::QueueConfig config;
  config.message_ttl = queue::kSecond;
  replica_.OnMessage(kNode, NodeId(1),
                     Request{.id = RequestId(1), .shard = 3, .what = queue::Configure{config}});
  Say(PublishOf(Stamp(1, 1), {"a"}));
  group_.Commit(replica_);
  ASSERT_TRUE(replica_.NextDeadline().has_value());
  group_.now = group_.now + 2 * queue::kSecond;
  const size_t before = group_.log.size();
  replica_.OnDeadline();
  replica_.OnDeadline();
  replica_.Flush();
  EXPECT_EQ(group_.log.size(), before + 1);
  group_.Commit(replica_);
  EXPECT_EQ(replica_.machine().GetCounts().ready, 0u);
}

}  // namespace
}  // namespace warren::replication
