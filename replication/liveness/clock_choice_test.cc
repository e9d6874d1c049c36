#include "replication/liveness/clock_choice.h"

#include <vector>

#include "gtest/gtest.h"

#include "replication/liveness/liveness.h"

namespace warren::replication {
namespace {

constexpr absl::Time kTrue = absl::FromUnixSeconds(1'700'000'000);
constexpr absl::Duration kJump = absl::Hours(24 * 90);

class ClockChoiceTest : public ::testing::Test {
 protected:
  void Start(absl::Time wall, const ClockRecord& stored = {}) {
    clock_ = ClockChoice({.wall = wall}, stored, now_);
  }
  void Step(absl::Time wall) { clock_.Read({.wall = wall}, now_); }

  // A peer whose clocks have these zeros. Its heartbeat has taken `delay` in each direction.
  PeerClock PeerWith(absl::Time log, absl::Time wall, uint64_t generation = 1,
                     absl::Duration delay = {}) const {
    const absl::Duration sent = now_.SinceZero() - delay;
    return {.log = log + sent,
            .details = ClockDetails{.wall = wall + sent, .generation = generation},
            .asked_at = now_ - 2 * delay,
            .heard_at = now_};
  }
  PeerClock OlderVersion(absl::Time log) const {
    PeerClock peer = PeerWith(log, log);
    peer.details.reset();
    return peer;
  }
  std::optional<ClusterClocks> Choose(const std::vector<PeerClock>& heard, size_t voters) {
    return clock_.Choose({.heard = heard, .count = voters, .includes_self = true}, now_);
  }
  static ClusterClocks Clocks(absl::Time log, absl::Time wall) { return {log, wall}; }

  base::MonotonicTime now_{absl::Hours(1)};
  ClockChoice clock_{{.wall = kTrue}, {}, now_};
};

TEST_F(ClockChoiceTest, AStepOfASingleNodeMovesOnlyTheWallClock) {
  EXPECT_EQ(Choose({}, 1), Clocks(kTrue, kTrue));
  EXPECT_EQ(Choose({}, 1), std::nullopt) << "nothing has changed";
  for (const absl::Duration jump : {kJump, -kJump}) {
    Step(kTrue + jump);
    EXPECT_EQ(Choose({}, 1), Clocks(kTrue, kTrue + jump));
  }
}

TEST_F(ClockChoiceTest, NoClockIsChosenWithoutAMajority) {
  Start(kTrue + kJump);
  EXPECT_EQ(Choose({}, 3), std::nullopt);
  EXPECT_EQ(Choose({PeerWith(kTrue, kTrue, 0)}, 4), std::nullopt);
  EXPECT_EQ(Choose({PeerWith(kTrue, kTrue, 0)}, 3), Clocks(kTrue, kTrue));
}

TEST_F(ClockChoiceTest, TheWallClockFollowsOnlyAMajority) {
  const PeerClock right = PeerWith(kTrue, kTrue);
  const PeerClock stepped = PeerWith(kTrue, kTrue - kJump);
  EXPECT_EQ(Choose({right, right}, 3), Clocks(kTrue, kTrue));
  EXPECT_EQ(Choose({right, stepped}, 3), std::nullopt);
  EXPECT_EQ(Choose({stepped}, 3), std::nullopt);
  Step(kTrue + kJump);
  EXPECT_EQ(Choose({right, right}, 3), std::nullopt);
  EXPECT_EQ(Choose({stepped, stepped}, 3), Clocks(kTrue, kTrue - kJump));
}

TEST_F(ClockChoiceTest, SmallDifferencesAndDelaysMoveNoClock) {
  const absl::Time near = kTrue + absl::Milliseconds(900);
  EXPECT_EQ(Choose({PeerWith(near, near), PeerWith(near, near)}, 3), Clocks(kTrue, kTrue));
  const PeerClock slow = PeerWith(kTrue, kTrue, 1, absl::Seconds(20));
  EXPECT_EQ(Choose({slow, slow}, 3), std::nullopt);
  const absl::Time far = kTrue + absl::Milliseconds(1100);
  EXPECT_EQ(Choose({PeerWith(far, far), PeerWith(far, far)}, 3), Clocks(far, far));
}

TEST_F(ClockChoiceTest, TheLogClockContinuesAfterARestartAndCountsTheDowntime) {
  Choose({}, 1);
  ASSERT_TRUE(clock_.TakeRecord(now_).has_value());
  EXPECT_EQ(clock_.TakeRecord(now_), std::nullopt);
  Step(kTrue + kJump);
  const ClockRecord stored = clock_.TakeRecord(now_).value();
  Start(kTrue + kJump + absl::Hours(5), stored);
  EXPECT_EQ(Choose({}, 1)->log, kTrue + absl::Hours(5));
}

TEST_F(ClockChoiceTest, AMachineThatStartsIn1970ContinuesTheLogClock) {
  Choose({}, 1);
  Start(absl::UnixEpoch(), clock_.Record(now_));
  EXPECT_EQ(Choose({}, 1), Clocks(kTrue, absl::UnixEpoch()));
}

TEST_F(ClockChoiceTest, ACrashWithAClockThatIsBehindSetsTheLogClockBackOnlyBySeconds) {
  Choose({}, 1);
  ClockRecord stored;
  for (int second = 0; second < 500; ++second) {
    now_ = now_ + absl::Seconds(1);
    stored = clock_.TakeRecord(now_).value_or(stored);
  }
  Start(kTrue - kJump, stored);
  EXPECT_GE(Choose({}, 1)->log, kTrue - absl::Seconds(20));
}

TEST_F(ClockChoiceTest, OneRunningNodeOutranksAMajorityOfNewOnes) {
  const absl::Time log = kTrue - kJump;
  EXPECT_EQ(Choose({PeerWith(kTrue, kTrue, 0)}, 3), Clocks(kTrue, kTrue));
  EXPECT_EQ(Choose({PeerWith(kTrue, kTrue, 0), PeerWith(log, kTrue)}, 3), Clocks(log, kTrue));
  EXPECT_EQ(clock_.Record(now_).correction, kJump);
  EXPECT_EQ(Choose({PeerWith(kTrue, kTrue, 0), PeerWith(kTrue, kTrue, 0)}, 3), std::nullopt);
}

TEST_F(ClockChoiceTest, StartingNodesWaitBrieflyForAVoterThatMayRun) {
  const auto choose = [this] {
    const std::vector<PeerClock> heard = {PeerWith(kTrue, kTrue, 0)};
    return clock_.Choose({.heard = heard, .count = 3, .includes_self = true, .expects_more = true},
                         now_);
  };
  EXPECT_EQ(choose(), std::nullopt);
  now_ = now_ + absl::Seconds(2);
  EXPECT_EQ(choose(), Clocks(kTrue, kTrue));
}

TEST_F(ClockChoiceTest, ANodeNearTheLimitDoesNotAlternate) {
  const auto choose = [this](int behind_ms) {
    const PeerClock peer = PeerWith(kTrue, kTrue - absl::Milliseconds(behind_ms));
    return Choose({peer, peer}, 3);
  };
  EXPECT_EQ(choose(1050), Clocks(kTrue, kTrue - absl::Milliseconds(1050)));
  EXPECT_EQ(choose(950), std::nullopt);
  EXPECT_EQ(choose(400), Clocks(kTrue, kTrue));
}

TEST_F(ClockChoiceTest, AnUpgradedNodeKeepsTheLogClockOfTheOlderOnes) {
  const absl::Time log = kTrue - kJump;
  EXPECT_EQ(Choose({OlderVersion(log), OlderVersion(log)}, 3), Clocks(log, kTrue));
  EXPECT_EQ(clock_.Record(now_).correction, kJump);
}

TEST_F(ClockChoiceTest, AStartingNodeReportsNoLaterClockToAnOlderVersion) {
  const NodeId self(1);
  const NodeId older(2);
  Start(kTrue + kJump);
  Liveness liveness(LivenessConfig(), self, Incarnation(1), clock_);
  liveness.SetPeers({self, older}, {self, older}, now_);
  Heartbeat beat;
  beat.from = older;
  beat.incarnation = Incarnation(1);
  beat.number = 1;
  beat.clock = kTrue + now_.SinceZero();
  liveness.OnBeat(beat, now_);
  const auto beats = liveness.TakeBeats(now_, {});
  ASSERT_EQ(beats.size(), 1U);
  EXPECT_EQ(beats[0].second.clock, beat.clock);
}

TEST_F(ClockChoiceTest, ALaterGenerationOutranksAMajority) {
  const PeerClock right = PeerWith(kTrue, kTrue);
  Choose({right, right}, 3);
  clock_.SetLog(kTrue + kJump);
  EXPECT_EQ(Choose({right, right}, 3), Clocks(kTrue + kJump, kTrue));
  EXPECT_EQ(Choose({right, PeerWith(kTrue - kJump, kTrue, 3)}, 3), Clocks(kTrue - kJump, kTrue));
}

TEST_F(ClockChoiceTest, ASuspensionIsNotCountedTwice) {
  Choose({PeerWith(kTrue, kTrue)}, 2);
  // The peers have sent these heartbeats before the suspension.
  const PeerClock stale = PeerWith(kTrue, kTrue);
  now_ = now_ + absl::Milliseconds(1);
  clock_.Read({.wall = kTrue, .suspended = absl::Hours(8)}, now_);
  EXPECT_EQ(Choose({stale, stale}, 3), Clocks(kTrue, kTrue)) << "timers must be set again";
  const PeerClock fresh = PeerWith(kTrue + absl::Hours(8), kTrue + absl::Hours(8));
  EXPECT_EQ(Choose({fresh, fresh}, 3), std::nullopt);
}

}  // namespace
}  // namespace warren::replication
