#include "broker/standby/standby_lag.h"

#include <cstdint>
#include <vector>

#include "gtest/gtest.h"

namespace warren::broker {
namespace {

// All queues have a limit of 10 s.
class StandbyLagTest : public ::testing::Test {
 protected:
  static base::MonotonicTime At(uint64_t second) {
    return base::MonotonicTime() + absl::Seconds(second);
  }
  void Cut(uint64_t second, const std::vector<cluster::GroupId>& incomplete = {}) {
    const raft::LogTime time(second * queue::kSecond);
    lag_.AddCut(time, incomplete);
    lag_.SetClock(time, At(second));
  }
  bool Blocks(uint64_t group, uint64_t second) const {
    cluster::Queue queue;
    queue.group = cluster::GroupId(group);
    queue.standby_lag_max = 10 * queue::kSecond;
    return lag_.IsTooLarge(queue, At(second));
  }

  cluster::Site site_{.role = cluster::SiteRole::kActive, .epoch = 1};
  StandbyLag lag_;
};

TEST_F(StandbyLagTest, NodeThatStartsBlocksUntilItKnowsTheLag) {
  lag_.FollowSite(site_, At(1));
  EXPECT_TRUE(Blocks(1, 1));
  EXPECT_FALSE(lag_.IsTooLarge(cluster::Queue(), At(1)));
  Cut(2);
  EXPECT_FALSE(Blocks(1, 12));
  EXPECT_TRUE(Blocks(1, 13));
}

TEST_F(StandbyLagTest, IncompleteQueueBlocksOnlyItself) {
  lag_.FollowSite(site_, At(1));
  Cut(2);
  Cut(5, {cluster::GroupId(1)});
  EXPECT_FALSE(Blocks(1, 5));
  Cut(20, {cluster::GroupId(1)});
  EXPECT_TRUE(Blocks(1, 20));
  EXPECT_FALSE(Blocks(2, 20));
  EXPECT_EQ(lag_.Of(cluster::GroupId(1), At(21)), absl::Seconds(19));
}

TEST_F(StandbyLagTest, NewPairingHasTheLimitForItsFirstCopy) {
  lag_.FollowSite(cluster::Site(), At(1));
  EXPECT_FALSE(Blocks(1, 100));
  lag_.FollowSite(site_, At(100));
  lag_.FollowSite(site_, At(105));
  EXPECT_FALSE(Blocks(1, 110));
  EXPECT_TRUE(Blocks(1, 111));
}

TEST_F(StandbyLagTest, LimitIsSuspendedAfterAFailover) {
  site_.runs_alone = true;
  lag_.FollowSite(site_, At(1));
  EXPECT_FALSE(Blocks(1, 100));
}

}  // namespace
}  // namespace warren::broker
