#include "chaos/broker/message_ledger.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::broker_sim {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

TEST(MessageLedgerTest, EachQueueMustHaveAConfirmedMessage) {
  MessageLedger ledger;
  const MessageId message = ledger.Publish({"a", "b"});
  EXPECT_THAT(ledger.owed(), IsEmpty());
  EXPECT_TRUE(ledger.Deliver("a", message));  // Before the confirm has arrived.
  ledger.Confirm(message);
  EXPECT_THAT(ledger.owed(), ElementsAre(Pair("b", message)));
  EXPECT_TRUE(ledger.Deliver("b", message));
  EXPECT_THAT(ledger.owed(), IsEmpty());
}

TEST(MessageLedgerTest, UnpublishedOrMisroutedMessagesAreDetected) {
  MessageLedger ledger;
  const MessageId message = ledger.Publish({"a"});
  EXPECT_FALSE(ledger.Deliver("b", message));
  EXPECT_FALSE(ledger.Deliver("a", message + 1));
}

TEST(MessageLedgerTest, DeletedQueuesMayLoseMessages) {
  MessageLedger ledger;
  const MessageId early = ledger.Publish({"a"});
  const MessageId late = ledger.Publish({"a"});
  ledger.Confirm(early);
  ledger.Forget("a");
  ledger.Confirm(late);
  EXPECT_THAT(ledger.owed(), IsEmpty());
}

TEST(MessageLedgerTest, BalanceThatAddsUpCanContradictTheHistory) {
  MessageLedger ledger;
  ledger.Confirm(ledger.Publish({"a"}));
  ledger.Publish({"a"});
  const MessageId unconfirmed = ledger.Publish({"a"});
  ledger.Deliver("a", unconfirmed);
  ledger.Deliver("a", unconfirmed);
  const auto check = [&](uint64_t acknowledged, uint64_t duplicates, uint64_t present) {
    queue::Balance balance;
    balance.in[queue::Arrival::kPublished] = acknowledged + duplicates + present;
    balance.out[queue::Departure::kAcknowledged] = acknowledged;
    balance.out[queue::Departure::kDuplicate] = duplicates;
    return FindContradiction(ledger.Histories().at("a"), balance, present);
  };
  EXPECT_EQ(check(1, 0, 1), "");
  EXPECT_EQ(check(1, 0, 2), "");
  EXPECT_EQ(check(1, 0, 0), "1 messages count as published, instead of 2 to 3");
  EXPECT_NE(check(1, 0, 3), "");
  EXPECT_NE(check(1, 1, 1), "");
  EXPECT_NE(check(0, 0, 2), "");
  EXPECT_NE(check(2, 0, 1), "");
}

}  // namespace
}  // namespace warren::broker_sim
