// Reactions to the host's failure detector.
#include <set>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "raft/core/core.h"
#include "raft/testing/cluster.h"

namespace warren::raft::core_suspicion_test {
namespace {

using testing::Id;
using testing::MakeAppend;
using testing::MakeChange;
using testing::NodeConfig;
using testing::RaftCluster;
using testing::RaftMember;
using testing::Remove;

Role RoleOf(const RaftMember& member) { return member.core().role().role; }

// Three idle members that follow member 1.
RaftCluster IdleCluster(const Config& config = NodeConfig()) {
  RaftCluster cluster({1, 2, 3}, config);
  cluster.Elect(1);
  cluster.TickWhereWanted({1, 2, 3}, 3);
  return cluster;
}

// ---- Suspicion --------------------------------------------------------------------------------

uint32_t TicksToCampaign(RaftMember& member) {
  uint32_t ticks = 0;
  while (RoleOf(member) == Role::kFollower && ticks < 100) {
    member.Tick();
    ++ticks;
  }
  return ticks;
}

TEST(RaftSuspicionTest, SuspicionShortensTheTimeoutToItsRandomPart) {
  std::set<uint32_t> seen;
  for (uint64_t seed = 0; seed < 100; ++seed) {
    Config config = NodeConfig();
    config.seed = seed;
    RaftMember member(config, {.term = 1});
    member.Receive(MakeAppend({.term = 1}, Id(0, 0), {}));
    member.Step(LeaderSuspected{});
    EXPECT_TRUE(member.core().WantsTick());
    const uint32_t ticks = TicksToCampaign(member);
    ASSERT_LE(ticks, config.election_ticks);
    seen.insert(ticks);
  }
  EXPECT_GT(seen.size(), 5u);
}

// A host may tick a group that does not need it. If these ticks counted, all members would campaign
// simultaneously.
TEST(RaftSuspicionTest, TicksDoNotCountWhileTheLeaderIsTrusted) {
  std::set<uint32_t> seen;
  for (uint64_t seed = 0; seed < 100; ++seed) {
    Config config = NodeConfig();
    config.seed = seed;
    RaftMember member(config, {.term = 1});
    member.Receive(MakeAppend({.term = 1}, Id(0, 0), {}));
    member.Tick(1000);
    member.Step(LeaderSuspected{});
    seen.insert(TicksToCampaign(member));
  }
  EXPECT_GT(seen.size(), 5u);
}

TEST(RaftSuspicionTest, GroupOfASuspectedLeaderElectsAnother) {
  RaftCluster cluster = IdleCluster();
  cluster.Isolate(1);
  for (const uint64_t id : {2u, 3u}) cluster.Step(id, LeaderSuspected{});
  cluster.TickWhereWanted({2, 3}, 30);
  EXPECT_GE(cluster.Leader(), 2u);
  EXPECT_EQ(cluster.core(2).term(), Term(2));
}

TEST(RaftSuspicionTest, TrustInTheLeaderStopsTheTimeout) {
  RaftCluster cluster = IdleCluster();
  cluster.Step(2, LeaderSuspected{});
  cluster.Step(2, LeaderTrusted{});
  EXPECT_FALSE(cluster.core(2).WantsTick());
  cluster.Tick(2, 100);
  EXPECT_EQ(RoleOf(cluster[2]), Role::kFollower);
}

// The leader has stepped down, and only member 3 knows it. Member 2 refuses member 3 its vote,
// because it trusts the leader's node, which is alive.
TEST(RaftSuspicionTest, LeaderThatStaysSilentDuringACampaignIsNotTrusted) {
  RaftCluster cluster = IdleCluster();
  cluster.Step(1, QuorumReachable{.reachable = false});
  ASSERT_EQ(cluster.core(2).leader(), NodeId(1));
  cluster.Cut(1, 3);
  cluster.Step(3, ForgetLeader{});
  cluster.TickWhereWanted({2, 3}, 60);
  EXPECT_GE(cluster.Leader(), 2u);
}

TEST(RaftSuspicionTest, SuspicionOfOneMemberDoesNotDeposeTheLeader) {
  RaftCluster cluster = IdleCluster();
  cluster.Cut(1, 2);
  cluster.Step(2, LeaderSuspected{});
  cluster.TickWhereWanted({2, 3}, 100);
  EXPECT_EQ(cluster.Leader(), 1u);
  EXPECT_EQ(cluster.core(3).term(), Term(1));
}

// Only the host can lift the suspicion; a delayed message does not prove that its sender is alive.
TEST(RaftSuspicionTest, LateMessageOfASuspectedLeaderDoesNotLiftTheSuspicion) {
  RaftMember member(NodeConfig(), {.term = 1});
  member.Receive(MakeAppend({.term = 1}, Id(0, 0), {}));
  member.Step(LeaderSuspected{});
  member.Receive(MakeAppend({.term = 1}, Id(0, 0), {}));
  EXPECT_TRUE(member.core().WantsTick());
  member.Tick(30);
  EXPECT_EQ(RoleOf(member), Role::kPreCandidate);
}

TEST(RaftSuspicionTest, NewLeaderIsTrustedUntilTheHostSaysOtherwise) {
  RaftMember member(NodeConfig(), {.term = 1});
  member.Receive(MakeAppend({.from = 2, .term = 1}, Id(0, 0), {}));
  member.Step(LeaderSuspected{});
  member.Receive(MakeAppend({.from = 3, .term = 2}, Id(0, 0), {}));
  EXPECT_FALSE(member.core().WantsTick());
}

// ---- Losing the majority ----------------------------------------------------------------------

TEST(RaftSuspicionTest, LeaderWhoseNodeLosesTheMajorityStepsDown) {
  RaftCluster cluster = IdleCluster();
  cluster.Step(1, QuorumReachable{false});
  EXPECT_EQ(cluster.core(1).role(), RoleState());
  EXPECT_TRUE(cluster.core(1).WantsTick());
}

TEST(RaftSuspicionTest, WithoutTheQuorumCheckItStays) {
  Config config = NodeConfig();
  config.check_quorum = false;
  RaftCluster cluster = IdleCluster(config);
  cluster.Step(1, QuorumReachable{false});
  EXPECT_EQ(RoleOf(cluster[1]), Role::kLeader);
}

TEST(RaftSuspicionTest, SilenceOfAGroupDoesNotDeposeItsLeader) {
  RaftCluster cluster = IdleCluster();
  for (const uint64_t id : {2u, 3u}) cluster.Isolate(id);
  cluster.Tick(1, 200);
  EXPECT_EQ(RoleOf(cluster[1]), Role::kLeader);
}

// The node of the former leader is alive, so the followers trust it. They must not conclude that it
// still leads.
TEST(RaftSuspicionTest, FormerLeaderCanBeElectedAgain) {
  RaftCluster cluster = IdleCluster();
  cluster.Step(1, QuorumReachable{false});
  cluster.Step(1, QuorumReachable{true});
  cluster.TickWhereWanted({1, 2, 3}, 60);
  EXPECT_EQ(cluster.Leader(), 1u);
}

TEST(RaftSuspicionTest, GroupOfARestartedLeaderElectsALeader) {
  RaftCluster cluster = IdleCluster();
  cluster.Restart(1);
  cluster.TickWhereWanted({1, 2, 3}, 60);
  EXPECT_NE(cluster.Leader(), 0u);
}

// The node of the removed leader is alive, but it never campaigns again.
TEST(RaftSuspicionTest, GroupOfARemovedLeaderElectsANewOne) {
  RaftCluster cluster = IdleCluster();
  cluster.ProposeChange(1, MakeChange({Remove(1)}));
  cluster.Deliver();
  cluster.TickWhereWanted({1, 2, 3}, 100);
  EXPECT_GE(cluster.Leader(), 2u);
}

// A member that has not learned of its removal can win an election, and then steps down silently.
TEST(RaftSuspicionTest, MemberDoesNotRelyOnALeaderThatWasRemovedBeforeItsElection) {
  RaftCluster cluster = IdleCluster();
  cluster.ProposeChange(1, MakeChange({Remove(2)}));
  cluster.TickWhereWanted({1, 3}, 10);
  cluster.Isolate(2);
  for (const uint64_t id : {1u, 3u}) {
    Message append;
    append.type = MessageType::kAppend;
    append.from = NodeId(2);
    append.to = NodeId(id);
    append.term = cluster.core(id).term() + 1;
    append.index = append.commit = cluster.core(id).last().index;
    append.log_term = cluster.core(id).last().term;
    cluster.Step(id, Received{append});
    ASSERT_EQ(cluster.core(id).leader(), NodeId(2));
  }
  cluster.TickWhereWanted({1, 3}, 100);
  EXPECT_THAT(cluster.Leader(), ::testing::AnyOf(1u, 3u));
}

}  // namespace
}  // namespace warren::raft::core_suspicion_test
