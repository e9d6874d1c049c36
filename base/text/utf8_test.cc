#include "base/text/utf8.h"

#include "gtest/gtest.h"

namespace warren::base {
namespace {

TEST(Utf8Test, AcceptsCharactersOfAllLengths) {
  EXPECT_TRUE(IsUtf8(""));
  EXPECT_TRUE(IsUtf8("a\xC3\xA4\xE2\x82\xAC\xF0\x9F\x90\x87"));
}

TEST(Utf8Test, RefusesTruncatedOverlongAndReservedSequences) {
  for (const char* const text :
       {"\xFF", "a\xC3", "\xC0\x80", "\xE0\x80\x80", "\xED\xA0\x80", "\xF4\x90\x80\x80"}) {
    EXPECT_FALSE(IsUtf8(text)) << text;
  }
}

TEST(Utf8Test, ReplacesOnlyInvalidBytes) {
  EXPECT_EQ(ToValidUtf8("a\xFF\xC3\xA4"), "a\xEF\xBF\xBD\xC3\xA4");
}

}  // namespace
}  // namespace warren::base
