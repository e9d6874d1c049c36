#include "links/supervisor/throughput.h"

#include "gtest/gtest.h"

namespace warren::links {
namespace {

TEST(ThroughputTest, TheRateFollowsTheMovedMessages) {
  Throughput throughput;
  EXPECT_EQ(throughput.rate(), 0);
  for (int second = 0; second < 60; ++second) throughput.Add(100);
  EXPECT_NEAR(throughput.rate(), 100, 1);
  for (int second = 0; second < 60; ++second) throughput.Add(0);
  EXPECT_NEAR(throughput.rate(), 0, 1);
}

TEST(ThroughputTest, WorkersShareTheBacklog) {
  Throughput throughput;
  for (int second = 0; second < 60; ++second) throughput.Add(100);
  EXPECT_NEAR(absl::ToDoubleSeconds(*throughput.Lag(1000, 1)), 10, 0.1);
  EXPECT_NEAR(absl::ToDoubleSeconds(*throughput.Lag(1000, 4)), 2.5, 0.1);
  EXPECT_EQ(throughput.Lag(0, 1), absl::ZeroDuration());
  EXPECT_EQ(throughput.Lag(std::nullopt, 1), std::nullopt);
}

TEST(ThroughputTest, TheLagOfALinkThatStandsStillGrowsWithItsBacklog) {
  const Throughput throughput;
  ASSERT_TRUE(throughput.Lag(10, 1).has_value());
  EXPECT_GE(*throughput.Lag(10, 1), absl::Minutes(1));
  EXPECT_GT(throughput.Lag(20, 1), throughput.Lag(10, 1));
}

}  // namespace
}  // namespace warren::links
