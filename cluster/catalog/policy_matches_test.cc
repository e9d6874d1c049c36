#include "cluster/catalog/policy_matches.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"

#include "cluster/catalog/testing/catalog_fixture.h"

namespace warren::cluster::testing::policy_matches_test {
namespace {

CompiledPolicy CompileIn(PolicyMatches* matches, std::string pattern) {
  auto policy = std::make_shared<Policy>();
  policy->pattern = std::move(pattern);
  return matches->Compile(policy);
}

bool LearnIn(PolicyMatches* matches, std::string_view name) {
  PatternBudget budget = PatternBudget::ForNames(1);
  return matches->Learn(name, &budget);
}

// Gives the column another pattern, which the table uses only if it does not know the cell.
bool IsKnown(const PolicyMatches& matches, std::string_view name, CompiledPolicy compiled) {
  const bool is_match = compiled.pattern->Matches(name);
  compiled.pattern = *Pattern::Compile(is_match ? "(?!)" : "");
  return matches.Of(name).Matches(compiled) == is_match;
}

void ExpectSameWithEachBudget(const PolicyMatches& matches, const std::string& name,
                              const CompiledPolicy& compiled) {
  for (uint64_t steps = 0; steps < 1000; ++steps) {
    PatternBudget direct(steps);
    PatternBudget cached(steps);
    ASSERT_EQ(matches.Of(name).Compare(compiled, &cached), compiled.pattern->Compare(name, &direct))
        << compiled.policy->pattern << ' ' << name << ' ' << steps;
    ASSERT_EQ(cached.left(), direct.left());
  }
}

TEST(PolicyMatchesTest, ResultsAndStepsAreThoseOfThePatternWithEachBudget) {
  PolicyMatches matches;
  std::vector<CompiledPolicy> policies;
  for (const char* const pattern : {"", "^orders", ".*mail.*", R"(^(?!.*\.dlq$))", "(a|aa)+b"})
    policies.push_back(CompileIn(&matches, pattern));
  for (const std::string name : {"", "orders.mail.dlq", "aaaaaaaaaaaaaaaaaaaaaaaa.b", "x\nmail"}) {
    ASSERT_TRUE(LearnIn(&matches, name));
    for (const CompiledPolicy& compiled : policies) {
      EXPECT_TRUE(IsKnown(matches, name, compiled));
      ExpectSameWithEachBudget(matches, name, compiled);
    }
  }
}

TEST(PolicyMatchesTest, ANewPatternDoesNotInheritTheCellsOfItsColumn) {
  PolicyMatches matches;
  CompiledPolicy compiled = CompileIn(&matches, "^a");
  const size_t column = compiled.column;
  ASSERT_TRUE(LearnIn(&matches, "a"));
  EXPECT_NE(CompileIn(&matches, "^c").column, column);
  compiled = {};
  compiled = CompileIn(&matches, "^b");
  EXPECT_EQ(compiled.column, column);
  EXPECT_FALSE(matches.Of("a").Matches(compiled));
}

TEST(PolicyMatchesTest, AnAbortedComparisonIsNotKept) {
  PolicyMatches matches;
  const CompiledPolicy compiled = CompileIn(&matches, "^a+!$");
  PatternBudget too_small(1);
  EXPECT_FALSE(matches.Learn("aaa!", &too_small));
  EXPECT_TRUE(matches.Of("aaa!").Matches(compiled));
}

class CatalogMatchesTest : public CatalogFixture {
 protected:
  bool Knows(std::string_view name, std::string_view policy) const {
    const VhostContent& vhost = *catalog_.state().FindVhost("/");
    return IsKnown(vhost.matches, name, vhost.Policies(PolicyKind::kUser).find(policy)->second);
  }
};

TEST_F(CatalogMatchesTest, TheCatalogKnowsOlderAndNewerNamesUntilTheyAreDeleted) {
  Do(QueueOf("older"));
  Do(PolicyOf("p", "^old", {{"max-length", 5}}));
  Do(ExchangeOf("newer"));
  EXPECT_TRUE(Knows("older", "p"));
  EXPECT_TRUE(Knows("newer", "p"));
  Do(DeleteExchange{.vhost = "/", .name = "newer"});
  EXPECT_FALSE(Knows("newer", "p"));
}

TEST_F(CatalogMatchesTest, NewNamesDoNotPayForTheColumnsOfDeletedPolicies) {
  Do(QueueOf("older"));
  for (int i = 0; i < 200; ++i)
    Do(PolicyOf(std::to_string(i), "^" + std::to_string(i), {{"max-length", 5}}));
  Do(PolicyOf("p", "er$", {{"federation-upstream-set", "all"}}));
  for (int i = 0; i < 200; ++i) Do(DeletePolicy{.vhost = "/", .name = std::to_string(i)});
  Do(QueueOf("newer"));
  EXPECT_EQ(catalog_.state().FindVhost("/")->Policies(PolicyKind::kUser).at("p").column, 0u);
  EXPECT_TRUE(Knows("older", "p"));
  EXPECT_TRUE(Knows("newer", "p"));
  EXPECT_EQ(FindQueue("newer").policy, "p");
}

}  // namespace
}  // namespace warren::cluster::testing::policy_matches_test
