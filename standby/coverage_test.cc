#include "standby/coverage.h"

#include <vector>

#include "gtest/gtest.h"

namespace warren::standby {
namespace {

using raft::LogTime;

TEST(CoverageTest, ExcludedQueueHasNoTime) {
  Coverage coverage{LogTime(10), {{GroupId(2), LogTime(4)}, {GroupId(5), LogTime(6)}}};
  coverage.Exclude(std::vector{GroupId(5), GroupId(1)});
  EXPECT_EQ(coverage.TimeOf(GroupId(1)), LogTime());
  EXPECT_EQ(coverage.TimeOf(GroupId(2)), LogTime(4));
  EXPECT_EQ(coverage.TimeOf(GroupId(3)), LogTime(10));
  EXPECT_EQ(coverage.TimeOf(GroupId(5)), LogTime());
}

TEST(CoverageTest, MergeKeepsTheLaterTimeOfEachQueueInEitherOrder) {
  const Coverage earlier{LogTime(10), {{GroupId(1), LogTime(3)}, {GroupId(2), LogTime(4)}}};
  const Coverage later{LogTime(20), {{GroupId(2), LogTime()}, {GroupId(3), LogTime()}}};
  const std::vector<Coverage::Behind> behind = {{GroupId(2), LogTime(4)},
                                                {GroupId(3), LogTime(10)}};
  for (const bool begins_later : {false, true}) {
    Coverage merged = begins_later ? later : earlier;
    merged.Merge(begins_later ? earlier : later);
    EXPECT_EQ(merged.time, later.time);
    EXPECT_EQ(merged.behind, behind);
  }
}

}  // namespace
}  // namespace warren::standby
