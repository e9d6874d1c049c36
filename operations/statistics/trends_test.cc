#include "operations/statistics/trends.h"

#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::operations {
namespace {

using ::testing::ElementsAre;

Counters One(const char* name, uint64_t value, const std::vector<int64_t>& times) {
  Counters counters;
  Counter& counter = CounterNamed(name, &counters);
  counter.set_value(value);
  counter.set_rate(0.5);
  for (const int64_t time : times) {
    counter.add_times(time);
    counter.add_samples(static_cast<int64_t>(value));
  }
  return counters;
}

TEST(TrendsTest, CountersAreAddedByNameAndSamplesByTime) {
  Counters sums;
  Add(One("publish", 1, {20, 15, 10}), &sums);
  Add(One("ack", 7, {}), &sums);
  Add(One("publish", 10, {25, 20, 15, 10}), &sums);
  ASSERT_EQ(sums.size(), 2);
  EXPECT_EQ(sums[0].value(), 11u);
  EXPECT_EQ(sums[0].rate(), 1);
  EXPECT_THAT(sums[0].times(), ElementsAre(20, 15, 10));
  EXPECT_THAT(sums[0].samples(), ElementsAre(11, 11, 11));
  EXPECT_EQ(sums[0].complete_since(), 0);
}

TEST(TrendsTest, SumOmitsASampleThatANodeHasNotTakenYet) {
  Counters sums = One("publish", 1, {25, 20});
  Add(One("publish", 10, {20}), &sums);
  EXPECT_THAT(sums[0].times(), ElementsAre(20));
}

TEST(TrendsTest, SumTellsSinceWhenItContainsARestartedNode) {
  Counters sums = One("publish", 1, {20, 15});
  Add(One("publish", 10, {20, 15, 10}), &sums);
  EXPECT_THAT(sums[0].samples(), ElementsAre(11, 11, 10));
  EXPECT_EQ(sums[0].complete_since(), 15);
  EXPECT_EQ(sums[0].average_rate(), 0);
}

TEST(TrendsTest, UnknownPartMakesTheSumUnknown) {
  Counters part = One("messages", 10, {20, 15});
  part[0].set_samples(1, kUnknownSample);
  part[0].set_is_rate_unknown(true);
  Counters sums;
  Add(part, &sums);
  Add(One("messages", 1, {20, 15}), &sums);
  EXPECT_THAT(sums[0].samples(), ElementsAre(11, kUnknownSample));
  EXPECT_EQ(sums[0].average(), 11);
  EXPECT_TRUE(sums[0].is_rate_unknown());
}

TEST(TrendsTest, SamplesWithoutTimesAreIgnored) {
  Counters broken = One("publish", 1, {20});
  broken[0].add_times(15);
  Counters sums;
  Add(broken, &sums);
  EXPECT_EQ(sums[0].value(), 1u);
  EXPECT_TRUE(sums[0].times().empty());
}

}  // namespace

}  // namespace warren::operations
