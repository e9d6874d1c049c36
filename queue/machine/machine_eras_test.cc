#include <gtest/gtest.h>

#include "queue/testing/machine_fixture.h"

namespace warren::queue::testing {
namespace {

void Begin(MachineFixture& queue, uint64_t era) {
  queue.Apply(Upgrade{Machine::kErasVersion, Era(era)});
}

uint64_t EraOf(MachineFixture& queue, uint64_t key) {
  return queue.machine().eras().RunAt(OrderKey(key)).era.value();
}

TEST(MachineErasTest, AMessageKeepsTheEraInWhichItGotItsKey) {
  MachineFixture queue;
  queue.PublishMany(2);
  Begin(queue, 7);
  queue.PublishMany(2);
  queue.Get(kAnna.session);
  Begin(queue, 8);
  Begin(queue, 9);
  queue.PublishMany(1);
  queue.Restore();
  EXPECT_EQ(EraOf(queue, 1), 0u);
  EXPECT_EQ(EraOf(queue, 2), 0u);
  EXPECT_EQ(EraOf(queue, 3), 7u);
  EXPECT_EQ(EraOf(queue, 4), 7u);
  EXPECT_EQ(EraOf(queue, 5), 9u);
}

TEST(MachineErasTest, ADelayedMessageBelongsToTheEraInWhichItIsDue) {
  MachineFixture queue;
  Begin(queue, 7);
  queue.Publish({{.delay = kSecond}});
  queue.AdvanceWithoutTick(kSecond);
  Begin(queue, 8);
  ASSERT_EQ(queue.Ready(), Keys{1});
  EXPECT_EQ(EraOf(queue, 1), 8u);
}

TEST(MachineErasTest, ErasWithoutMessagesAreForgotten) {
  MachineFixture queue;
  Begin(queue, 1);
  queue.PublishMany(1);
  queue.Get(kAnna.session);
  for (uint64_t era = 2; era < 3 * Eras::kEndedMax; ++era) {
    Begin(queue, era);
    queue.Apply(Purge{});
    queue.PublishMany(1);
  }
  Begin(queue, 1000);
  EXPECT_EQ(EraOf(queue, 1), 1u);
  EXPECT_EQ(EraOf(queue, queue.Ready().front()), 3 * Eras::kEndedMax - 1);
}

TEST(MachineErasTest, BeyondTheLimitTheLatestMessagesMoveToTheNewEra) {
  MachineFixture queue;
  for (uint64_t era = 1; era <= Eras::kEndedMax + 2; ++era) {
    Begin(queue, era);
    queue.PublishMany(1);
  }
  EXPECT_EQ(EraOf(queue, Eras::kEndedMax), Eras::kEndedMax);
  EXPECT_EQ(EraOf(queue, Eras::kEndedMax + 1), Eras::kEndedMax + 2);
}

TEST(MachineErasTest, EarlierVersionsHaveNone) {
  MachineFixture queue;
  queue.Apply(Upgrade{Machine::kBalanceVersion, Era(7)});
  EXPECT_TRUE(queue.machine().eras().current().IsNone());
}

}  // namespace
}  // namespace warren::queue::testing
