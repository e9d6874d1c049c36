#include "auth/oauth/token_user.h"

#include <boost/json/parse.hpp>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "auth/oauth/resource_server.h"

namespace warren::auth::oauth {
namespace {

using broker::Right;
using ::testing::ElementsAre;
using Kind = broker::AccessRequest::Kind;

class TokenUserTest : public ::testing::Test {
 protected:
  absl::StatusOr<broker::PrincipalPointer> UserOf(json::object claims) const {
    claims.emplace("exp", 1001);
    claims.emplace("sub", "ann");
    return MakeTokenUser(claims, ResolveServers(settings_)->front(), absl::FromUnixSeconds(1000));
  }
  bool Allows(const json::object& claims, const broker::AccessRequest& request) const {
    const auto user = UserOf(claims);
    EXPECT_TRUE(user.ok()) << user.status();
    return user.ok() && (*user)->Decide(request, *topology_, nullptr) == broker::Decision::kAllowed;
  }
  bool Matches(const std::string& pattern, const std::string& name, const char* sub = "ann") const {
    return Allows({{"scope", json::array{"mq.read:{vhost}/" + pattern}}, {"sub", sub}},
                  {.kind = Kind::kQueue, .vhost = "v.1", .name = name});
  }
  using Table = std::vector<std::tuple<std::string, std::string, bool>>;
  void ExpectMatches(const Table& table) const {
    for (const auto& [pattern, name, matches] : table) {
      EXPECT_EQ(Matches(pattern, name), matches) << pattern << " " << name;
    }
  }

