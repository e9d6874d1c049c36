#include "broker/accounting/loss_ledger.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace warren::broker {
namespace {

class LossLedgerTest : public ::testing::Test {
 protected:
  LossLedgerTest() {
    ledger_.Begin(&clock_);
    ledger_.Open("v");
  }

  void Expire(std::string_view queue, int messages, std::string_view vhost = "v") {
    for (int i = 0; i < messages; ++i)
      ledger_.Record({vhost, LossReason::kExpired, queue}, {.exchange = "", .routing_key = key_});
  }
  LossLedger::Names NamesOf(std::string_view queue, std::string_view vhost = "v") {
    return ledger_.FindNames(
        vhost, [queue](const Loss& loss) { return loss.queue == queue; }, SIZE_MAX);
  }

  const std::string key_ = std::string(200, 'k');
  base::ManualClock clock_;
  LossLedger ledger_;
};

TEST_F(LossLedgerTest, CountsAllButNamesOnlySomeInASecond) {
  Expire("flood", 5000);
  EXPECT_EQ(ledger_.AccountOf("v").counts[LossReason::kExpired], 5000u);
  EXPECT_EQ(NamesOf("flood").newest_first.size(), LossLedger::kLaneNamesPerSecond);
  EXPECT_EQ(NamesOf("flood").unnamed, 5000 - LossLedger::kLaneNamesPerSecond);
}

TEST_F(LossLedgerTest, FloodDoesNotDisplaceTheNamesOfAnotherQueue) {
  Expire("sms", 3);
  for (int second = 0; second < 20; ++second) {
    Expire("flood", 2000);
    clock_.Advance(absl::Seconds(1));
  }
  EXPECT_EQ(NamesOf("sms").newest_first.size(), 3u);
  EXPECT_LT(NamesOf("flood").newest_first.size() * key_.size(), LossLedger::kVhostBytesMax);
}

TEST_F(LossLedgerTest, FullNodeTakesFromItsLargestVhost) {
  Expire("sms", 3);
  size_t names = 0;
  for (int round = 0; round < 80; ++round) {
    ledger_.Open(absl::StrCat(round % 16));
    Expire("flood", 1000, absl::StrCat(round % 16));
    clock_.Advance(absl::Seconds(1));
  }
  for (int vhost = 0; vhost < 16; ++vhost)
    names += NamesOf("flood", absl::StrCat(vhost)).newest_first.size();
  EXPECT_LT(names * (sizeof(Loss) + key_.size()), LossLedger::kBytesMax);
  EXPECT_EQ(NamesOf("sms").newest_first.size(), 3u);
}

TEST_F(LossLedgerTest, NewVhostGetsNothingOfItsNamesake) {
  Expire("sms", 1);
  ledger_.Close("v");
  Expire("sms", 1);
  ledger_.Open("v");
  EXPECT_EQ(ledger_.AccountOf("v").counts.Sum(), 0u);
  EXPECT_TRUE(NamesOf("sms").newest_first.empty());
  EXPECT_TRUE(ledger_.ListRecurrences().empty());
}

TEST_F(LossLedgerTest, RepeatedEventKeepsItsFirstTime) {
  ledger_.AddEvent("v", {.event = "failover 2"});
  const LossLedger::Accounts stored = ledger_.accounts();
  clock_.Advance(absl::Hours(1));
  ledger_.AddEvent("v", {.event = "failover 2"});
  ledger_.Add(stored);
  ASSERT_EQ(ledger_.AccountOf("v").events.size(), 1u);
  EXPECT_EQ(ledger_.AccountOf("v").events[0].time, stored.at("v").events[0].time);
}

TEST_F(LossLedgerTest, MinorEventsDoNotDisplaceOthers) {
  ledger_.AddEvent("v", {.event = "group 7"});
  for (int i = 0; i < 200; ++i)
    ledger_.AddEvent("v", {.event = absl::StrCat(LossLedger::kMinorEvent, i)});
  EXPECT_EQ(ledger_.AccountOf("v").events.size(), LossLedger::kEventsMax);
  EXPECT_EQ(ledger_.AccountOf("v").events[0].event, "group 7");
}

TEST_F(LossLedgerTest, LargeReadDelaysOnlyItsVhost) {
  ledger_.Open("other");
  EXPECT_TRUE(ledger_.MayRead("v", LossLedger::kReadBytesPerSecond));
  EXPECT_TRUE(ledger_.MayRead("other", 1));
  clock_.Advance(absl::Seconds(1));
  EXPECT_FALSE(ledger_.MayRead("v", 1));
}

TEST_F(LossLedgerTest, ReadsAreBoundedForEachSecond) {
  EXPECT_TRUE(ledger_.MayRead("v", LossLedger::kVhostReadBytesPerSecond));
  EXPECT_FALSE(ledger_.MayRead("v", 1));
  clock_.Advance(absl::Seconds(1));
  EXPECT_TRUE(ledger_.MayRead("v", 1));
}

TEST_F(LossLedgerTest, RecurrencesKeepTheActiveTopicsForFiveMinutes) {
  Expire("sms", 2);
  for (int i = 0; i < 1000; ++i) Expire(absl::StrCat("temporary-", i), 1);
  const std::vector<Recurrences::Row> rows = ledger_.ListRecurrences();
  EXPECT_EQ(rows.size(), Recurrences::kTopicsMax);
  EXPECT_TRUE(
      std::ranges::any_of(rows, [](const auto& row) { return row.topic.subject == "sms"; }));
  clock_.Advance(absl::Minutes(5));
  EXPECT_TRUE(ledger_.ListRecurrences().empty());
}

}  // namespace
}  // namespace warren::broker
