#include "broker/consuming/unacked_deliveries.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/rng.h"

namespace warren::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::shared_ptr<Holder> MakeHolder(uint64_t number) {
  auto holder = std::make_shared<Holder>();
  holder->number = replication::ConsumerNumber(number);
  return holder;
}

class UnackedDeliveriesTest : public ::testing::Test {
 protected:
  void Add(uint64_t tag, const std::shared_ptr<Holder>& holder, uint64_t key) {
    unacked_.Add(amqp::DeliveryTag(tag), holder, queue::OrderKey(key), base::MonotonicTime());
  }
  // "1:5-7" means holder 1, keys 5 to 7. Returns {"unknown"} if the tag was refused.
  std::vector<std::string> Settle(uint64_t tag, bool multiple) {
    std::vector<std::string> taken;
    const bool known =
        unacked_.Settle(amqp::DeliveryTag(tag), multiple, [&](const UnsettledRun& run) {
          taken.push_back(absl::StrCat(run.holder->number.value(), ":", run.keys.first.value(), "-",
                                       run.keys.last.value()));
          runs_.push_back(run);
        });
    return known ? taken : std::vector<std::string>{"unknown"};
  }

  UnackedDeliveries unacked_;
  std::vector<UnsettledRun> runs_;
  const std::shared_ptr<Holder> one_ = MakeHolder(1);
  const std::shared_ptr<Holder> two_ = MakeHolder(2);
};

TEST_F(UnackedDeliveriesTest, MultipleTagsAreReturnedAsRuns) {
  Add(1, one_, 5);
  Add(2, one_, 6);
  Add(3, two_, 1);
  Add(4, one_, 7);
  EXPECT_THAT(Settle(3, true), ElementsAre("1:5-6", "2:1-1"));
  EXPECT_EQ(unacked_.size(), 1u);
  EXPECT_THAT(Settle(0, true), ElementsAre("1:7-7"));
  EXPECT_TRUE(unacked_.empty());
}

TEST_F(UnackedDeliveriesTest, OneTagCanBeRemovedFromTheMiddle) {
  for (uint64_t i = 1; i <= 5; ++i) Add(i, one_, i);
  EXPECT_THAT(Settle(3, false), ElementsAre("1:3-3"));
  EXPECT_THAT(Settle(3, false), ElementsAre("unknown"));
  EXPECT_THAT(Settle(1, false), ElementsAre("1:1-1"));
  EXPECT_THAT(Settle(5, false), ElementsAre("1:5-5"));
  EXPECT_THAT(Settle(0, true), ElementsAre("1:2-2", "1:4-4"));
}

TEST_F(UnackedDeliveriesTest, UnknownTagsRemoveNothing) {
  EXPECT_THAT(Settle(1, false), ElementsAre("unknown"));
  EXPECT_THAT(Settle(0, false), ElementsAre("unknown"));
  EXPECT_THAT(Settle(7, true), ElementsAre("unknown"));
  EXPECT_THAT(Settle(0, true), IsEmpty());
  Add(1, one_, 1);
  EXPECT_THAT(Settle(2, true), ElementsAre("unknown"));
  EXPECT_EQ(unacked_.size(), 1u);
}

TEST_F(UnackedDeliveriesTest, RestoredTagsAreFoundAgain) {
  for (uint64_t i = 1; i <= 6; ++i) Add(i, one_, i + 10);
  Settle(3, true);
  Settle(5, false);
  for (const UnsettledRun& run : runs_) unacked_.PutBack(run);
  EXPECT_EQ(unacked_.size(), 6u);
  EXPECT_THAT(Settle(2, false), ElementsAre("1:12-12"));
  EXPECT_THAT(Settle(6, false), ElementsAre("1:16-16"));
  EXPECT_THAT(Settle(5, false), ElementsAre("1:15-15"));
  EXPECT_THAT(Settle(4, true), ElementsAre("1:11-11", "1:13-13", "1:14-14"));
}

TEST_F(UnackedDeliveriesTest, BehavesLikeAMap) {
  base::Rng random(3);
  std::map<uint64_t, std::pair<uint64_t, uint64_t>> model;  // Maps tags to holder and key.
  uint64_t next_tag = 1;
  uint64_t next_key[3] = {0, 100, 100'000};
  for (int step = 0; step < 20'000; ++step) {
    const uint64_t what = random.Below(10);
    if (what < 5) {
      const uint64_t holder = random.Below(4) == 0 ? 2 : 1;
      next_key[holder] += random.Below(8) == 0 ? 2 : 1;
      Add(next_tag, holder == 1 ? one_ : two_, next_key[holder]);
      model[next_tag++] = {holder, next_key[holder]};
      continue;
    }
    if (what == 5 && !runs_.empty()) {
      const UnsettledRun run = runs_.back();
      runs_.clear();
      unacked_.PutBack(run);
      for (uint64_t i = 0; i < run.keys.size(); ++i) {
        model[run.first_tag + i] = {run.holder->number.value(), run.keys.first.value() + i};
      }
      continue;
    }
    const bool multiple = random.Below(20) == 0;
    const uint64_t tag = multiple ? random.Below(next_tag / 8 + 1) : random.Below(next_tag + 1);
    runs_.clear();
    const bool known = Settle(tag, multiple) != std::vector<std::string>{"unknown"};
    ASSERT_EQ(known, model.contains(tag) || (multiple && tag == 0)) << step;
    uint64_t taken = 0;
    for (const UnsettledRun& run : runs_) {
      for (uint64_t i = 0; i < run.keys.size(); ++i, ++taken) {
        const auto found = model.find(run.first_tag + i);
        ASSERT_NE(found, model.end());
        ASSERT_EQ(found->second, std::pair(run.holder->number.value(), run.keys.first.value() + i));
        model.erase(found);
      }
    }
    if (!multiple) {
      ASSERT_EQ(taken, known ? 1u : 0u);
    }
    if (multiple && known) {
      ASSERT_TRUE(model.empty() || (tag != 0 && model.begin()->first > tag));
    }
    ASSERT_EQ(unacked_.size(), model.size());
  }
}

}  // namespace
}  // namespace warren::broker
