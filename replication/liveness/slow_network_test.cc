// Tests of the timeout factor and the routes of replication/liveness/liveness.h.
#include <deque>
#include <set>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/liveness/liveness.h"

namespace warren::replication::slow_network_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Nodes 1 to N, whose heartbeats arrive within one step.
class LivenessNetworkTest : public ::testing::Test {
 protected:
  void Start(size_t count, uint32_t factor_of_first = 1) {
    std::vector<NodeId> all;
    for (size_t i = 1; i <= count; ++i) all.emplace_back(i);
    for (const NodeId id : all) {
      LivenessConfig config;
      if (id == NodeId(1)) config.timeout_factor = factor_of_first;
      nodes_.emplace_back(config, id, Incarnation(id.value())).SetPeers(all, all, now_);
    }
    Run(absl::Seconds(2));
  }
  Liveness& Node(uint64_t id) { return nodes_[id - 1]; }
  void Cut(uint64_t a, uint64_t b) { cuts_.insert({{a, b}, {b, a}}); }

  void Run(absl::Duration time) {
    for (const MonotonicTime end = now_ + time; now_ < end; now_ = now_ + absl::Milliseconds(10)) {
      for (uint64_t id = 1; id <= nodes_.size(); ++id) {
        if (!paused_.contains(id)) Step(id);
      }
    }
  }
  void Step(uint64_t id) {
    Node(id).Advance(now_);
    for (const auto& [to, beat] : Node(id).TakeBeats(now_, {})) {
      if (cuts_.contains({id, to.value()}) || paused_.contains(to.value())) continue;
      Node(to.value()).OnBeat(beat, now_);
      ++beats_;
    }
  }
  void PauseRepeatedly(const std::set<uint64_t>& nodes) {
    for (int i = 0; i < 6; ++i) {
      paused_ = nodes;
      Run(absl::Seconds(2));
      paused_.clear();
      Run(absl::Seconds(3));
    }
  }

  MonotonicTime now_{absl::Hours(1)};
  std::deque<Liveness> nodes_;
  std::set<std::pair<uint64_t, uint64_t>> cuts_;
  std::set<uint64_t> paused_;
  uint64_t beats_ = 0;
};

TEST_F(LivenessNetworkTest, AllNodesUseTheLargestFactor) {
  Start(3, 4);
  EXPECT_EQ(Node(3).connectivity().timeout_factor, 4u);
  Cut(1, 3);
  Cut(2, 3);
  Run(absl::Milliseconds(2700));
  EXPECT_TRUE(Node(3).HoldsLease(now_));
  Run(absl::Milliseconds(800));
  EXPECT_FALSE(Node(3).HoldsLease(now_));
  EXPECT_TRUE(Node(2).Trusts(NodeId(3))) << "the lease ends first";
  Run(absl::Milliseconds(600));
  EXPECT_FALSE(Node(2).Trusts(NodeId(3)));
}

TEST_F(LivenessNetworkTest, LargeFactorMakesHeartbeatsRarer) {
  Start(2, 8);
  beats_ = 0;
  Run(absl::Seconds(4));
  EXPECT_EQ(beats_, 2 * 10u);  // Every 400 ms.
  EXPECT_TRUE(Node(2).HoldsLease(now_));
  EXPECT_EQ(Node(2).connectivity().round_trip, absl::ZeroDuration());
}

TEST_F(LivenessNetworkTest, LengthenedLeaseEndsWhenAStreamBreaks) {
  Start(2, 8);
  cuts_.insert({1, 2});
  Node(1).OnStreamLost(NodeId(2), now_);
  Node(2).OnStreamLost(NodeId(1), now_);
  Node(2).OnUnreachable(NodeId(1), now_);
  Run(absl::Seconds(1));
  EXPECT_FALSE(Node(2).Trusts(NodeId(1)));
  EXPECT_TRUE(Node(1).Trusts(NodeId(2)));
  EXPECT_FALSE(Node(1).HoldsLease(now_));
}

TEST_F(LivenessNetworkTest, BreakThatOnlyThePeerSeesDoesNotOvertakeALengthenedLease) {
  Start(2, 8);
  Cut(1, 2);
  Node(2).OnStreamLost(NodeId(1), now_);
  Run(absl::Seconds(5));
  EXPECT_TRUE(Node(1).HoldsLease(now_));
  EXPECT_TRUE(Node(2).Trusts(NodeId(1)));
}

TEST_F(LivenessNetworkTest, PausesOfOneNodeDoNotRaiseTheFactor) {
  Start(3);
  PauseRepeatedly({1});
  EXPECT_EQ(Node(1).connectivity().timeout_factor, 1u);
}

TEST_F(LivenessNetworkTest, PausesOfAMajorityRaiseTheFactor) {
  Start(3);
  PauseRepeatedly({1, 2, 3});
  EXPECT_EQ(Node(1).connectivity().timeout_factor, 4u);
}

TEST_F(LivenessNetworkTest, SilenceDoesNotRaiseTheFactor) {
  Start(3);
  paused_ = {2, 3};
  Run(absl::Minutes(1));
  EXPECT_EQ(Node(1).connectivity().timeout_factor, 1u);
}

TEST_F(LivenessNetworkTest, RingHasRoutesThroughTheNeighbours) {
  Start(5);
  for (uint64_t id = 1; id <= 5; ++id) Cut(id, (id + 1) % 5 + 1);
  Run(absl::Milliseconds(1500));
  EXPECT_THAT(Node(1).connectivity().routes,
              ElementsAre(Route{NodeId(3), NodeId(2), Incarnation(3)},
                          Route{NodeId(4), NodeId(5), Incarnation(4)}));
  cuts_.clear();
  Run(absl::Milliseconds(300));
  EXPECT_THAT(Node(1).connectivity().routes, IsEmpty());
}

TEST_F(LivenessNetworkTest, NodeWithoutAMajorityHasNoRoutesAndGetsNone) {
  Start(5);
  for (uint64_t id = 3; id <= 5; ++id) Cut(1, id);
  Run(absl::Seconds(3));
  EXPECT_THAT(Node(1).connectivity().routes, IsEmpty());
  EXPECT_THAT(Node(3).connectivity().routes, IsEmpty());
}

TEST_F(LivenessNetworkTest, FailedNodeNeverGetsARoute) {
  Start(3);
  paused_ = {3};
  for (int i = 0; i < 300; ++i) {
    Run(absl::Milliseconds(10));
    ASSERT_THAT(Node(1).connectivity().routes, IsEmpty());
  }
}

}  // namespace
}  // namespace warren::replication::slow_network_test
