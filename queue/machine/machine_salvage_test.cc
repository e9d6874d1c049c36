// The commands after a lost entry.
#include <vector>

#include "gtest/gtest.h"

#include "queue/machine/machine.h"
#include "queue/salvage.h"

namespace warren::queue {
namespace {

class MachineSalvageTest : public ::testing::Test {
 protected:
  static constexpr SessionId kClient{7};
  static constexpr ConsumerNumber kReader{1};

  static Stamp At(uint64_t number, SessionId session = kClient) {
    return {session, SessionEpoch(1), SessionNumber(number), SessionNumber()};
  }
  // Each step also passes through a snapshot.
  void Apply(const Command& command) {
    machine_.Apply(machine_.applied() + 1, machine_.now() + kSecond, command, effects_);
    machine_.CheckInvariants();
    machine_ = Machine::Restore(machine_.TakeSnapshot().Serialize()).value();
  }
  void Wait(Span span) {
    machine_.Apply(machine_.applied() + 1, machine_.now() + span, Tick(), effects_);
  }
  void Attach(SessionId session) { Apply(AttachSession{session, SessionEpoch(1), {}}); }
  void PublishOne(const Stamp& stamp) { Apply(Publish{stamp, {NewMessage()}}); }
  void Lose() { Attach(kSalvageSession); }
  void EndSalvage(uint64_t losses = 1) {
    Apply(DetachSession{kSalvageSession, SessionEpoch(losses)});
  }
  uint64_t ready() const { return machine_.GetCounts().ready; }

  Machine machine_{QueueConfig()};
  Effects effects_;
};

TEST_F(MachineSalvageTest, PublishesAfterAGapOrOfAnUnknownSessionAreStored) {
  Attach(kClient);
  PublishOne(At(1));
  Lose();
  PublishOne(At(3));
  PublishOne(At(1, SessionId(8)));
  EndSalvage();
  EXPECT_EQ(ready(), 3U);
  EXPECT_EQ(machine_.Peek(2)->acquired, 1U);
  PublishOne(At(4));
  EXPECT_EQ(ready(), 3U);
  EXPECT_TRUE(machine_.ListSessions().empty());
}

TEST_F(MachineSalvageTest, NothingRemovesOrRefusesAMessage) {
  QueueConfig config;
  config.max_length = 1;
  config.overflow = Overflow::kRejectPublish;
  Apply(Configure{config});
  Attach(kClient);
  AttachConsumer consumer;
  consumer.stamp = At(1);
  consumer.consumer = kReader;
  consumer.prefetch = 10;
  Apply(consumer);
  Lose();  // A publish with the key 1.
  PublishOne(At(3));
  Settlement first;
  first.consumer = kReader;
  first.keys = {OrderKey(1), OrderKey(1)};
  Apply(Settle{At(4), {first}});
  PublishOne(At(5));
  Apply(Purge());
  Apply(Remove{.if_unused = true});
  EXPECT_EQ(effects_.remove, RemoveResult::kInUse);
  EndSalvage();
  EXPECT_EQ(ready(), 2U);
}

TEST_F(MachineSalvageTest, OnlyNewMessagesPushSalvagedOnesOut) {
  QueueConfig config;
  config.max_length = 2;
  Apply(Configure{config});
  Lose();
  for (uint64_t number = 1; number <= 4; ++number) PublishOne(At(number));
  NewMessage delayed;
  delayed.delay = 1;
  Apply(Publish{At(5), {delayed}});
  EndSalvage();
  Attach(kClient);
  PublishOne(At(1));
  PublishOne(At(2));
  EXPECT_EQ(ready(), 7U);
  PublishOne(At(3));
  EXPECT_EQ(ready(), 2U);
}

TEST_F(MachineSalvageTest, MessagesExpireOnlyWhenALeaderCanDeadLetterThem) {
  QueueConfig config;
  config.message_ttl = 0;
  config.dead_letter = DeadLetterStrategy::kAtMostOnce;
  Apply(Configure{config});
  Lose();
  PublishOne(At(1));
  Apply(Tick());
  EndSalvage();
  EXPECT_EQ(ready(), 1U);
  Wait(300 * kSecond);
  EXPECT_EQ(effects_.dead_letters.size(), 1U);
}

TEST_F(MachineSalvageTest, ALostChangeOfTheTtlCostsNoMessage) {
  QueueConfig config;
  config.message_ttl = 2 * kSecond;
  Apply(Configure{config});
  Lose();
  PublishOne(At(1));
  Wait(3600 * kSecond);
  EndSalvage();
  config.message_ttl = 86'400 * kSecond;
  Apply(Configure{config});
  Wait(80'000 * kSecond);
  EXPECT_EQ(ready(), 1U);
  Wait(10'000 * kSecond);
  EXPECT_EQ(ready(), 0U);
}

TEST_F(MachineSalvageTest, LaterMessagesHaveANewEra) {
  Apply(Upgrade{Machine::kErasVersion, Era(5)});
  Attach(kClient);
  PublishOne(At(1));
  Lose();
  PublishOne(At(3));
  EXPECT_EQ(machine_.eras().RunAt(OrderKey(1)).era, Era(5));
  EXPECT_NE(machine_.eras().RunAt(OrderKey(2)).era, Era(5));
  Apply(Upgrade{Machine::kAnnotationsVersion, Era(6)});
  EXPECT_NE(machine_.eras().current(), Era(6));
}

TEST_F(MachineSalvageTest, TheEndOfAnEarlierSalvageDoesNotEndALaterOne) {
  Lose();
  Lose();
  EndSalvage(1);
  PublishOne(At(9));
  EXPECT_EQ(ready(), 1U);
  EndSalvage(2);
  EXPECT_TRUE(machine_.ListSessions().empty());
  EXPECT_EQ(machine_.GetBalance()->lost_entries, 2U);
  EXPECT_EQ(machine_.GetBalance()->damaged_at, machine_.now());
}

TEST_F(MachineSalvageTest, ADamagedMessageCountsNeitherAsAcknowledgedNorAsSent) {
  Apply(Upgrade{Machine::kDamageVersion, Era(5)});
  Attach(kClient);
  uint64_t number = 0;
  for (const bool auto_settle : {false, true}) {
    AttachConsumer attach;
    attach.stamp = At(++number);
    attach.consumer = ConsumerNumber(auto_settle ? 2 : 1);
    attach.prefetch = 1;
    attach.auto_settle = auto_settle;
    Apply(attach);
    Apply(GrantCredit{.stamp = At(++number), .consumer = attach.consumer, .credit = 1});
    PublishOne(At(++number));
    const OrderKey key(attach.consumer.value());
    Apply(Settle{At(++number), {{attach.consumer, Verdict::kDamaged, {key, key}, Time()}}});
    Apply(CancelConsumer{.stamp = At(++number), .consumer = attach.consumer});
  }
  const Balance balance = *machine_.GetBalance();
  EXPECT_EQ(balance.out[Departure::kDamaged], 2U);
  EXPECT_EQ(balance.out.Sum(), 2U);
}

}  // namespace
}  // namespace warren::queue
