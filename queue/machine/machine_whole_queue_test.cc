// Commands about the queue as a whole.
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "queue/testing/machine_fixture.h"

namespace warren::queue::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// ---- Purge --------------------------------------------------------------------------------------

TEST(MachinePurgeTest, RemovesAllReadyMessages) {
  MachineFixture queue;
  queue.Attach(kAnna, {.prefetch = 1});
  queue.Publish({{.priority = 1}, {.priority = 9}, {.size = 1}, {.delay = kSecond}});
  queue.Apply(Purge{});
  EXPECT_EQ(queue.effects().departures.purged, 2u);
  EXPECT_EQ(queue.counts().ready, 0u);
  EXPECT_EQ(queue.counts().ready_bytes, 0u);
  EXPECT_EQ(queue.counts().leased, 1u);  // Leased messages stay.
  EXPECT_EQ(queue.counts().delayed, 1u);
}

TEST(MachinePurgeTest, WithDelayedRemovesDelayedMessages) {
  MachineFixture queue;
  queue.Publish({{.size = 1}, {.delay = kSecond}, {.delay = 2 * kSecond}});
  queue.Apply(Purge{true});
  EXPECT_EQ(queue.effects().departures.purged, 3u);
  EXPECT_EQ(queue.effects().cancelled_delayed, 0u);
  EXPECT_EQ(queue.counts().delayed, 0u);
  EXPECT_EQ(queue.machine().NextDeadline(), std::nullopt);
  EXPECT_TRUE(queue.machine().LiveEntries().empty());
}

TEST(MachinePurgeTest, LeavesRetryingMessages) {
  MachineFixture queue;
  queue.Attach(kAnna, {});
  queue.PublishMany(1);
  queue.Grant(kAnna, 1);
  queue.Return(kAnna, {1}, queue.now() + kSecond);
  queue.Apply(Purge{true});
  queue.Advance(kSecond);
  EXPECT_THAT(queue.Ready(), ElementsAre(1));
}

TEST(MachinePurgeTest, ALargeBacklogIsFreedInOneApply) {
  MachineFixture queue;
  queue.PublishMany(5000);
  queue.Apply(Purge{});
  EXPECT_EQ(queue.effects().departures.purged, 5000u);
  EXPECT_TRUE(queue.machine().LiveEntries().empty());
}

// ---- Remove -------------------------------------------------------------------------------------

TEST(MachineRemoveTest, RemovesTheQueuePermanently) {
  MachineFixture queue;
  queue.Attach(kAnna, {.prefetch = 1});
  queue.PublishMany(3);
  queue.Apply(Remove{});
  EXPECT_EQ(queue.effects().remove, RemoveResult::kRemoved);
  EXPECT_EQ(queue.effects().departures.purged, 2u);  // The third message was leased.
  EXPECT_EQ(queue.counts(), Counts());
  EXPECT_THAT(queue.machine().ListConsumers(), IsEmpty());
  EXPECT_TRUE(queue.machine().LiveEntries().empty());
  EXPECT_EQ(queue.machine().NextDeadline(), std::nullopt);
}

TEST(MachineRemoveTest, IfUnusedFailsWithConsumers) {
  MachineFixture queue;
  queue.Attach(kAnna, {.prefetch = 1});
  queue.PublishMany(1);
  queue.Apply(Remove{.if_unused = true});
  EXPECT_EQ(queue.effects().remove, RemoveResult::kInUse);
  EXPECT_THAT(queue.Holds(kAnna), ElementsAre(1));
  queue.Cancel(kAnna);  // Messages that a cancelled consumer holds do not count as use.
  queue.Apply(Remove{.if_unused = true});
  EXPECT_EQ(queue.effects().remove, RemoveResult::kRemoved);
}

TEST(MachineRemoveTest, IfEmptyFailsWithReadyMessages) {
  MachineFixture queue;
  queue.PublishMany(1);
  queue.Apply(Remove{.if_empty = true});
  EXPECT_EQ(queue.effects().remove, RemoveResult::kNotEmpty);
  EXPECT_EQ(queue.counts().ready, 1u);
  queue.Get(kAnna.session);  // Leased messages are not ready, so the queue counts as empty.
  queue.Apply(Remove{.if_empty = true});
  EXPECT_EQ(queue.effects().remove, RemoveResult::kRemoved);
}

