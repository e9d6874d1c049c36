#include "operations/membership/stop_advisor.h"

#include "gtest/gtest.h"

#include "base/clock.h"

namespace warren::operations {
namespace {

using Advice = StopAdvisor::Advice;
using PeerState = StopAdvisor::OtherNode::State;

class StopAdvisorTest : public ::testing::Test {
 protected:
  // Asks once, and lets a second pass. Looking at the other nodes takes `takes`.
  Advice Ask(bool is_needed, const std::vector<PeerState>& states,
             absl::Duration takes = absl::ZeroDuration()) {
    const Advice advice = advisor_.Advise([&] {
      clock_.Advance(takes);
      EXPECT_TRUE(advisor_.WantsToStop());
      StopAdvisor::Situation situation{.is_needed = is_needed, .others = {}};
      for (const PeerState state : states) {
        situation.others.push_back({cluster::NodeId(situation.others.size() + 2), state});
      }
      return situation;
    });
    clock_.Advance(absl::Seconds(1));
    return advice;
  }

  // Returns for how many seconds a needed node waits, up to `most`.
  int SecondsWaited(const std::vector<PeerState>& states, int most = 3600) {
    for (int second = 0; second < most; ++second) {
      const Advice advice = Ask(true, states);
      EXPECT_NE(advice, Advice::kDrainAndStop);
      if (advice != Advice::kWait) return second;
    }
    return most;
  }

  base::ManualClock clock_;
  StopAdvisor advisor_{&clock_};
};

TEST_F(StopAdvisorTest, ANodeStopsOnceNoQueueHasNeededItForASecond) {
  const std::vector<PeerState> others = {PeerState::kStays, PeerState::kStays};
  EXPECT_FALSE(advisor_.WantsToStop());
  EXPECT_EQ(Ask(true, others), Advice::kWait);
  EXPECT_TRUE(advisor_.WantsToStop());
  EXPECT_EQ(Ask(false, others), Advice::kWait);
  EXPECT_EQ(Ask(true, others), Advice::kWait);  // There was an election.
  EXPECT_EQ(Ask(false, others), Advice::kWait);
  EXPECT_EQ(Ask(false, others), Advice::kDrainAndStop);
  clock_.Advance(StopAdvisor::kRequestLifetime);
  EXPECT_FALSE(advisor_.WantsToStop());
}

TEST_F(StopAdvisorTest, SlowAnswersDoNotRestartTheWait) {
  EXPECT_EQ(Ask(false, {PeerState::kStays}, absl::Seconds(40)), Advice::kWait);
  EXPECT_EQ(Ask(false, {PeerState::kStays}, absl::Seconds(40)), Advice::kDrainAndStop);
}

TEST_F(StopAdvisorTest, ANeededNodeWaitsWhileAnotherOneStays) {
  EXPECT_EQ(SecondsWaited(
                {PeerState::kStays, PeerState::kDown, PeerState::kWantsToStop, PeerState::kSilent}),
            3600);
}

TEST_F(StopAdvisorTest, AClusterThatIsShutDownDoesNotWaitForItself) {
  EXPECT_EQ(SecondsWaited({PeerState::kDrainedAndDown, PeerState::kWantsToStop}), 30);
}

TEST_F(StopAdvisorTest, ACrashedNodeDoesNotPreventTheShutdown) {
  EXPECT_EQ(SecondsWaited({PeerState::kDown, PeerState::kWantsToStop}, 29), 29);
  // The other node has stopped a moment earlier.
  EXPECT_EQ(SecondsWaited({PeerState::kDown, PeerState::kDown}), 1);
}

TEST_F(StopAdvisorTest, ANodeThatComesBackIsWaitedFor) {
  EXPECT_EQ(SecondsWaited({PeerState::kDrainedAndDown}, 20), 20);
  EXPECT_EQ(Ask(true, {PeerState::kStays}), Advice::kWait);
  EXPECT_EQ(SecondsWaited({PeerState::kDrainedAndDown}), 30);
}

TEST_F(StopAdvisorTest, NodesWhoseAddressesAreGoneStopAfterAMinute) {
  EXPECT_EQ(SecondsWaited({PeerState::kSilent, PeerState::kDown}), 60);
}

TEST_F(StopAdvisorTest, TheTimeOfAnUnansweredCallCountsAsSilence) {
  EXPECT_EQ(Ask(true, {PeerState::kSilent}, absl::Minutes(1)), Advice::kJustStop);
}

TEST_F(StopAdvisorTest, ANodeWhosePeersHaveAllCrashedWaitsFiveMinutes) {
  EXPECT_EQ(Ask(true, {PeerState::kStays, PeerState::kDown}), Advice::kWait);
  EXPECT_EQ(SecondsWaited({PeerState::kDown, PeerState::kDown}), 300);
}

TEST_F(StopAdvisorTest, AReleaseEndsOnlyTheCurrentWait) {
  EXPECT_FALSE(advisor_.Release());
  EXPECT_EQ(Ask(true, {PeerState::kStays}), Advice::kWait);
  EXPECT_TRUE(advisor_.Release());
  EXPECT_EQ(Ask(true, {PeerState::kStays}), Advice::kJustStop);
  clock_.Advance(StopAdvisor::kRequestLifetime);
  EXPECT_EQ(Ask(true, {PeerState::kStays}), Advice::kWait);
}

}  // namespace
}  // namespace warren::operations
