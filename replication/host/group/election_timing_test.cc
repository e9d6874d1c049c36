#include "replication/host/group/election_timing.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::replication::election_timing_test {
namespace {

const base::MonotonicTime kNow = base::MonotonicTime() + absl::Hours(1);
constexpr NodeId kSelf(1);
constexpr NodeId kOther(2);

raft::RoleState State(raft::Role role, NodeId leader = {}) {
  raft::RoleState state;
  state.role = role;
  state.leader = leader;
  return state;
}

TEST(ElectionTimingTest, SlowNetworkSlowsFollowersButNotTheLeader) {
  const Connectivity network{
      .reached = {}, .timeout_factor = 2, .round_trip = absl::Milliseconds(200)};
  EXPECT_EQ(ElectionTiming().TicksPerCoreTick(raft::Role::kFollower, network, kNow), 5u);
  EXPECT_EQ(ElectionTiming().TicksPerCoreTick(raft::Role::kLeader, network, kNow), 2u);
}

TEST(ElectionTimingTest, TransferHoldsTicksBackUntilTheRoleChanges) {
  ElectionTiming timing;
  timing.OnTransfer(absl::Seconds(1), kNow);
  EXPECT_FALSE(timing.CountTick(1, kNow + absl::Seconds(2)));
  timing.OnRole(State(raft::Role::kFollower), kNow);
  EXPECT_TRUE(timing.CountTick(1, kNow));
}

TEST(ElectionTimingTest, OnlyAVictoryAfterALostLeaderCountsAsAnElection) {
  ElectionTiming timing;
  timing.OnRole(State(raft::Role::kPreCandidate), kNow);
  EXPECT_FALSE(timing.OnRole(State(raft::Role::kLeader, kSelf), kNow)) << "the first leader";
  timing.OnRole(State(raft::Role::kFollower, kOther), kNow);
  timing.OnRole(State(raft::Role::kCandidate), kNow);
  EXPECT_FALSE(timing.OnRole(State(raft::Role::kLeader, kSelf), kNow)) << "a transfer";
  timing.OnRole(State(raft::Role::kPreCandidate), kNow);
  EXPECT_TRUE(timing.OnRole(State(raft::Role::kLeader, kSelf), kNow));
}

TEST(ElectionTimingTest, EagerCampaignIsRepeatedUntilALeaderIsKnown) {
  ElectionTiming timing;
  const auto repetitions = [&timing] {
    int count = 0;
    for (int tick = 0; tick < 100; ++tick) count += timing.CountEagerTick() ? 1 : 0;
    return count;
  };
  timing.BeginEagerCampaign();
  EXPECT_EQ(repetitions(), 5);
  timing.BeginEagerCampaign();
  timing.OnRole(State(raft::Role::kFollower, kOther), kNow);
  EXPECT_EQ(repetitions(), 0);
}

TEST(ElectionTimingTest, LeaderlessAmnesiaIsReportedOnceAfterTenSeconds) {
  ElectionTiming timing;
  EXPECT_FALSE(timing.CountBlockedTick(raft::Role::kFollower, kNow));
  EXPECT_FALSE(timing.NeedsOperator());
  EXPECT_TRUE(timing.CountBlockedTick(raft::Role::kFollower, kNow + absl::Seconds(10)));
  EXPECT_FALSE(timing.CountBlockedTick(raft::Role::kFollower, kNow + absl::Seconds(20)));
  EXPECT_TRUE(timing.NeedsOperator());
}

TEST(ElectionTimingTest, ALeaderThatHasSteppedDownGetsTwiceTheTime) {
  ElectionTiming timing;
  const auto steps_down_at = [&timing](int seconds) {
    return timing.CountBlockedTick(raft::Role::kLeader, kNow + absl::Seconds(seconds));
  };
  EXPECT_FALSE(steps_down_at(0));
  EXPECT_TRUE(steps_down_at(10));
  EXPECT_FALSE(steps_down_at(11));
  EXPECT_FALSE(steps_down_at(30));
  EXPECT_TRUE(steps_down_at(31));
}

}  // namespace
}  // namespace warren::replication::election_timing_test
