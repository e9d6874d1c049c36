#include "auth/ldap/query.h"

#include <algorithm>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "auth/ldap/evaluate.h"
#include "auth/ldap/term.h"

namespace warren::auth::ldap {
namespace {

using namespace std::string_literals;
using ::testing::HasSubstr;

TEST(LdapVariablesTest, ValuesAreEscapedForDns) {
  const std::map<std::string, std::string> cases = {
      {"ab", "ab"},          {"a,b+c", R"(a\,b\+c)"}, {R"("<>;)", R"(\"\<\>\;)"},
      {"#a#", R"(\#a#)"},    {" a b ", R"(\ a b\ )"}, {R"(a\,b)", R"(a\\\,b)"},
      {"a\0b"s, R"(a\00b)"}, {"${name}", "${name}"},  {R"(a\2Cb)", R"(a\\2Cb)"}};
  for (const auto& [name, escaped] : cases) {
    for (const Escaping escaping : {Escaping::kDn, Escaping::kUserName}) {
      EXPECT_EQ(Fill("cn=${username},o=x", {.username = name, .name = "n"}, escaping),
                "cn=" + escaped + ",o=x");
    }
  }
}

TEST(LdapVariablesTest, UserDnAndUnknownVariablesStay) {
  EXPECT_EQ(Fill("${x}${${user_dn}${vhost}${", {.user_dn = "cn=a,o=b"}, Escaping::kDn),
            "${x}${cn=a,o=b${vhost}${");
}

TEST(LdapVariablesTest, DomainIsSplitOnlyIfThatCancelsNoEscape) {
  const auto fill = [](const char* name) {
    return Fill("${username} ${ad_domain} ${ad_user}", {.username = name}, Escaping::kUserName);
  };
  EXPECT_EQ(fill(R"(CORP\a,b)"), R"(CORP\a\,b CORP a\,b)");
  EXPECT_EQ(fill(R"(a\,b)"), R"(a\\\,b ${ad_domain} ${ad_user})");
  EXPECT_EQ(fill(R"(a\b\c)"), R"(a\\b\\c ${ad_domain} ${ad_user})");
  EXPECT_EQ(fill(R"(a\)"), R"(a\\ ${ad_domain} ${ad_user})");
  EXPECT_EQ(fill("ab"), "ab ${ad_domain} ${ad_user}");
}

TEST(LdapTermTest, StringsHaveTheEscapesOfErlang) {
  EXPECT_EQ(ParseTerm(R"("\\.\.\"\s\n\x2C\101" "%b" % c)")->text, "\\..\" \n,A%b");
  EXPECT_EQ(ParseTerm(R"(<<"ü"/utf8>>.)")->text, "ü");
  EXPECT_EQ(ParseTerm(StringTerm(R"(\d"\)"))->text, R"(\d"\)");
}

TEST(LdapTermTest, DepthAndSizeAreLimited) {
  const auto nested = [](size_t depth) {
    return std::string(depth, '[') + std::string(depth, ']');
  };
  EXPECT_TRUE(ParseTerm(nested(kTermDepthMax)).ok());
  EXPECT_FALSE(ParseTerm(nested(kTermDepthMax + 1)).ok());
  EXPECT_FALSE(ParseTerm(std::string(kTermBytesMax + 1, 'a')).ok());
}

TEST(LdapQueryTest, ErrorsNameTheExpectedFormAndThePlace) {
  const std::map<std::string, std::string> cases = {
      {"", "at the end"},
      {"{}", "a query such as"},
      {"{constant, true} x", "the end of the query at: x"},
      {"{constant true}", "a comma or } at: true}"},
      {"{constant, true,}", "at: }"},
      {"{'or', [{in_grop, \"x\"}]}", "at: {in_grop"},
      {"{in_group, \"x}", "closing quotation mark"},
      {R"({in_group, "\x"})", "an escape"},
      {R"-({in_group, "x", "a)(b"})-", "name of an attribute"},
      {R"({in_group_nested, "x", "member", base})", "subtree or single_level"},
      {R"({match, "x", "("})", "a regular expression"},
      {R"({for, [{name, "x", {constant, true}}]})", "<<"},
      {R"({for, [{permission, <<"read">>, {constant, true}}]})", "without quotes"}};
  for (const auto& [text, error] : cases) {
    EXPECT_THAT(ParseQuery(text).status().ToString(), HasSubstr(error)) << text;
  }
  EXPECT_FALSE(ParseTagQueries("{constant, true}").ok());
  EXPECT_FALSE(ParseTagQueries("[administrator]").ok());
}

// Each entry has one attribute, whatever its name. The entry "down" breaks the connection.
class LdapEvaluateTest : public ::testing::Test, public Directory {
 protected:
  absl::StatusOr<std::vector<Entry>> Find(const Search& search) override {
    ++searches_;
    const bool is_base = search.scope == Search::Scope::kBase;
    if (search.base == "down") return absl::UnavailableError("down");
    if (is_base && !entries_.contains(search.base)) return absl::NotFoundError("missing");
    std::vector<Entry> found;
    for (const auto& [dn, values] : entries_) {
      const bool has_value = std::ranges::find_first_of(values, search.values) != values.end();
      if ((!is_base || dn == search.base) && (search.compared.empty() || has_value)) {
        found.push_back({dn, values});
      }
    }
    return found;
  }
  // Returns "true", "false" or the name of the error.
  std::string ResultOf(const std::string& text) {
    const absl::StatusOr<Query> query = ParseQuery(text);
    if (!query.ok()) return query.status().ToString();
    const absl::StatusOr<bool> result = Evaluate(*query, in_);
    if (!result.ok()) return absl::StatusCodeToString(result.status().code());
    return *result ? "true" : "false";
  }

  std::map<std::string, std::vector<std::string>> entries_ = {
      {"ann", {"a", "b"}}, {"team", {"ann", "all"}}, {"all", {"team"}}, {"other", {"x", "y"}}};
  int searches_ = 0;
  Evaluation in_{.variables = {"a.n", "ann", "/", "queue", "a.n-q", "read"}, .directory = this};
};

TEST_F(LdapEvaluateTest, AnErrorIsNeitherTrueNorFalse) {
  EXPECT_EQ(ResultOf(R"({'not', {in_group, "other"}})"), "true");
  EXPECT_EQ(ResultOf(R"({'not', {in_group, "missing"}})"), "NOT_FOUND");
  EXPECT_EQ(ResultOf(R"({'not', {in_group_nested, "missing"}})"), "NOT_FOUND");
  EXPECT_EQ(ResultOf(R"({'not', {'or', [{exists, "missing"}, {constant, false}]}})"), "NOT_FOUND");
  EXPECT_EQ(ResultOf(R"({'or', [{exists, "missing"}, {in_group, "team"}]})"), "true");
  EXPECT_EQ(ResultOf(R"({'and', [{exists, "missing"}, {in_group, "team"}]})"), "NOT_FOUND");
  EXPECT_EQ(ResultOf(R"({'or', [{exists, "missing"}, {exists, "down"}]})"), "UNAVAILABLE");
}

TEST_F(LdapEvaluateTest, StopsAtThePartThatDecides) {
  EXPECT_EQ(ResultOf(R"({'or', [{in_group, "team"}, {exists, "down"}]})"), "true");
  EXPECT_EQ(ResultOf(R"({'and', [{in_group, "other"}, {exists, "down"}]})"), "false");
  EXPECT_EQ(searches_, 2);
}

TEST_F(LdapEvaluateTest, ForSelectsTheFirstRowThatApplies) {
  EXPECT_EQ(ResultOf(R"({for, [{permission, write, {constant, true}},
                               {name, <<"a.n-q">>, {constant, false}},
                               {resource, queue, {constant, true}}]})"),
            "false");
  EXPECT_EQ(ResultOf("{for, [{permission, write, {constant, true}}]}"), "NOT_FOUND");
  EXPECT_EQ(ResultOf(R"({for, [{routing_key, <<>>, {constant, true}}]})"), "NOT_FOUND");
}

TEST_F(LdapEvaluateTest, OnlyOneSideMayHaveSeveralValues) {
  EXPECT_EQ(ResultOf(R"({equals, "b", {attribute, "${user_dn}", "x"}})"), "true");
  EXPECT_EQ(ResultOf(R"({match, {attribute, "ann", "x"}, {string, "^b$"}})"), "true");
  EXPECT_EQ(ResultOf(R"({match, "cbc", {attribute, "ann", "x"}})"), "true");
  EXPECT_EQ(ResultOf(R"({match, {attribute, "ann", "x"}, {attribute, "other", "x"}})"),
            "NOT_FOUND");
}

TEST_F(LdapEvaluateTest, VariablesInRegularExpressionsMatchLiterally) {
  EXPECT_EQ(ResultOf(R"({match, "${name}", "^${username}-"})"), "true");
  EXPECT_EQ(ResultOf(R"({match, "ann-q", "^${username}-"})"), "false");
}

TEST_F(LdapEvaluateTest, AbortedMatchIsNotFalse) {
  const std::string name = std::string(200, 'a') + "!";
  in_.variables.name = name;
  in_.directory = nullptr;
  EXPECT_EQ(ResultOf(R"({'not', {match, "${name}", "^(?=a)(a+)+$"}})"), "NOT_FOUND");
}

TEST_F(LdapEvaluateTest, NestedGroupsAreBounded) {
  EXPECT_EQ(ResultOf(R"({in_group_nested, "all"})"), "true");
  EXPECT_EQ(ResultOf(R"({in_group_nested, "other"})"), "false");
  for (size_t i = 0; i < kNestedGroupsMax; ++i) entries_[absl::StrCat(i)] = {"ann"};
  EXPECT_EQ(ResultOf(R"({in_group_nested, "other"})"), "RESOURCE_EXHAUSTED");
}

TEST_F(LdapEvaluateTest, EveryKeyIsAllowedOnlyIfTheKeyDoesNotMatter) {
  in_.variables.is_for_every_key = true;
  EXPECT_EQ(ResultOf(R"({match, "${routing_key}", ".*"})"), "true");
  EXPECT_EQ(ResultOf(R"({'or', [{match, "${routing_key}", "a"}, {in_group, "team"}]})"), "true");
  EXPECT_EQ(ResultOf(R"({match, "${routing_key}", "key"})"), "NOT_FOUND");
  EXPECT_EQ(ResultOf(R"({'not', {equals, "${routing_key}", "secret"}})"), "NOT_FOUND");
}

}  // namespace
}  // namespace warren::auth::ldap
