#include "broker/publishing/confirms.h"

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/rng.h"

namespace warren::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// "ack 3*" means up to 3; "nack 4" means only 4.
std::vector<std::string> SendResults(Confirms& confirms) {
  std::vector<std::string> said;
  const auto say = [&said](const char* what) {
    return [&said, what](uint64_t number, bool multiple) {
      said.push_back(absl::StrCat(what, " ", number, multiple ? "*" : ""));
    };
  };
  confirms.SendResults(say("ack"), say("nack"));
  return said;
}

TEST(ConfirmsTest, ExchangesCountOnlyConfirmedMessages) {
  const auto exchange = std::make_shared<ExchangeTraffic>();
  Confirms confirms;
  confirms.Begin(2, exchange);
  confirms.Begin(1, exchange);
  confirms.Resolve(2, 2, false);
  confirms.Resolve(1, 1, true);
  EXPECT_EQ(exchange->confirmed, 0u);
  confirms.Resolve(1, 1, true);
  EXPECT_EQ(exchange->confirmed, 1u);
}

TEST(ConfirmsTest, OrderedOutcomesAreConfirmedTogether) {
  Confirms confirms;
  for (int i = 0; i < 3; ++i) confirms.Begin(1);
  confirms.Resolve(1, 3, true);
  EXPECT_THAT(SendResults(confirms), ElementsAre("ack 3*"));
  EXPECT_THAT(SendResults(confirms), IsEmpty());
}

TEST(ConfirmsTest, OutcomesAfterAGapAreConfirmedSeparately) {
  Confirms confirms;
  for (int i = 0; i < 4; ++i) confirms.Begin(1);
  confirms.Resolve(2, 3, true);
  EXPECT_THAT(SendResults(confirms), ElementsAre("ack 2", "ack 3"));
  confirms.Resolve(1, 1, true);
  EXPECT_THAT(SendResults(confirms), ElementsAre("ack 1"));
  confirms.Resolve(4, 4, true);
  EXPECT_THAT(SendResults(confirms), ElementsAre("ack 4"));
}

TEST(ConfirmsTest, OneRefusingQueueCausesANack) {
  Confirms confirms;
  confirms.Begin(2);
  confirms.Resolve(1, 1, false);
  EXPECT_FALSE(confirms.HasNews());
  confirms.Resolve(1, 1, true);
  EXPECT_THAT(SendResults(confirms), ElementsAre("nack 1"));
}

TEST(ConfirmsTest, AcksAndNacksAlternateInRuns) {
  Confirms confirms;
  for (int i = 0; i < 5; ++i) confirms.Begin(1);
  confirms.Resolve(1, 2, true);
  confirms.Resolve(3, 4, false);
  confirms.Resolve(5, 5, true);
  EXPECT_THAT(SendResults(confirms), ElementsAre("ack 2*", "nack 4*", "ack 5"));
}

TEST(ConfirmsTest, UnroutedMessageIsConfirmedImmediately) {
  Confirms confirms;
  EXPECT_EQ(confirms.Begin(0), 1u);
  EXPECT_THAT(SendResults(confirms), ElementsAre("ack 1"));
}

// Each confirm took time for all messages since the first undecided one: minutes in this test.
TEST(ConfirmsTest, UndecidedMessageDoesNotSlowDownLaterOnes) {
  Confirms confirms;
  uint64_t acks = 0;
  const auto count = [&acks](uint64_t, bool) { ++acks; };
  confirms.Begin(1);
  for (uint64_t number = 2; number <= 1'000'000; ++number) {
    confirms.Begin(1);
    confirms.Resolve(number, number, true);
    confirms.SendResults(count, count);
  }
  EXPECT_EQ(acks, 999'999u);
  confirms.Resolve(1, 1, true);
  EXPECT_THAT(SendResults(confirms), ElementsAre("ack 1"));
}

TEST(ConfirmsTest, UnexpectedNumbersAreIgnored) {
  Confirms confirms;
  confirms.Resolve(0, 10, true);
  confirms.Begin(1);
  confirms.Resolve(0, 0, true);
  EXPECT_FALSE(confirms.HasNews());
  confirms.Resolve(0, 100, true);
  EXPECT_THAT(SendResults(confirms), ElementsAre("ack 1"));
}

// Interprets the frames like a client: `multiple` settles all earlier messages that are not
// settled.
TEST(ConfirmsTest, EachMessageIsConfirmedOnceAndCorrectly) {
  base::Rng random(7);
  for (int round = 0; round < 200; ++round) {
    Confirms confirms;
    std::vector<bool> refused;  // The expected results, by number - 1.
    std::set<uint64_t> open;    // According to the client.
    std::vector<uint64_t> waiting;
    for (int step = 0; step < 60; ++step) {
      const uint64_t what = random.Below(4);
      if (what == 0) {
        waiting.push_back(confirms.Begin(1));
        open.insert(waiting.back());
        refused.push_back(false);
      } else if (what == 1 && !waiting.empty()) {
        const size_t at = random.Below(waiting.size());
        const uint64_t number = waiting[at];
        waiting.erase(waiting.begin() + static_cast<ptrdiff_t>(at));
        refused[number - 1] = random.Below(3) == 0;
        confirms.Resolve(number, number, !refused[number - 1]);
      } else if (what == 2) {
        const auto hear = [&](bool negative) {
          return [&, negative](uint64_t number, bool multiple) {
            std::vector<uint64_t> settled;
            for (const uint64_t each : open) {
              if (each == number || (multiple && each < number)) settled.push_back(each);
            }
            ASSERT_FALSE(settled.empty());
            for (const uint64_t each : settled) {
              ASSERT_EQ(refused[each - 1], negative) << each;
              open.erase(each);
            }
          };
        };
        confirms.SendResults(hear(false), hear(true));
        ASSERT_EQ(open.size(), waiting.size());
      }
    }
  }
}

}  // namespace
}  // namespace warren::broker
