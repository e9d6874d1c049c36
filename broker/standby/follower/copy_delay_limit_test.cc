#include "broker/standby/follower/copy_delay_limit.h"

#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace warren::broker {
namespace {

// Returns the number of connections that end because the copy is late.
int FailedConnections(CopyDelayLimit* delay_limit, absl::Duration answer_takes) {
  int failed = 0;
  while (failed < 20 && delay_limit->GrowIfOver(answer_takes, 1)) ++failed;
  return failed;
}

TEST(CopyDelayLimitTest, SlowCopyTakesPartAfterSomeConnectionsAndStays) {
  CopyDelayLimit delay_limit;
  const absl::Duration slow = absl::Seconds(50);
  EXPECT_EQ(FailedConnections(&delay_limit, slow), 4);
  EXPECT_EQ(delay_limit.StoreTimeout(), absl::Seconds(320));
  for (int connection = 0; connection < 20; ++connection) delay_limit.OnAllOpened(slow);
  EXPECT_FALSE(delay_limit.IsOver(slow, 1));
}

TEST(CopyDelayLimitTest, ShrinksAgainWhenTheCopiesAreFast) {
  CopyDelayLimit delay_limit;
  FailedConnections(&delay_limit, absl::Hours(1));
  EXPECT_FALSE(delay_limit.IsOver(absl::Minutes(10), 1));
  EXPECT_TRUE(delay_limit.IsOver(absl::Minutes(11), 1));
  for (int connection = 0; connection < 20; ++connection)
    delay_limit.OnAllOpened(absl::Milliseconds(1));
  EXPECT_TRUE(delay_limit.IsOver(absl::Seconds(6), 1));
  EXPECT_FALSE(delay_limit.IsOver(absl::Seconds(6), 2));
  EXPECT_EQ(delay_limit.StoreTimeout(), absl::Minutes(1));
}

}  // namespace
}  // namespace warren::broker
