// Groups that rely on the host's failure detector: no heartbeats, and no ticks while idle.
#include <set>
#include <string>
#include <vector>

#include "gtest/gtest.h"

#include "raft/core/core.h"
#include "raft/testing/cluster.h"

namespace warren::raft::core_liveness_test {
namespace {

using testing::Id;
using testing::MakeAck;
using testing::MakePreVote;
using testing::NodeConfig;
using testing::RaftCluster;
using testing::RaftMember;
using testing::SentOf;

constexpr auto kAppend = MessageType::kAppend;

Role RoleOf(const RaftMember& member) { return member.core().role().role; }

// Three idle members that follow member 1.
RaftCluster IdleCluster(const Config& config = NodeConfig()) {
  RaftCluster cluster({1, 2, 3}, config);
  cluster.Elect(1);
  cluster.TickWhereWanted({1, 2, 3}, 3);
  return cluster;
}

TEST(RaftLivenessTest, IdleGroupWantsNoTicks) {
  RaftCluster cluster = IdleCluster();
  for (uint64_t id = 1; id <= 3; ++id) {
    EXPECT_FALSE(cluster.core(id).WantsTick()) << id;
    EXPECT_EQ(cluster.core(id).commit(), Index(1));
  }
}

TEST(RaftLivenessTest, TicksOfAnIdleGroupSendNothing) {
  RaftCluster cluster = IdleCluster();
  for (uint64_t id = 1; id <= 3; ++id) cluster.Tick(id, 100);
  EXPECT_TRUE(cluster.network().empty());
  EXPECT_EQ(cluster.Leader(), 1u);
}

TEST(RaftLivenessTest, LeaderWantsTicksWhileAMemberIsBehind) {
  RaftCluster cluster = IdleCluster();
  cluster.Propose(1, "a");
  EXPECT_TRUE(cluster.core(1).WantsTick());
  cluster.Deliver();
  cluster.TickWhereWanted({1, 2, 3}, 2);
  EXPECT_FALSE(cluster.core(1).WantsTick());
}

// A group announces its last commit once, at the next tick, before it becomes idle.
TEST(RaftLivenessTest, LastCommitIsSentByATick) {
  RaftCluster cluster = IdleCluster();
  cluster.Propose(1, "a");
  cluster.Deliver();
  EXPECT_EQ(cluster.core(1).commit(), Index(2));
  EXPECT_EQ(cluster.core(2).commit(), Index(1));
  ASSERT_TRUE(cluster.core(1).WantsTick());
  cluster.Tick(1);
  cluster.Deliver();
  EXPECT_EQ(cluster.core(2).commit(), Index(2));
  EXPECT_EQ(cluster.core(3).commit(), Index(2));
}

TEST(RaftLivenessTest, CommitTravelsWithTheNextEntriesWhileTheyFollowSoon) {
  Config config = NodeConfig();
  config.heartbeat_ticks = 4;
  RaftCluster cluster = IdleCluster(config);
  for (int i = 0; i < 10; ++i) {
    cluster.Propose(1, "a");
    cluster.Deliver();
    cluster.Tick(1, 3);
    ASSERT_TRUE(cluster.network().empty()) << i;
  }
  cluster.Tick(1);
  cluster.Deliver();
  EXPECT_EQ(cluster.core(2).commit(), cluster.core(1).commit());
}

TEST(RaftLivenessTest, NewEntriesDoNotPostponeTheRetryOfALostAppend) {
  Config config = NodeConfig();
  config.heartbeat_ticks = 4;
  RaftCluster cluster = IdleCluster(config);
  size_t retries = 0;
  cluster.Cut(1, 2);
  for (int i = 0; i < 8; ++i) {
    cluster.Propose(1, "a");
    cluster.Deliver();
    cluster.Tick(1);
    retries += cluster.network().empty() ? 0 : 1;
  }
  EXPECT_EQ(retries, 2u);
}

TEST(RaftLivenessTest, LostAppendsAreDetectedByTicks) {
  RaftCluster cluster = IdleCluster();
  cluster.Cut(1, 2);
  for (int i = 0; i < 5; ++i) cluster.Propose(1, std::to_string(i));
  cluster.Deliver();
  cluster.TickWhereWanted({1, 2, 3}, 3);
  cluster.Heal();
  cluster.TickWhereWanted({1, 2, 3}, 4);
  EXPECT_EQ(cluster[2].AppliedPayloads().size(), 5u);
  EXPECT_FALSE(cluster.core(1).WantsTick());
}

TEST(RaftLivenessTest, FirstEntryOfATermIsSentAgainIfLost) {
  RaftCluster cluster({1, 2, 3}, NodeConfig());
  cluster.Lose([](const Message& message) { return message.type == kAppend; });
  cluster.Elect(1);
  EXPECT_EQ(cluster.core(1).commit(), Index(0));
  cluster.Heal();
  cluster.TickWhereWanted({1}, 3);
  EXPECT_EQ(cluster.core(1).commit(), Index(1));
  EXPECT_EQ(cluster.core(3).leader(), NodeId(1));
}

TEST(RaftLivenessTest, LastCommitIsSentUntilItIsAcknowledged) {
  RaftCluster cluster = IdleCluster();
  cluster.Propose(1, "a");
  cluster.Deliver();
  cluster.LoseType(kAppend);
  cluster.TickWhereWanted({1, 2, 3}, 3);
  cluster.Heal();
  ASSERT_EQ(cluster.core(2).commit(), Index(1));
  EXPECT_TRUE(cluster.core(1).WantsTick());
  cluster.TickWhereWanted({1}, 2);
  EXPECT_EQ(cluster.core(2).commit(), Index(2));
  EXPECT_FALSE(cluster.core(1).WantsTick());
}

// ---- Members without a leader -----------------------------------------------------------------

TEST(RaftLivenessTest, RestartedMemberDoesNotCampaignBeforeAnElectionTime) {
  RaftCluster cluster = IdleCluster();
  cluster.Restart(3);
  ASSERT_TRUE(cluster.core(3).WantsTick());
  cluster.Tick(3, 9);
  EXPECT_TRUE(cluster.network().empty());
}

// Without heartbeats, waiting would not reveal the leader.
TEST(RaftLivenessTest, LeaderContactsARestartedMember) {
  RaftCluster cluster = IdleCluster();
  cluster.Restart(3);
  cluster.TickWhereWanted({1, 2, 3}, 25);
  EXPECT_EQ(cluster.core(3).leader(), NodeId(1));
  EXPECT_EQ(cluster.core(3).term(), Term(1));
  EXPECT_FALSE(cluster.core(3).WantsTick());
}

TEST(RaftLivenessTest, LeaderContactsALearner) {
  Membership membership = testing::VotersOnly({1, 2});
  membership.learners.Insert(NodeId(3));
  RaftCluster cluster(membership, NodeConfig());
  cluster.Elect(1);
  cluster.TickWhereWanted({1, 2, 3}, 3);
  cluster.Restart(3);
  cluster.TickWhereWanted({1, 2, 3}, 25);
  EXPECT_EQ(cluster.core(3).leader(), NodeId(1));
  EXPECT_FALSE(cluster.core(3).WantsTick());
}

TEST(RaftLivenessTest, LeaderProbesAllMembersWhenOneCampaigns) {
  RaftMember leader(NodeConfig(), {});
  leader.BecomeLeader();
  for (const uint64_t id : {2u, 3u}) leader.Receive(MakeAck({.from = id}, 1));
  leader.Run();
  leader.Receive(MakePreVote({.from = 2, .term = 2}, Id(1, 1)));
  const std::vector<Message> probes = SentOf(leader.Take(), kAppend);
  ASSERT_EQ(probes.size(), 2u)
      << "all members get one, because others may have lost the leader, too";
  for (const Message& probe : probes) {
    EXPECT_EQ(probe.index, Index(1));
    EXPECT_TRUE(probe.entries.empty());
  }
}

TEST(RaftLivenessTest, LeaderDoesNotContactNonMembers) {
  RaftMember leader(NodeConfig(), {});
  leader.BecomeLeader();
  leader.Receive(MakePreVote({.from = 9, .term = 2}, Id(1, 1)));
  for (const Message& probe : SentOf(leader.Take(), kAppend)) EXPECT_NE(probe.to, NodeId(9));
  EXPECT_EQ(RoleOf(leader), Role::kLeader);
}

TEST(RaftLivenessTest, ForgetLeaderStartsTheElectionTimeout) {
  RaftCluster cluster = IdleCluster();
  cluster.Step(2, ForgetLeader{});
  EXPECT_TRUE(cluster.core(2).leader().IsNone());
  EXPECT_TRUE(cluster.core(2).WantsTick());
}

TEST(RaftLivenessTest, ForgetLeaderIsRefusedWithLeaseReads) {
  Config config = NodeConfig();
  config.read_mode = ReadMode::kLease;
  RaftCluster cluster = IdleCluster(config);
  EXPECT_EQ(cluster.Step(2, ForgetLeader{}).outcome, Outcome::kRefused);
  EXPECT_EQ(cluster.core(2).leader(), NodeId(1));
}

}  // namespace
}  // namespace warren::raft::core_liveness_test
