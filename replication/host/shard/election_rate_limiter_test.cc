#include "replication/host/shard/election_rate_limiter.h"

#include "gtest/gtest.h"

namespace warren::replication {
namespace {

base::MonotonicTime At(int milliseconds) {
  return base::MonotonicTime(absl::Seconds(50) + absl::Milliseconds(milliseconds));
}

// Returns how many elections may start until `now`.
int Turns(ElectionRateLimiter& limiter, base::MonotonicTime now) {
  int turns = 0;
  while (limiter.Next(now).has_value()) ++turns;
  return turns;
}

TEST(ElectionRateLimiterTest, FirstElectionsStartAtOnceAndOthersAtTheRate) {
  ElectionRateLimiter limiter(10, 1000);
  for (uint64_t i = 1; i <= 100; ++i) limiter.Add({.group = GroupId(i), .leader = NodeId(1)});
  EXPECT_EQ(Turns(limiter, At(0)), 11);  // The burst, and the next token, which is just due.
  EXPECT_EQ(limiter.NextDeadline(), At(1));
  EXPECT_EQ(Turns(limiter, At(5)), 5);
  EXPECT_EQ(Turns(limiter, At(1000)), 11);  // At most the burst.
}

TEST(ElectionRateLimiterTest, ElectionsStartInOrder) {
  ElectionRateLimiter limiter(10, 1000);
  limiter.Add({.group = GroupId(3), .leader = NodeId(1), .even_if_alive = true});
  limiter.Add({.group = GroupId(1), .leader = NodeId(2)});
  EXPECT_EQ(limiter.Next(At(0))->group, GroupId(3));
  EXPECT_EQ(limiter.Next(At(0))->leader, NodeId(2));
  EXPECT_FALSE(limiter.Next(At(0)).has_value());
  EXPECT_FALSE(limiter.NextDeadline().has_value());
}

TEST(ElectionRateLimiterTest, RecentlyUsedGroupsComeFirst) {
  ElectionRateLimiter limiter(10, 1000);
  for (uint64_t i = 1; i <= 9; ++i) {
    limiter.Add(
        {.group = GroupId(i), .leader = NodeId(1), .used = raft::LogTime(i == 6 ? 900 : 100)});
  }
  EXPECT_EQ(limiter.Next(At(0))->group, GroupId(6));
  EXPECT_EQ(limiter.Next(At(0))->group, GroupId(1));
  EXPECT_EQ(limiter.Next(At(0))->group, GroupId(2));
}

}  // namespace
}  // namespace warren::replication
