// Messages published with a delay.
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "queue/testing/machine_fixture.h"

namespace warren::queue::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

Keys Delayed(const MachineFixture& queue, uint64_t from = 0, size_t most = 100) {
  Keys keys;
  for (const DelayedView& view : queue.machine().ListDelayed(DelayKey(from), most)) {
    keys.push_back(view.key.value());
  }
  return keys;
}

CancelDelayed CancelOf(const Keys& keys) {
  CancelDelayed cancel;
  for (const uint64_t key : keys) cancel.keys.emplace_back(key);
  return cancel;
}

TEST(MachineDelayTest, ADelayedMessageIsAvailableToTheMicrosecond) {
  MachineFixture queue;
  queue.Attach(kAnna, {.prefetch = 5});
  queue.Publish({{.delay = kSecond}});
  EXPECT_EQ(queue.counts().delayed, 1u);
  EXPECT_EQ(queue.counts().ready, 0u);
  EXPECT_EQ(queue.machine().NextDeadline(), queue.now() + kSecond);
  queue.Advance(kSecond - 1);
  EXPECT_THAT(queue.Holds(kAnna), IsEmpty());
  queue.Advance(1);
  EXPECT_THAT(queue.Holds(kAnna), ElementsAre(1));
  EXPECT_EQ(queue.counts().delayed, 0u);
}

TEST(MachineDelayTest, MessageJoinsTheQueueWhenItBecomesAvailable) {
  MachineFixture queue;
  queue.Publish({{.delay = kSecond}});
  queue.PublishMany(2);
  queue.Advance(kSecond);
  queue.PublishMany(1);
  EXPECT_THAT(queue.Ready(), ElementsAre(1, 2, 3, 4));
  EXPECT_EQ(queue.Find(3)->position, (Position{EntryIndex(2), 0}));
}

TEST(MachineDelayTest, MessagesBecomeAvailableByDueTimeThenByPublishOrder) {
  MachineFixture queue;
  queue.Publish({{.delay = 3 * kSecond, .size = 1},
                 {.delay = kSecond, .size = 2},
                 {.delay = 2 * kSecond, .size = 3},
                 {.delay = kSecond, .size = 4}});
  queue.Advance(3 * kSecond);
  std::vector<uint32_t> sizes;
  for (const uint64_t key : queue.Ready()) sizes.push_back(queue.Find(key)->size);
  EXPECT_THAT(sizes, ElementsAre(2, 4, 3, 1));
}

TEST(MachineDelayTest, PriorityAppliesWhenTheMessageIsAvailable) {
  MachineFixture queue;
  queue.PublishMany(1);
  queue.Publish({{.priority = 9, .delay = kSecond}});
  EXPECT_THAT(queue.Ready(), ElementsAre(1));
  queue.Advance(kSecond);
  EXPECT_THAT(queue.Ready(), ElementsAre(2, 1));
}

TEST(MachineDelayTest, TtlBeginsWhenTheDelayIsOver) {
  MachineFixture queue;
  queue.Publish({{.ttl = kSecond, .delay = 10 * kSecond}});
  queue.Advance(10 * kSecond);
  EXPECT_EQ(queue.counts().ready, 1u);
  queue.Advance(kSecond - 1);
  EXPECT_EQ(queue.counts().ready, 1u);
  queue.Advance(1);
  EXPECT_EQ(queue.counts().ready, 0u);
  EXPECT_EQ(queue.effects().departures.expired, 1u);
}

TEST(MachineDelayTest, DelayedMessagesAreListedByKeyAndInPages) {
  MachineFixture queue;
  queue.Publish({{.delay = 3 * kSecond, .size = 7}, {.delay = kSecond}, {.delay = 2 * kSecond}});
  EXPECT_THAT(Delayed(queue), ElementsAre(1, 2, 3));
  EXPECT_THAT(Delayed(queue, 2), ElementsAre(2, 3));
  EXPECT_THAT(Delayed(queue, 0, 1), ElementsAre(1));
  const DelayedView first{
      .key = DelayKey(1), .position = queue.Here(0), .due = queue.now() + 3 * kSecond, .size = 7};
  EXPECT_THAT(queue.machine().ListDelayed(DelayKey(0), 1), ElementsAre(first));
}

TEST(MachineDelayTest, CancelledMessagesNeverBecomeAvailable) {
  MachineFixture queue;
  queue.Publish({{.delay = kSecond}, {.delay = kSecond}, {.delay = kSecond}});
  queue.Apply(CancelOf({2}));
  EXPECT_EQ(queue.effects().cancelled_delayed, 1u);
  EXPECT_THAT(Delayed(queue), ElementsAre(1, 3));
  queue.Advance(kSecond);
  EXPECT_EQ(queue.counts().ready, 2u);
}

TEST(MachineDelayTest, CancellingUnknownKeysIsIgnored) {
  MachineFixture queue;
  queue.Publish({{.delay = kSecond}});
  queue.Apply(CancelOf({0, 2, 77, UINT64_MAX}));
  EXPECT_EQ(queue.effects().cancelled_delayed, 0u);
  queue.Apply(CancelOf({1, 1}));
  EXPECT_EQ(queue.effects().cancelled_delayed, 1u);
}

TEST(MachineDelayTest, AvailableMessagesCannotBeCancelled) {
  MachineFixture queue;
  queue.Publish({{.delay = kSecond}});
  queue.AdvanceWithoutTick(kSecond);
  queue.Apply(CancelOf({1}));
  EXPECT_EQ(queue.effects().cancelled_delayed, 0u);
  EXPECT_EQ(queue.counts().ready, 1u);
}

TEST(MachineDelayTest, DelayedMessagesKeepTheirLogEntries) {
  MachineFixture queue;
  queue.Publish({{.delay = kSecond}});
  const EntryIndex entry = queue.last_index();
  EXPECT_TRUE(queue.machine().LiveEntries().Contains(entry.value()));
  EXPECT_THAT(queue.machine().LivePositionsIn(entry), ElementsAre(Position{entry, 0}));
  queue.Apply(CancelOf({1}));
  EXPECT_TRUE(queue.machine().LiveEntries().empty());
}

TEST(MachineDelayTest, ManyDueMessagesBecomeAvailableInPortions) {
  MachineFixture queue;
  for (int i = 0; i < 6; ++i) queue.Publish(std::vector<Message>(256, Message{.delay = kSecond}));
  queue.Advance(kSecond);
  EXPECT_EQ(queue.counts().ready, 1024u);
  EXPECT_LE(*queue.machine().NextDeadline(), queue.now());
  queue.Advance(0);
  EXPECT_EQ(queue.counts().ready, 6u * 256u);
}

TEST(MachineDelayTest, MaximumDelayDoesNotOverflow) {
  MachineFixture queue;
  queue.Publish({{.ttl = UINT64_MAX, .delay = UINT64_MAX}});
  queue.Advance(kSpanMax);
  EXPECT_EQ(queue.counts().delayed, 1u);
}

TEST(MachineDelayTest, DelayedMessagesSurviveASnapshot) {
  MachineFixture queue;
  queue.Publish({{.priority = 9, .ttl = kSecond, .delay = kSecond, .size = 5}});
  queue.Restore();
  EXPECT_EQ(queue.counts().delayed_bytes, 5u);
  queue.Advance(kSecond);
  EXPECT_EQ(queue.Find(1)->priority, 9);
  EXPECT_EQ(queue.Find(1)->expires, queue.now() + kSecond);
}

}  // namespace
}  // namespace warren::queue::testing
