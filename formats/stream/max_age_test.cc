#include "formats/stream/max_age.h"

#include "gtest/gtest.h"

namespace warren::stream {
namespace {

TEST(MaxAgeTest, KnowsSixUnits) {
  EXPECT_EQ(ParseMaxAge("86400s"), std::chrono::hours(24));
  EXPECT_EQ(ParseMaxAge("090m"), std::chrono::minutes(90));
  EXPECT_EQ(ParseMaxAge("1h"), std::chrono::hours(1));
  EXPECT_EQ(ParseMaxAge("7D"), std::chrono::hours(7 * 24));
  EXPECT_EQ(ParseMaxAge("2M"), std::chrono::hours(60 * 24));
  EXPECT_EQ(ParseMaxAge("1Y"), std::chrono::hours(365 * 24));
}

TEST(MaxAgeTest, RefusesOtherTexts) {
  for (const char* text : {"", "D", "5d", "1y", "0D", "1D2", "10", "-1s", "+1s", "1 s", "1h1s"}) {
    EXPECT_FALSE(ParseMaxAge(text)) << text;
  }
}

TEST(MaxAgeTest, HugeNumberDoesNotOverflow) {
  EXPECT_EQ(ParseMaxAge("99999999999999999999999999Y"), kAgeMax);
}

}  // namespace
}  // namespace warren::stream
