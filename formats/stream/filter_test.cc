#include "formats/stream/filter.h"

#include <string>

#include "gtest/gtest.h"

#include "tests/support/hex.h"

namespace warren::stream {
namespace {

bool MatchesValue(const FilterBuilder& filter, const std::string& value) {
  FilterMatcher matcher(FilterMatcher::Unfiltered::kSkip);
  matcher.Add(value);
  return matcher.MayMatch(filter.bytes());
}

TEST(ChunkFilterTest, EveryAddedValueMatchesAtEverySize) {
  for (size_t size = kFilterBytesMin; size <= kFilterBytesMax; ++size) {
    FilterBuilder filter(size);
    for (const char* value : {"", "emea", "apac"}) filter.Add(value);
    for (const char* value : {"", "emea", "apac"}) EXPECT_TRUE(MatchesValue(filter, value));
  }
}

TEST(ChunkFilterTest, FewOtherValuesMatch) {
  int matches = 0;
  for (int chunk = 0; chunk < 100; ++chunk) {
    FilterBuilder filter;
    for (int i = 0; i < 10; ++i) filter.Add("key-" + std::to_string(10 * chunk + i));
    for (int i = 1000; i < 1100; ++i) matches += MatchesValue(filter, "key-" + std::to_string(i));
  }
  EXPECT_LT(matches, 300);  // Of 10,000. An ideal hash function gives 2.1 %.
}

TEST(ChunkFilterTest, OneWantedValueIsEnough) {
  FilterBuilder filter;
  filter.Add("emea");
  FilterMatcher matcher(FilterMatcher::Unfiltered::kSkip);
  matcher.Add("apac");
  EXPECT_FALSE(matcher.MayMatch(filter.bytes()));
  matcher.Add("emea");
  EXPECT_TRUE(matcher.MayMatch(filter.bytes()));
}

TEST(ChunkFilterTest, MessagesWithoutAValueMatchOnlyOnRequest) {
  const FilterMatcher wants(FilterMatcher::Unfiltered::kMatch);
  const FilterMatcher skips(FilterMatcher::Unfiltered::kSkip);
  FilterBuilder filter;
  filter.Add(std::nullopt);
  for (int round = 0; round < 2; ++round) {
    EXPECT_TRUE(wants.MayMatch(filter.bytes()));
    EXPECT_FALSE(skips.MayMatch(filter.bytes()));
    filter.Add("emea");
  }
  filter.Clear();
  filter.Add("emea");
  EXPECT_FALSE(wants.MayMatch(filter.bytes()));
}

TEST(ChunkFilterTest, StoredBitsDoNotChange) {
  FilterBuilder filter;
  filter.Add("emea");
  EXPECT_EQ(filter.bytes(), testing::FromHex("00000000800000010000000000000000"));
}

}  // namespace
}  // namespace warren::stream
