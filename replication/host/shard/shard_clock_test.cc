#include "replication/host/shard/shard_clock.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::replication::shard_clock_test {
namespace {

TEST(ShardClockTest, GroupsWaitForTheChoiceOnlyForThreeSeconds) {
  base::ManualClock machine;
  ShardClock clock(&machine, ClusterClocks());
  machine.Advance(absl::Minutes(1));
  EXPECT_TRUE(clock.AwaitsChoice()) << "the wait begins with the first proposal";
  machine.Advance(absl::Seconds(3));
  EXPECT_FALSE(clock.AwaitsChoice());
  EXPECT_EQ(clock.ClusterTime(), std::nullopt);
  clock.OnChosen(ClusterClocks());
  EXPECT_EQ(clock.ClusterTime(), clock.EstimatedTime());
}

}  // namespace
}  // namespace warren::replication::shard_clock_test
