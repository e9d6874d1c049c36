#include "broker/queues/publish_runs.h"

#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::broker {
namespace {

using replication::PublishId;
using ::testing::ElementsAre;

class Nobody final : public QueuePublisher {
 public:
  void OnOutcome(QueueHandle&, PublishTicket, PublishTicket, replication::PublishOutcome::Kind,
                 queue::Refusal) override {}
  void OnRoom(QueueHandle&) override {}
};

struct Range {
  const QueuePublisher* publisher;
  uint64_t first;
  uint64_t last;
  friend bool operator==(const Range&, const Range&) = default;
};

std::vector<Range> TakeAll(PublishRuns& runs, uint64_t first, uint64_t last) {
  std::vector<Range> told;
  PublishId next(first);
  while (const auto each = runs.Take(next, PublishId(last))) {
    told.push_back({each->publisher, each->first.value(), each->last.value()});
  }
  return told;
}

TEST(PublishRunsTest, MessagesOfOnePublisherFormOneRun) {
  PublishRuns runs;
  Nobody a;
  for (uint64_t i = 0; i < 256; ++i) runs.Add(PublishId(1 + i), &a, PublishTicket(40 + i));
  EXPECT_EQ(runs.runs(), 1u);
  EXPECT_THAT(TakeAll(runs, 1, 256), ElementsAre(Range{&a, 40, 295}));
  EXPECT_EQ(runs.runs(), 0u);
}

TEST(PublishRunsTest, OutcomesAreSplitByPublisher) {
  PublishRuns runs;
  Nobody a;
  Nobody b;
  runs.Add(PublishId(1), &a, PublishTicket(7));
  runs.Add(PublishId(2), &a, PublishTicket(8));
  runs.Add(PublishId(3), &b, PublishTicket(1));
  runs.Add(PublishId(4), &a, PublishTicket(9));
  runs.Add(PublishId(5), &a, PublishTicket(20));  // Not the next ticket.
  EXPECT_THAT(TakeAll(runs, 2, 4), ElementsAre(Range{&a, 8, 8}, Range{&b, 1, 1}, Range{&a, 9, 9}));
  EXPECT_THAT(TakeAll(runs, 1, 1), ElementsAre(Range{&a, 7, 7}));
  EXPECT_THAT(TakeAll(runs, 5, 5), ElementsAre(Range{&a, 20, 20}));
  EXPECT_EQ(runs.runs(), 0u);
}

TEST(PublishRunsTest, OutcomesMayArriveInAnyOrder) {
  PublishRuns runs;
  Nobody a;
  Nobody b;
  for (uint64_t i = 1; i <= 4; ++i) runs.Add(PublishId(i), &a, PublishTicket(i));
  for (uint64_t i = 5; i <= 8; ++i) runs.Add(PublishId(i), &b, PublishTicket(i));
  EXPECT_THAT(TakeAll(runs, 6, 7), ElementsAre(Range{&b, 6, 7}));
  EXPECT_THAT(TakeAll(runs, 3, 5), ElementsAre(Range{&a, 3, 4}, Range{&b, 5, 5}));
  EXPECT_THAT(TakeAll(runs, 8, 8), ElementsAre(Range{&b, 8, 8}));
  EXPECT_EQ(runs.runs(), 2u);
  EXPECT_THAT(TakeAll(runs, 1, 2), ElementsAre(Range{&a, 1, 2}));
  EXPECT_EQ(runs.runs(), 0u);
}

TEST(PublishRunsTest, MessagesWithoutAPublisherAreSkipped) {
  PublishRuns runs;
  Nobody a;
  runs.Add(PublishId(3), &a, PublishTicket(1));
  runs.Add(PublishId(6), &a, PublishTicket(2));  // 4 and 5 have no publisher.
  EXPECT_THAT(TakeAll(runs, 1, 10), ElementsAre(Range{&a, 1, 1}, Range{&a, 2, 2}));
}

TEST(PublishRunsTest, RemovedPublisherIsNotNotified) {
  PublishRuns runs;
  Nobody a;
  Nobody b;
  runs.Add(PublishId(1), &a, PublishTicket(1));
  runs.Add(PublishId(2), &b, PublishTicket(1));
  runs.Forget(&a);
  runs.Add(PublishId(3), &a, PublishTicket(2));  // Another publisher with the same address.
  EXPECT_THAT(TakeAll(runs, 1, 3), ElementsAre(Range{&b, 1, 1}, Range{&a, 2, 2}));
}

}  // namespace
}  // namespace warren::broker
