#include "operations/queues/queue_totals.h"

#include <google/protobuf/text_format.h>

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::operations {
namespace {

using ::testing::ElementsAre;

QueueTotals TotalsOf(const std::string& text) {
  Report report;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &report));
  return TotalsOfCluster(report);
}

TEST(QueueTotalsTest, SumThatLacksQueuesCountsThem) {
  const QueueTotals totals = TotalsOf(R"(
      nodes { lengths { name: "messages" value: 3 } census { value: 1 } census { value: 4 } })");
  EXPECT_EQ(totals.unknown_queues, 3U);
  EXPECT_EQ(totals.lengths[0].value(), 3U);
  EXPECT_TRUE(totals.lengths[0].is_rate_unknown());
}

TEST(QueueTotalsTest, ThereIsNoSumIfNoQueueIsKnown) {
  const QueueTotals totals =
      TotalsOf(R"(nodes { lengths { name: "messages" } census {} census { value: 2 } })");
  EXPECT_EQ(totals.unknown_queues, 2U);
  EXPECT_TRUE(totals.lengths.empty());
  EXPECT_FALSE(totals.consumers.has_value());
}

TEST(QueueTotalsTest, QueueThatOneNodeHasAlreadyDeletedIsNotMissing) {
  const QueueTotals totals = TotalsOf(R"(
      nodes { census { value: 1 } census { value: 3 } }
      nodes { census { value: 1 } census { value: 2 } })");
  EXPECT_EQ(totals.unknown_queues, 0U);
  EXPECT_FALSE(totals.lengths[0].is_rate_unknown());
}

// The second node led a queue, was down at the time 15, and has lost its earlier samples. The queue
// was not expected at the time 5, but may have existed.
TEST(QueueTotalsTest, SamplesThatLackAQueueAreUnknown) {
  const QueueTotals totals = TotalsOf(R"(
      nodes { lengths { name: "messages" value: 3 times: [20, 15, 10, 5, 0] samples: [3, 3, 3, 3, 3] }
              census { value: 1 times: [20, 15, 10, 5, 0] samples: [1, 1, 1, 1, 1] }
              census { value: 2 times: [20, 15, 10, 5, 0] samples: [2, 2, 2, 1, 1] } }
      nodes { lengths { name: "messages" value: 6000 times: 20 samples: 6000 }
              census { value: 1 times: 20 samples: 1 }
              census { value: 2 times: 20 samples: 2 } })");
  EXPECT_EQ(totals.unknown_queues, 0U);
  EXPECT_THAT(totals.lengths[0].samples(),
              ElementsAre(6003, kUnknownSample, kUnknownSample, kUnknownSample, 3));
  ASSERT_EQ(totals.lengths.size(), 4);
  EXPECT_EQ(totals.lengths[3].name(), "messages_at_least");
  EXPECT_THAT(totals.lengths[3].samples(), ElementsAre(6003, 3, 3, 3, 3));
}

TEST(QueueTotalsTest, QueueThatReturnsIsNoGrowth) {
  const QueueTotals totals = TotalsOf(R"(
      nodes { lengths { name: "messages" value: 6000 rate: 1200 }
              census { value: 1 rate: 0.2 } census { value: 1 } })");
  EXPECT_TRUE(totals.lengths[0].is_rate_unknown());
}

TEST(QueueTotalsTest, QueuesOfANodeWithAnOlderVersionAreNotMissing) {
  const QueueTotals totals = TotalsOf(R"(
      nodes { census { value: 1 } census { value: 2 } }
      nodes { lengths { name: "messages" value: 5 } })");
  EXPECT_EQ(totals.unknown_queues, 0U);
  EXPECT_EQ(totals.lengths[0].value(), 5U);
}

}  // namespace
}  // namespace warren::operations
