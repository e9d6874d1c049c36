#include "cluster/catalog/pattern.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/rng.h"

namespace warren::cluster {
namespace {

bool Matches(std::string_view pattern, std::string_view text) {
  const auto compiled = Pattern::Compile(pattern);
  return compiled.ok() && (*compiled)->Matches(text);
}

TEST(PatternTest, MatchesAnywhereInTheText) {
  EXPECT_TRUE(Matches("b", "abc"));
  EXPECT_FALSE(Matches("^b", "abc"));
  EXPECT_TRUE(Matches("", ""));
  EXPECT_TRUE(Matches("^(?!amq\\.).*", "q"));
  EXPECT_FALSE(Matches("^(?!amq\\.).*", "amq.q"));
}

TEST(PatternTest, MatchesBytes) {
  EXPECT_TRUE(Matches("^.$", "\xff"));
  EXPECT_FALSE(Matches("^.$", "\xc3\xa4"));
  EXPECT_FALSE(Matches("(*UTF)a", "a"));  // Names need not be valid UTF-8.
  EXPECT_TRUE(Matches(std::string_view("a\0b", 3), std::string_view("xa\0by", 5)));
}

TEST(PatternTest, ReportsTheErrorInAPattern) {
  const auto compiled = Pattern::Compile("a(b");
  ASSERT_FALSE(compiled.ok());
  EXPECT_THAT(std::string(compiled.status().message()), testing::HasSubstr("offset 3"));
  EXPECT_FALSE(Pattern::Compile(std::string(kPatternBytesMax + 1, 'a')).ok());
  EXPECT_TRUE(Pattern::Compile(std::string(kPatternBytesMax, 'a')).ok());
  EXPECT_FALSE(Pattern::Compile(std::string(1000, '(') + "a").ok());
}

TEST(PatternTest, TheSyntaxDoesNotDependOnTheVersionOfPcre2) {
  EXPECT_TRUE(Matches("^(?!x)a{,2}$", "a{,2}"));
  EXPECT_TRUE(Matches("^(?!x)a{1, 2}$", "a{1, 2}"));
  EXPECT_TRUE(Matches(R"(^[{]\Q{\E\p{Ll}{2}$)", "{{aa"));
  EXPECT_TRUE(Matches(R"(^[\w-.]+$)", "a-b.c"));
  EXPECT_TRUE(Matches(R"(^\xg$)", std::string_view("\0g", 2)));
  EXPECT_FALSE(Matches(R"((?i)\p{Lu})", "a"));
  EXPECT_TRUE(Matches("(?C{x})(*MARK:(?a)^orders", "orders"));
  EXPECT_TRUE(Matches("(?x) a # [ (?a", "a"));
  for (const char* const later :
       {"(?<=a?)b", "(?ia)b", R"(\x{ 41})", R"(\N{,2})", "(*scs:(1)a)(a)"})
    EXPECT_FALSE(Pattern::Compile(later).ok()) << later;
}

Pattern::Result CompareWithin(uint64_t steps, std::string_view pattern, std::string_view text) {
  PatternBudget budget(steps);
  return (*Pattern::Compile(pattern))->Compare(text, &budget);
}

TEST(PatternTest, PatternsThatRe2CanExpressNeedLinearTime) {
  const std::string name = std::string(250, 'a') + "!";
  EXPECT_EQ(CompareWithin(2000, "^(a+)+$", name), Pattern::Result::kNoMatch);
  EXPECT_EQ(CompareWithin(2000, "(a*)*[bc]|!", name), Pattern::Result::kMatch);
  EXPECT_EQ(CompareWithin(11'000, "(a+)+[b-z]{70}", name), Pattern::Result::kNoMatch);
}

TEST(PatternTest, NoComparisonIsFree) {
  EXPECT_EQ(CompareWithin(1000, "[ab]*a[ab]{50}[c-x]", std::string(250, 'a')),
            Pattern::Result::kAborted);
}

TEST(PatternTest, UsualComparisonsAreCheap) {
  constexpr char kName[] = "com.example.production.eu-west-1.warehouse.stock-level-changed.v2";
  EXPECT_EQ(CompareWithin(10, "^orders", kName), Pattern::Result::kNoMatch);
  EXPECT_EQ(CompareWithin(10, ".*", kName), Pattern::Result::kMatch);
  EXPECT_EQ(CompareWithin(50, ".*(orders|billing|invoices).*", kName), Pattern::Result::kNoMatch);
}

TEST(PatternTest, OneBudgetCoversAllPositionsOfTheText) {
  // At each position, this needs fewer steps than the budget has.
  constexpr char kSlow[] = R"((?:a|a){8}\pL*+[\x00\x01])";
  EXPECT_EQ(CompareWithin(50'000, kSlow, std::string(10, 'a')), Pattern::Result::kNoMatch);
  EXPECT_EQ(CompareWithin(50'000, kSlow, std::string(250, 'a')), Pattern::Result::kAborted);
  EXPECT_FALSE(Matches("^(?!x)(a+)+$", std::string(100, 'a') + "!"));
}

TEST(PatternTest, BothEnginesGiveTheSameAnswers) {
  const std::vector<std::string> texts = {"",     "a",     "a\n",   "A",    "ab", "aB", "Ab",
                                          "abab", "a\vb",  "a b",   "a\rb", "éa", "É",  "\xe3\xa9",
                                          "ab.c", "a{,2}", "a{02}", "aa",   "12"};
  const std::vector<std::string> parts = {
      "a",      "A",    "b",    "ab",     "aB",      "[aA]",        "[ab]",
      "[^a]",   ".",    "é",    "É",      "|",       "|",           "|",
      "^",      "$",    "(?i)", "(?i:a)", "(a|A)",   "(a|B)",       "a*",
      "b?",     "\\b",  "\\s",  "\\v",    "\\w+",    "\\d",         "\\p{Lu}",
      "\\xe9",  "{02}", "{,2}", "{2}",    "\\Q.\\E", "[[:upper:]]", "[[:^lower:]]",
      "[[:<:]]"};
  base::Rng rng(1);
  for (int round = 0; round < 1000; ++round) {
    std::string body;
    for (uint64_t left = 1 + rng.Below(5); left > 0; --left) body += parts[rng.Below(parts.size())];
    // The first alternative never matches, but is so slow in PCRE2 that RE2 must answer. RE2 cannot
    // express the look-ahead, which changes nothing.
    const std::string flag = round % 4 == 0 ? "(?i)" : "";
    const auto ours = Pattern::Compile(absl::StrCat(flag, "^(-|-)*~~|-(", body, ")"));
    const auto theirs = Pattern::Compile(absl::StrCat(flag, "-(", body, ")(?=)"));
    if (!theirs.ok()) continue;
    for (const std::string& text : texts) {
      const std::string name = std::string(9, '-') + text;
      ASSERT_EQ((*ours)->Matches(name), (*theirs)->Matches(name)) << flag << body << " " << text;
    }
  }
}

}  // namespace
}  // namespace warren::cluster
