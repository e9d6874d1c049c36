#include "base/text/percent_encoding.h"

#include "gtest/gtest.h"

namespace warren::base {
namespace {

TEST(PercentEncodingTest, OnlyUnreservedCharactersAreKept) {
  EXPECT_EQ(EncodePercent("aZ9-._~ /#%+\xC3\xBC"), "aZ9-._~%20%2F%23%25%2B%C3%BC");
}

TEST(PercentEncodingTest, CallerCanSelectTheKeptCharacters) {
  EXPECT_EQ(EncodePercent("a/b", [](char c) { return c == '/'; }), "%61/%62");
}

TEST(PercentEncodingTest, DigitsOfBothCasesAreDecoded) {
  EXPECT_EQ(DecodePercent("a%2Fb%2f+%C3%BC"), "a/b/+\xC3\xBC");
  EXPECT_EQ(DecodePercent(""), "");
}

TEST(PercentEncodingTest, InvalidEscapesAreRefused) {
  for (const char* const malformed : {"%", "%2", "a%2", "%ZZ", "%2Z", "%-1", "%+1", "% 1", "%0x"}) {
    EXPECT_EQ(DecodePercent(malformed), std::nullopt) << malformed;
  }
}

TEST(PercentEncodingTest, DecodingReversesEncoding) {
  std::string all;
  for (int byte = 0; byte < 256; ++byte) all += static_cast<char>(byte);
  EXPECT_EQ(DecodePercent(EncodePercent(all)), all);
}

}  // namespace
}  // namespace warren::base
