#include "operations/trends.h"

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
  Add(One("publish", 10, {25, 20, 10}), &sums);
  ASSERT_EQ(sums.size(), 2);
  EXPECT_EQ(sums[0].value(), 11u);
  EXPECT_EQ(sums[0].rate(), 1);
  EXPECT_THAT(sums[0].times(), ElementsAre(20, 15, 10));
  EXPECT_THAT(sums[0].samples(), ElementsAre(11, 1, 11));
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
