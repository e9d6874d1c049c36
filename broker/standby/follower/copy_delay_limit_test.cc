#include "broker/standby/follower/copy_delay_limit.h"

#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace warren::broker {
namespace {

// Returns the number of connections that end because the copy is late.
int FailedConnections(CopyPatience* patience, absl::Duration answer_takes) {
  int failed = 0;
  while (failed < 20 && patience->GrowIfOver(answer_takes, 1)) ++failed;
  return failed;
}

TEST(CopyPatienceTest, SlowCopyTakesPartAfterSomeConnectionsAndStays) {
  CopyPatience patience;
  const absl::Duration slow = absl::Seconds(50);
  EXPECT_EQ(FailedConnections(&patience, slow), 4);
  EXPECT_EQ(patience.StoreTimeout(), absl::Seconds(320));
  for (int connection = 0; connection < 20; ++connection) patience.OnAllOpened(slow);
  EXPECT_FALSE(patience.IsOver(slow, 1));
}

TEST(CopyPatienceTest, ShrinksAgainWhenTheCopiesAreFast) {
  CopyPatience patience;
  FailedConnections(&patience, absl::Hours(1));
  EXPECT_FALSE(patience.IsOver(absl::Minutes(10), 1));
  EXPECT_TRUE(patience.IsOver(absl::Minutes(11), 1));
  for (int connection = 0; connection < 20; ++connection)
    patience.OnAllOpened(absl::Milliseconds(1));
  EXPECT_TRUE(patience.IsOver(absl::Seconds(6), 1));
  EXPECT_FALSE(patience.IsOver(absl::Seconds(6), 2));
  EXPECT_EQ(patience.StoreTimeout(), absl::Minutes(1));
}

}  // namespace
}  // namespace warren::broker
