#include "links/supervisor/attempts.h"

#include <set>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::links {
namespace {

TEST(AttemptsTest, DelaysGrowUpToTheReconnectDelay) {
  Attempts attempts(1, 1, absl::Seconds(1), 0);
  EXPECT_EQ(attempts.OnFailed(End::kSource), absl::Milliseconds(200));
  EXPECT_EQ(attempts.OnFailed(End::kSource), absl::Milliseconds(400));
  EXPECT_EQ(attempts.OnFailed(End::kSource), absl::Milliseconds(800));
  for (int i = 0; i < 100; ++i) EXPECT_EQ(attempts.OnFailed(End::kSource), absl::Seconds(1));
  attempts.Reset();
  EXPECT_EQ(attempts.OnFailed(End::kSource), absl::Milliseconds(200));
}

TEST(AttemptsTest, AnEndThatTimedOutGetsMoreTime) {
  const absl::Duration first = absl::Seconds(15);
  Attempts attempts(1, 1, absl::Seconds(1), 0);
  attempts.OnTimeout(End::kSource);
  attempts.OnFailed(End::kDestination);
  EXPECT_EQ(attempts.OpenTimeout(End::kSource, first), 2 * first);
  EXPECT_EQ(attempts.OpenTimeout(End::kDestination, first), first);
  for (int i = 0; i < 100; ++i) attempts.OnTimeout(End::kSource);
  EXPECT_EQ(attempts.OpenTimeout(End::kSource, first), Attempts::kOpenTimeoutMax);
  EXPECT_EQ(attempts.OpenTimeout(End::kSource, absl::Hours(1)), absl::Hours(1));
  attempts.Reset();
  EXPECT_EQ(attempts.OpenTimeout(End::kSource, first), first);
}

TEST(AttemptsTest, ADelayOfZeroMeansNoFurtherAttempt) {
  EXPECT_EQ(Attempts(1, 1, absl::ZeroDuration(), 0).OnFailed(std::nullopt), std::nullopt);
}

TEST(AttemptsTest, OnlyTheEndThatFailedUsesItsNextUri) {
  Attempts attempts(2, 3, absl::Seconds(1), 5);
  const size_t source = attempts.uri(End::kSource);
  std::set<size_t> destinations;
  for (int i = 0; i < 3; ++i) {
    destinations.insert(attempts.uri(End::kDestination));
    attempts.OnFailed(End::kDestination);
  }
  EXPECT_EQ(destinations.size(), 3);
  EXPECT_EQ(attempts.uri(End::kSource), source);
  attempts.OnFailed(std::nullopt);
  EXPECT_NE(attempts.uri(End::kSource), source);
}

}  // namespace
}  // namespace warren::links
