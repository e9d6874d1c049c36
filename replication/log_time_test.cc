// Expiry of messages on nodes with wrong wall clocks.
#include <atomic>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/clock.h"
#include "replication/testing/test_cluster.h"
#include "tests/support/status_matchers.h"

namespace warren::replication::log_time_test {
namespace {

using ::warren::testing::IsOk;
using ::warren::testing::IsOkAndHolds;

constexpr uint64_t kGroup = 1;

// The system's clock with a different wall clock.
class WrongClock final : public base::Clock {
 public:
  base::MonotonicTime Now() const override { return system_.Now(); }
  absl::Time WallNow() const override {
    return system_.WallNow() + absl::Hours(hours_ahead.load() + hours_suspended.load());
  }
  absl::Duration Uptime() const override {
    return system_.Uptime() + absl::Hours(hours_suspended.load());
  }

  std::atomic<int> hours_ahead = 0;
  std::atomic<int> hours_suspended = 0;

 private:
  base::SystemClock system_;
};

TEST(LogTimeTest, MessagesExpireAfterTheWallClockWasSetBack) {
  for (const bool restarts : {false, true}) {
    SCOPED_TRACE(restarts);
    WrongClock clock;
    clock.hours_ahead = 1000;
    TestClusterOptions options;
    options.platform = [&clock](NodePlatform& platform) { platform.clock = &clock; };
    TestCluster cluster(1, options);
    queue::QueueConfig config;
    config.message_ttl = 200 * queue::kMillisecond;
    ASSERT_THAT(cluster.Declare(kGroup, config), IsOk());
    ASSERT_EQ(cluster.Publish(1, kGroup, 10).confirmed, 10u);
    clock.hours_ahead = 0;
    if (restarts) {
      cluster.Stop(1);
      cluster.Start(1);
    }
    EXPECT_TRUE(TestCluster::Await([&] { return cluster.Ready(1, kGroup).value_or(1) == 0; }));
  }
}

TEST(LogTimeTest, WallClockJumpsDoNotExpireMessages) {
  WrongClock clock;
  TestClusterOptions options;
  options.platform = [&clock](NodePlatform& platform) { platform.clock = &clock; };
  TestCluster cluster(1, options);
  queue::QueueConfig config;
  config.message_ttl = 3600 * queue::kSecond;
  ASSERT_THAT(cluster.Declare(kGroup, config), IsOk());
  ASSERT_EQ(cluster.Publish(1, kGroup, 10).confirmed, 10u);
  clock.hours_ahead = 1000;
  ASSERT_EQ(cluster.Publish(1, kGroup, 10).confirmed, 10u);
  EXPECT_THAT(cluster.Ready(1, kGroup), IsOkAndHolds(20u));
}

// A queue with ten messages and a TTL of two hours, on nodes that share one clock.
class SteppedClockTest : public ::testing::TestWithParam<uint64_t> {
 protected:
  SteppedClockTest() : cluster_(GetParam(), Options()) {}

  TestClusterOptions Options() {
    TestClusterOptions options;
    options.platform = [this](NodePlatform& platform) { platform.clock = &clock_; };
    return options;
  }
  void SetUp() override {
    queue::QueueConfig config;
    config.message_ttl = 7200 * queue::kSecond;
    ASSERT_THAT(cluster_.Declare(kGroup, config), IsOk());
    ASSERT_EQ(cluster_.Publish(1, kGroup, 10).confirmed, 10u);
    AwaitClocks();
  }
  void AwaitClocks() {
    for (uint64_t node = 1; node <= GetParam(); ++node) {
      ASSERT_TRUE(TestCluster::Await([&] { return cluster_[node].HoldsLease(); }));
      ASSERT_TRUE(TestCluster::Await([&] {
        bool is_known = false;
        cluster_[node].Do(cluster_[node].ShardOfGroup(GroupId(kGroup)),
                          [&](Shard& shard) { is_known = shard.ClusterTime().has_value(); });
        return is_known;
      }));
    }
  }
  void RestartAll(int hours_down) {
    for (uint64_t node = 1; node <= GetParam(); ++node) cluster_.Stop(node);
    clock_.hours_ahead += hours_down;
    for (uint64_t node = 1; node <= GetParam(); ++node) cluster_.Start(node);
    AwaitClocks();
  }
  // The new message gives the queue the current time.
  uint64_t ReadyWithOneMore() {
    EXPECT_EQ(cluster_.Publish(1, kGroup, 1).confirmed, 1u);
    return cluster_.Ready(1, kGroup).value_or(0);
  }

  WrongClock clock_;
  TestCluster cluster_;
};

TEST_P(SteppedClockTest, AStepIsNoAgeAfterRestartsButDowntimeIs) {
  clock_.hours_ahead = 1000;
  RestartAll(/*hours_down=*/1);
  EXPECT_EQ(ReadyWithOneMore(), 11u);
  RestartAll(/*hours_down=*/1);
  EXPECT_EQ(ReadyWithOneMore(), 2u);
}

TEST_P(SteppedClockTest, DowntimeCountsAfterAStepBack) {
  clock_.hours_ahead = -1000;
  RestartAll(/*hours_down=*/3);
  EXPECT_EQ(ReadyWithOneMore(), 1u);
}

TEST_P(SteppedClockTest, ASuspensionCountsAsAge) {
  clock_.hours_suspended = 1;
  EXPECT_EQ(ReadyWithOneMore(), 11u);
  clock_.hours_suspended = 2;
  EXPECT_TRUE(TestCluster::Await([&] { return cluster_.Ready(1, kGroup).value_or(0) == 1; }));
}

INSTANTIATE_TEST_SUITE_P(Nodes, SteppedClockTest, ::testing::Values(1, 3));

}  // namespace
}  // namespace warren::replication::log_time_test
