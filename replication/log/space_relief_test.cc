#include "replication/log/space_relief.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::log::space_relief_test {
namespace {

base::MonotonicTime At(int seconds) { return base::MonotonicTime() + absl::Seconds(seconds); }

TEST(SpaceReliefTest, DeadEntriesAreReclaimedOnceAfterTheLogHasHadTimeToRetireThem) {
  SpaceRelief relief(100);
  EXPECT_EQ(relief.TakeReclaim(At(0), SegmentNo(3)), std::nullopt);
  EXPECT_EQ(relief.TakeReclaim(At(10), SegmentNo(4)), SegmentNo(3));
  relief.OnFreed(99);
  for (const int seconds : {20, 40})
    EXPECT_EQ(relief.TakeReclaim(At(seconds), SegmentNo(4)), std::nullopt);
}

TEST(SpaceReliefTest, OnlyEarlierSegmentsRetireAndOnlyAfterTheSnapshots) {
  SpaceRelief relief(100);
  relief.Begin(At(5), SegmentNo(3), 1000);
  EXPECT_FALSE(relief.IsDue(SegmentNo(3), At(5)));
  EXPECT_TRUE(relief.IsDue(SegmentNo(3), At(6)));
  EXPECT_FALSE(relief.IsDue(SegmentNo(4), At(6)));
  EXPECT_FALSE(relief.HasNews(1000));
}

}  // namespace
}  // namespace warren::log::space_relief_test