  Settings settings_{.server = {.id = "mq"}};
  const std::shared_ptr<const broker::Topology> topology_ = broker::Topology::Empty();
};

TEST_F(TokenUserTest, WildcardsTakeTheFirstOccurrence) {
  ExpectMatches({{"*", "", true},
                 {"", "", true},
                 {"", "a", false},
                 {"a", "ab", false},
                 {"a", "A", false},
                 {"a*", "a", true},
                 {"a*", "ba", false},
                 {"*foo", "barfoo", true},
                 {"*foo", "foofoo", false},
                 {"a**b*c", "a1b2c", true},
                 {"a*b*", "acb", true},
                 {"a*a", "a", false},
                 {"a+b", "a b", true},
                 {"a%2Bb%2F", "a+b/", true},
                 {"%2A", "a", false},
                 {"%2A", "*", true},
                 {"%zz", "%zz", false},
                 {"a%2", "a%2", false},
                 {"*{vhost}x", "v.1v.1x", true},
                 {"*{vhost}", "v.2", false},
                 {"{sub}-*", "ann-1", true},
                 {"{other}", "other", false},
                 {"{exp}", "exp", false},
                 {"{", "{", true},
                 {"a/b/c", "a", false}});
}

TEST_F(TokenUserTest, RegularExpressionsMatchWholeNames) {
  settings_.server.has_regex_scopes = true;
  ExpectMatches({{".*", "a", true},
                 {"a|b", "b", true},
                 {"a|b", "ab", false},
                 {"a", "a\n", false},
                 {"^a{2,3}$", "aaa", true},
                 {"a+%2F", "aa%2F", true},
                 {"(?!x).+", "a", true},
                 {"{vhost}", "v.1", true},
                 {"{vhost}", "vx1", false},
                 {"\\{sub}", "{sub}", true},
                 {"(?i)a", "a", false},
                 {"(?#)a", "a", false},
                 {"(*ACCEPT)", "a", false},
                 {"a)|(b", "ax", false},
                 {"(", "(", false}});
}

TEST_F(TokenUserTest, HostileRegularExpressionsShareOneBudget) {
  settings_.server.has_regex_scopes = true;
  json::array scopes;
  for (int i = 0; i < 500; ++i) scopes.emplace_back(absl::StrCat("mq.read:.*/(?=a)(a|a?)+b", i));
  const std::string name(200, 'a');
  EXPECT_FALSE(Allows({{"scope", scopes}}, {.kind = Kind::kQueue, .name = name}));
}

TEST_F(TokenUserTest, ClaimsCannotWidenAPattern) {
  for (const bool is_regex : {false, true}) {
    settings_.server.has_regex_scopes = is_regex;
    for (const char* const claim : {"*", ".*", "%61", "x|a", "{vhost}", "\\w", "a/a"}) {
      EXPECT_FALSE(Matches("{sub}", "a", claim)) << claim;
      EXPECT_TRUE(Matches("{sub}", claim, claim)) << claim;
    }
  }
}

TEST_F(TokenUserTest, RoutingKeysNeedAThirdPart) {
  const auto allows = [this](const char* scope, Kind kind) {
    return Allows({{"scope", scope}}, {.kind = kind, .right = Right::kWrite, .key = "a"});
  };
  EXPECT_FALSE(allows("mq.write:*/*", Kind::kKey));
  EXPECT_FALSE(allows("mq.write:*/*", Kind::kEveryKey));
  EXPECT_FALSE(allows("mq.read:*/*/*", Kind::kKey));
  EXPECT_TRUE(allows("mq.write:*/*/a*", Kind::kKey));
  EXPECT_TRUE(allows("mq.write:*/*/b", Kind::kExchange));
  EXPECT_FALSE(allows("mq.write:*/*/a*", Kind::kEveryKey));
  EXPECT_TRUE(allows("mq.write:*/*/*", Kind::kEveryKey));
  EXPECT_FALSE(allows("mq.tag:administrator mq.write:*", Kind::kVhost));
}

TEST_F(TokenUserTest, UnknownTagsAreDropped) {
  const auto user = UserOf({{"scope", "mq.tag:x mq.tag:monitoring tag:administrator"}});
  EXPECT_THAT((*user)->Tags(*topology_), ElementsAre("monitoring"));
}

TEST_F(TokenUserTest, NameIsTheFirstClaimWithAText) {
  EXPECT_EQ((*UserOf({{"sub", 1}, {"client_id", "c"}}))->name(), "c");
  settings_.server.name_claims = {"email"};
  EXPECT_EQ((*UserOf({{"email", "s"}}))->identity().ToText(), "oauth2:s");
  EXPECT_EQ((*UserOf({{"sub", "s"}}))->identity().ToText(), "oauth2/sub:s");
  EXPECT_FALSE(UserOf({{"sub", ""}}).ok());
  EXPECT_FALSE(UserOf({{"email", std::string(256, 'x')}}).ok());
}

TEST_F(TokenUserTest, EachProviderHasItsOwnNames) {
  settings_.servers = {{"partner", {.provider = "theirs"}}};
  EXPECT_EQ((*UserOf({}))->identity().ToText(), "oauth2/theirs:ann");
}

TEST_F(TokenUserTest, FractionsOfTheExpiryAreCutOff) {
  EXPECT_EQ((*UserOf({{"exp", 1001.9}}))->expiry(), absl::FromUnixSeconds(1001));
  for (const json::value& exp : json::array{1000, 1000.9, -1e300, "2000", nullptr, true}) {
    EXPECT_FALSE(UserOf({{"exp", exp}}).ok()) << exp;
  }
}

TEST_F(TokenUserTest, ScopesAreLimitedInNumberAndBytes) {
  json::array scopes = {"0"};
  for (int i = 0; i < 2048; ++i) scopes.emplace_back(absl::StrCat(i));
  EXPECT_TRUE(UserOf({{"scope", scopes}}).ok());
  scopes.emplace_back("one more");
  EXPECT_FALSE(UserOf({{"scope", scopes}}).ok());
  std::string scope = "mq.read:*/";
  for (int i = 0; i < 30; ++i) scope += "{x}";
  EXPECT_FALSE(UserOf({{"scope", scope}, {"x", std::string(10'000, 'x')}}).ok());
}

TEST_F(TokenUserTest, AliasesHaveOneLevel) {
  settings_.server.aliases = {{"1", {"a", "b mq.read:a/a"}}, {"2", {"b", "mq.read:b/b"}}};
  EXPECT_THAT(CollectScopes(ResolveServers(settings_)->front(), {{"scope", "a"}})->plain,
              ElementsAre("read:a/a"));
}

TEST_F(TokenUserTest, RichRequestsIgnoreThePrefix) {
  settings_.server = {.id = "mq", .scope_prefix = "other.", .type = "broker"};
  const json::value claims = json::parse(R"({"authorization_details":[1,
    {"type":"broker","actions":["read","monitoring","impersonator"],"locations":[
      "cluster:m*/vhost:a","cluster:mq/exchange:e/routing-key:k","cluster:mq/queue:q/exchange:q",
      "cluster:mq/queue:x/exchange:y","cluster:other/vhost:b","vhost:c"]},
    {"type":"other","actions":"write","locations":"cluster:mq"}]})");
  EXPECT_THAT(CollectScopes(ResolveServers(settings_)->front(), claims.get_object())->rich,
              ElementsAre("read:*/e/k", "read:*/q/*", "read:a/*/*", "tag:monitoring"));
}

TEST(OauthResourceServerTest, ServersInheritWhatTheyDoNotSet) {
  const ServerSettings root = {"",    "p", "",   "roles", {{"a", {"a", "b"}}},
                               {"n"}, "t", true, false,   false};
  const ServerSettings own = {"id",  "q", "x",   "r",  {{"c", {"c", "d"}}},
                              {"m"}, "u", false, true, true};
  const auto servers = ResolveServers({.server = root, .servers = {{"a", {}}, {"b", own}}});
  const auto fields = [](const ServerSettings& s) {
    return std::tuple(s.provider, s.scope_prefix, s.scope_claims, s.aliases.begin()->first,
                      s.name_claims, s.type, s.has_regex_scopes, s.verifies_audience,
                      s.requires_expiry);
  };
  ASSERT_EQ(servers->size(), 2u);
  EXPECT_EQ(servers->front().id, "a");
  EXPECT_EQ(fields(servers->front()), fields(root));
  EXPECT_EQ(fields(servers->back()), fields(own));
}

TEST(OauthResourceServerTest, AudienceNamesExactlyOneServer) {
  Settings settings{.server = {.id = "a"}, .servers = {{"b", {}}}};
  const auto chosen = [&settings](const json::value& audience) {
    const auto servers = ResolveServers(settings);
    const auto server = ChooseServer(*servers, {{"aud", audience}});
    return server.ok() ? (*server)->id : "";
  };
  EXPECT_EQ(chosen("x a"), "a");
  EXPECT_EQ(chosen(json::array{"b", "b", 1}), "b");
  for (const json::value& wrong : json::array{"a b", "x", nullptr, json::array{"x a"}}) {
    EXPECT_EQ(chosen(wrong), "") << wrong;
  }
  settings.servers["b"].verifies_audience = false;
  EXPECT_EQ(chosen("x"), "b");
  EXPECT_EQ(chosen("a"), "a");
  settings.server.verifies_audience = false;
  EXPECT_EQ(chosen("x"), "");
}

TEST(OauthTokenTest, EncodingAndJsonAreStrict) {
  EXPECT_EQ(DecodeBase64Url("_-8"), "\xff\xef");
  for (const char* const text : {"YQ==", "YR", "Y Q", "/+8", "Y"}) {
    EXPECT_FALSE(DecodeBase64Url(text).has_value()) << text;
  }
  EXPECT_TRUE(ParseObject(R"({"a:\":":[{"a":1},{"a":"\\"}],"b":":"})").has_value());
  for (const char* const text : {R"({"a":1,"\u0061":1})", R"({"a":[{"b":1,"b":1}]})", "[]", ""}) {
    EXPECT_FALSE(ParseObject(text).has_value()) << text;
  }
  EXPECT_TRUE(ParseToken("e30.e30.").ok());
  EXPECT_FALSE(ParseToken("e30.e30..").ok());
  EXPECT_FALSE(ParseToken("e30.e30." + std::string(kTokenBytesMax, 'A')).ok());
}

}  // namespace
}  // namespace warren::auth::oauth
