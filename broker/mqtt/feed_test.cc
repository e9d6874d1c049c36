#include "broker/mqtt/feed.h"

#include <array>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "gtest/gtest.h"

#include "base/rng.h"

namespace warren::broker::mqtt {
namespace {

class CountingReader final : public FeedReader {
 public:
  std::vector<uint64_t> ReadAll() {
    std::vector<uint64_t> numbers;
    while (const FedPointer message = Next()) numbers.push_back(message->number);
    return numbers;
  }
  int wakes = 0;

 private:
  void OnFed() override { ++wakes; }
};

class FeedTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kBytes = Feed::kBytesPerMessage;
  FedPointer Message(uint64_t number, size_t bytes = 0) {
    return KeepForFeeds({number, base::Bytes::Copy(std::string(bytes, 'x'))}, &kept_bytes_);
  }

  uint64_t kept_bytes_ = 0;
  std::array<Feed, 3> feeds_ = {Feed(&kept_bytes_), Feed(&kept_bytes_), Feed(&kept_bytes_)};
  std::array<CountingReader, 3> readers_;
  const std::array<FeedReader*, 3> all_ = {&readers_[0], &readers_[1], &readers_[2]};
};

TEST_F(FeedTest, ASlowReaderLosesTheOldestMessagesOfItsFullestFeed) {
  CountingReader& slow = readers_[0];
  CountingReader& fast = readers_[1];
  slow.Join(&feeds_[0]);
  slow.Join(&feeds_[1]);
  fast.Join(&feeds_[1]);
  feeds_[0].Add(Message(1));
  for (uint64_t number = 2; number <= 10; ++number) feeds_[1].Add(Message(number));
  EXPECT_EQ(fast.ReadAll().size(), 9);
  EXPECT_EQ(slow.Shed(3 * kBytes), 7);
  Feed::Trim(all_);
  EXPECT_EQ(kept_bytes_, 3 * kBytes);
  EXPECT_EQ(slow.wakes, 1);
  EXPECT_EQ(slow.ReadAll(), (std::vector<uint64_t>{1, 9, 10}));
  EXPECT_EQ(kept_bytes_, 0);
}

TEST_F(FeedTest, AMessageInSeveralFeedsCountsOnce) {
  for (size_t i = 0; i < 2; ++i) readers_[i].Join(&feeds_[i]);
  {
    const FedPointer message = Message(1, 1000);
    for (size_t i = 0; i < 2; ++i) feeds_[i].Add(message);
  }
  EXPECT_EQ(kept_bytes_, 1000 + 2 * kBytes);
  readers_[0].ReadAll();
  EXPECT_EQ(kept_bytes_, 1000 + kBytes);
  readers_[1].LeaveAll();
  EXPECT_EQ(kept_bytes_, 0);
}

TEST_F(FeedTest, EachReaderGetsTheMessagesOfItsFeedsOnceAndInOrder) {
  base::Rng rng(1);
  std::array<std::map<Feed*, std::set<uint64_t>>, 3> unread;
  for (uint64_t number = 1; number < 20'000; ++number) {
    for (Feed& feed : feeds_) {
      if (feed.readers() == 0 || rng.Next() % 2 == 0) continue;
      feed.Add(Message(number));
      for (auto& model : unread) {
        if (model.contains(&feed)) model[&feed].insert(number);
      }
    }
    const size_t who = rng.Next() % 3;
    Feed* const feed = &feeds_[rng.Next() % 3];
    const uint64_t step = rng.Next() % 4;
    if (step == 0) {
      Feed::Trim(all_);
    } else if (step > 1) {
      std::set<uint64_t> expected;
      for (auto& [each, numbers] : unread[who]) expected.merge(std::exchange(numbers, {}));
      ASSERT_EQ(readers_[who].ReadAll(), std::vector(expected.begin(), expected.end()));
    } else if (unread[who].try_emplace(feed).second) {
      readers_[who].Join(feed);
    } else {
      ASSERT_EQ(readers_[who].Leave(feed), unread[who].extract(feed).mapped().size());
    }
  }
  for (CountingReader& reader : readers_) reader.LeaveAll();
  EXPECT_EQ(kept_bytes_, 0);
}

}  // namespace
}  // namespace warren::broker::mqtt
