#include "base/text/spelling.h"

#include <array>
#include <string>

#include "gtest/gtest.h"

namespace warren::base {
namespace {

TEST(MisspeltTest, DistanceCountsChangedLetters) {
  EXPECT_EQ(EditDistance("queue", "queue"), 0u);
  EXPECT_EQ(EditDistance("queue", "queues"), 1u);
  EXPECT_EQ(EditDistance("", "abc"), 3u);
  EXPECT_EQ(EditDistance("kitten", "sitting"), 3u);
}

TEST(MisspeltTest, FindsTheMostSimilarWord) {
  constexpr std::array<std::string_view, 3> kWords = {"list_queues", "list_users", "ping"};
  EXPECT_EQ(NearestWord("list_queue", kWords), "list_queues");
  EXPECT_EQ(NearestWord("pin", kWords), "ping");
  EXPECT_EQ(NearestWord("shutdown", kWords), "");
  EXPECT_EQ(NearestWord(std::string(100'000, 'l'), kWords), "");
}

}  // namespace
}  // namespace warren::base
