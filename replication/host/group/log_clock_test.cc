#include "replication/host/group/log_clock.h"

#include "gtest/gtest.h"

namespace warren::replication::log_clock_test {
namespace {

using raft::LogTime;

constexpr uint64_t kSecond = 1'000'000;
constexpr LogTime kStart{1'700'000'000 * kSecond};

base::MonotonicTime At(double seconds) { return base::MonotonicTime(absl::Seconds(50 + seconds)); }

TEST(LogClockTest, FollowsTheClustersClock) {
  LogClock clock;
  clock.Start(kStart, At(0));
  EXPECT_EQ(clock.Read(At(1), kStart + 3600 * kSecond), kStart + 3600 * kSecond);
  EXPECT_EQ(clock.Stamp(At(2), kStart + 3601 * kSecond), kStart + 3601 * kSecond);
}

TEST(LogClockTest, SlowsDownWhenTheLogIsAhead) {
  LogClock clock;
  const LogTime ahead = kStart + 90 * 86'400 * kSecond;
  clock.Start(ahead, At(0));
  EXPECT_EQ(clock.Read(At(10), kStart + 10 * kSecond), ahead + 9 * kSecond);
  EXPECT_EQ(clock.Read(At(10), std::nullopt), ahead + 9 * kSecond);
}

TEST(LogClockTest, ManyEntriesDoNotStopTheClock) {
  LogClock clock;
  clock.Start(kStart, At(0));
  for (int i = 1; i < 100'000; ++i) clock.Stamp(At(0) + absl::Microseconds(i), kStart - kSecond);
  EXPECT_EQ(clock.Read(At(1), kStart), kStart + 900'000);
}

TEST(LogClockTest, DoesNotDecreaseWithTheClustersClock) {
  LogClock clock;
  clock.Start(kStart, At(0));
  const LogTime before = clock.Stamp(At(3600), kStart + 3600 * kSecond);
  EXPECT_EQ(clock.Read(At(3610), kStart), before + 9 * kSecond);
}

}  // namespace
}  // namespace warren::replication::log_clock_test
