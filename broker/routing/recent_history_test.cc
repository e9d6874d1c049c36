#include "broker/routing/recent_history.h"

#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/bytes.h"

namespace warren::broker {
namespace {

using ::testing::ElementsAre;

RecentMessage MessageOf(std::string content) {
  RecentMessage message;
  message.content.Append(base::Bytes::Adopt(std::move(content)));
  return message;
}

std::vector<size_t> SizesOf(const std::deque<RecentMessage>* messages) {
  std::vector<size_t> sizes;
  if (messages == nullptr) return sizes;
  for (const RecentMessage& message : *messages) sizes.push_back(message.content.size());
  return sizes;
}

TEST(RecentHistoryTest, KeepsTheLastMessagesOfEachExchange) {
  RecentHistory history;
  for (size_t size = 1; size <= 5; ++size) {
    history.Note("/", "e", 3, MessageOf(std::string(size, 'x')));
  }
  history.Note("other", "e", 3, MessageOf("xx"));
  EXPECT_THAT(SizesOf(history.Find("/", "e")), ElementsAre(3, 4, 5));
  EXPECT_THAT(SizesOf(history.Find("other", "e")), ElementsAre(2));
  EXPECT_EQ(history.Find("/", "f"), nullptr);
  history.Forget("/", "e");
  EXPECT_EQ(history.Find("/", "e"), nullptr);
}

TEST(RecentHistoryTest, BytesAreLimitedExceptForTheNewestMessage) {
  RecentHistory history;
  for (int i = 0; i < 3; ++i) {
    history.Note("/", "e", 20, MessageOf(std::string(RecentHistory::kBytesMax / 5 * 2, 'x')));
  }
  EXPECT_EQ(SizesOf(history.Find("/", "e")).size(), 2u);
  history.Note("/", "e", 20, MessageOf(std::string(RecentHistory::kBytesMax + 1, 'x')));
  EXPECT_THAT(SizesOf(history.Find("/", "e")), ElementsAre(RecentHistory::kBytesMax + 1));
}

TEST(RecentHistoryTest, ManyExchangesShareTheMemory) {
  RecentHistory history;
  for (int i = 0; i < 100; ++i) history.Note("/", std::to_string(i), 20, MessageOf("x"));
  history.Note("/", "1", 20, MessageOf(std::string(RecentHistory::kSharedBytesMax / 50, 'x')));
  EXPECT_EQ(history.Find("/", "1"), nullptr);
  EXPECT_THAT(SizesOf(history.Find("/", "2")), ElementsAre(1));
  for (int i = 0; i < 100'000; ++i) history.Note("/", "3", UINT32_MAX, MessageOf("x"));
  EXPECT_LT(history.Find("/", "3")->size(), 10'000u);
  const size_t before = history.Find("/", "3")->size();
  for (int i = 100; i < 400; ++i) history.Note("/", std::to_string(i), 20, MessageOf("x"));
  for (int i = 0; i < 400; ++i) {
    const std::string content(RecentHistory::kSharedBytesMax / 402, 'x');
    if (i != 3) history.Note("/", std::to_string(i), 20, MessageOf(content));
  }
  EXPECT_LT(history.Find("/", "3")->size(), before) << "its share is smaller now";
}

TEST(RecentHistoryTest, TheExchangesOfAVhostDoNotShrinkThoseOfAnother) {
  RecentHistory history;
  for (int i = 0; i < 10'000; ++i) history.Note("hostile", std::to_string(i), 20, MessageOf("x"));
  history.Note("quiet", "e", 20, MessageOf(std::string(1 << 20, 'x')));
  EXPECT_THAT(SizesOf(history.Find("quiet", "e")), ElementsAre(1 << 20));
}

TEST(RecentHistoryTest, LengthZeroKeepsNothing) {
  RecentHistory history;
  history.Note("/", "e", 0, MessageOf("x"));
  EXPECT_EQ(history.Find("/", "e"), nullptr);
}

}  // namespace
}  // namespace warren::broker
