#include "replication/host/group/stall_watch.h"

#include "gtest/gtest.h"

namespace warren::replication {
namespace {

class StallWatchTest : public ::testing::Test {
 protected:
  static constexpr raft::NodeId kMember{2};

  bool BehindAfterAWhile(uint64_t match) {
    now_ = now_ + StallWatch::kStalledAfter;
    return watch_.OnBehind(now_, kMember, raft::Index(match));
  }

  base::MonotonicTime now_;
  StallWatch watch_;
};

TEST_F(StallWatchTest, MemberWithoutProgressIsStalledAndReportedOnce) {
  EXPECT_FALSE(BehindAfterAWhile(0));
  EXPECT_TRUE(BehindAfterAWhile(0));
  EXPECT_FALSE(BehindAfterAWhile(0));
  EXPECT_TRUE(watch_.stalled().Contains(kMember));
}

TEST_F(StallWatchTest, ProgressEndsTheStall) {
  BehindAfterAWhile(5);
  BehindAfterAWhile(5);
  EXPECT_FALSE(BehindAfterAWhile(6));
  EXPECT_TRUE(watch_.stalled().empty());
}

}  // namespace
}  // namespace warren::replication