TEST(MachineRemoveTest, IfNoneDelayedFailsWithADelayedMessage) {
  MachineFixture queue;
  queue.Publish({{.delay = kSecond}});
  queue.Apply(Remove{.if_empty = true, .if_no_messages = true});
  EXPECT_EQ(queue.effects().remove, RemoveResult::kNotEmpty);
  EXPECT_EQ(queue.counts().delayed, 1u);
}

TEST(MachineRemoveTest, RemovedQueueRefusesAllCommands) {
  MachineFixture queue;
  queue.Attach(kAnna, {.prefetch = 1});
  queue.PublishMany(1);
  queue.Apply(Remove{});
  queue.PublishMany(2);
  EXPECT_THAT(queue.effects().refused, ElementsAre(RefusedMessage{0, Refusal::kRemoved},
                                                   RefusedMessage{1, Refusal::kRemoved}));
  queue.Settle(kAnna, {1});
  EXPECT_TRUE(queue.Reported(SessionEventKind::kUnknown, kAnna.session));
  queue.OpenAgain(kAnna.session);
  EXPECT_TRUE(queue.Reported(SessionEventKind::kUnknown, kAnna.session));
  queue.Apply(Remove{});
  EXPECT_EQ(queue.effects().remove, RemoveResult::kNotAsked);
  queue.Advance(kSecond);
  EXPECT_THAT(queue.effects().sessions, IsEmpty());
  EXPECT_EQ(queue.counts(), Counts());
}

// ---- Configure ----------------------------------------------------------------------------------

TEST(MachineConfigureTest, ReplacesTheConfiguration) {
  MachineFixture queue;
  QueueConfig config;
  config.max_length = 7;
  queue.Configure(config);
  EXPECT_EQ(queue.config(), config);
}

TEST(MachineConfigureTest, InvalidConfigurationIsIgnored) {
  MachineFixture queue;
  QueueConfig config;
  config.dead_letter_window = 0;
  ASSERT_FALSE(config.Validate().ok());
  queue.Configure(config);
  EXPECT_EQ(queue.config(), QueueConfig());
}

TEST(MachineConfigureTest, ExistingMessagesKeepTheirExpiry) {
  QueueConfig config;
  config.message_ttl = kSecond;
  MachineFixture queue(config);
  queue.PublishMany(1);
  queue.Configure(QueueConfig());
  queue.Advance(kSecond);
  EXPECT_THAT(queue.Ready(), IsEmpty());
}

TEST(MachineUpgradeTest, UnknownVersionsAreIgnored) {
  MachineFixture queue;
  EXPECT_EQ(queue.machine().version(), 1u);
  queue.Apply(Upgrade{Machine::kVersionMax + 1});
  EXPECT_EQ(queue.machine().version(), 1u);
  queue.Apply(Upgrade{0});
  EXPECT_EQ(queue.machine().version(), 1u);
}

TEST(MachineUpgradeTest, HeldMessagesCountAsUseFromTheUpgradeOn) {
  QueueConfig config;
  config.expires = kSecond;
  MachineFixture queue(config);
  queue.PublishMany(1);
  queue.Get(kAnna.session);
  queue.AdvanceWithoutTick(2 * kSecond);
  EXPECT_FALSE(queue.Apply(Upgrade{2}).queue_expired);
  EXPECT_FALSE(queue.Advance(2 * kSecond).queue_expired);
  queue.AdvanceWithoutTick(2 * kSecond);
  queue.Settle({kAnna.session, ConsumerNumber()}, {1});
  EXPECT_FALSE(queue.Advance(kSecond - 1).queue_expired);
  EXPECT_TRUE(queue.Advance(1).queue_expired);
}

TEST(MachineUpgradeTest, LowPrioritiesBecomeNormalWithoutOvertakingEarlierMessages) {
  MachineFixture queue;
  queue.Publish({{.priority = 1}});
  queue.Apply(Upgrade{2});
  queue.Publish({{.priority = 1}, {.priority = 0}, {}, {.priority = 3}, {.priority = 5}});
  EXPECT_THAT(queue.Ready(), ElementsAre(6, 3, 4, 5, 1, 2));
  queue.Apply(Purge{});
  queue.Publish({{.priority = 1}, {}});
  EXPECT_THAT(queue.Ready(), ElementsAre(7, 8));
}

}  // namespace
}  // namespace warren::queue::testing
