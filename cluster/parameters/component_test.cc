#include "cluster/parameters/component.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>

#include "cluster/parameters/upstream.h"

namespace warren::cluster {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

ParameterCheck Check(std::string_view component, const char* value) {
  return CheckParameter("v", component, "u", boost::json::parse(value));
}

TEST(ComponentTest, AcceptsAllKeysOfAnUpstream) {
  const ParameterCheck check = Check(kUpstreamComponent, R"({
    "uri": ["amqp://a", "amqps://u:p@b:5671/v?verify=verify_peer"], "exchange": "x", "queue": "q",
    "consumer-tag": "t", "prefetch-count": 10, "reconnect-delay": 5, "max-hops": 2,
    "expires": 3600000, "message-ttl": 1000, "trust-user-id": false, "ack-mode": "on-publish",
    "queue-type": "quorum", "resource-cleanup-mode": "never", "bind-nowait": true,
    "channel-use-mode": "single", "paused": false, "rate-limit": 100, "ha-policy": "all"})");
  EXPECT_THAT(check.errors, IsEmpty());
  EXPECT_THAT(check.own_vhosts, IsEmpty());
}

TEST(ComponentTest, ReportsAllErrorsWithTheTextsOfRabbitMq) {
  EXPECT_THAT(
      Check(kUpstreamComponent, R"({"uri": "amqp://", "max-hops": "2", "ack-mode": "x", "no": 1})")
          .errors,
      ElementsAre(
          "Unrecognised terms [{<<\"no\">>,1}] in u",
          "ack-mode should be one of [<<\"no-ack\">>,<<\"on-publish\">>,<<\"on-confirm\">>], "
          "actually was <<\"x\">>",
          "max-hops should be a number, actually was <<\"2\">>"));
  EXPECT_THAT(Check(kUpstreamComponent, "{}").errors, ElementsAre("Key \"uri\" not found in u"));
  EXPECT_THAT(Check(kUpstreamComponent, R"({"uri": []})").errors,
              ElementsAre("uri should not be an empty list"));
  EXPECT_THAT(Check(kUpstreamComponent, R"({"uri": "amqp://", "max-hops": 1e99})").errors,
              ElementsAre(HasSubstr("max-hops should be an integer between 0 and 32767")));
  EXPECT_THAT(Check(kUpstreamComponent, "5").errors,
              ElementsAre("Key \"uri\" not found in u", "u not a list 5"));
  EXPECT_THAT(Check("nosuch", "1").errors, ElementsAre("component nosuch not found"));
}

TEST(ComponentTest, NumbersThatRabbitMqAcceptsAreNotTooLarge) {
  EXPECT_THAT(Check(kUpstreamComponent, R"({"uri": "amqp://", "reconnect-delay": 600000000,
                                            "prefetch-count": 100000})")
                  .errors,
              IsEmpty());
}

TEST(ComponentTest, ErrorsDoNotContainPasswords) {
  const std::string text =
      Check(kUpstreamComponent,
            R"({"uri": ["http://u:secret@a", "amqp://u:secret@a:x"], "url": "amqp://u:secret@b"})")
          .ToText();
  EXPECT_THAT(text, HasSubstr("\"http://a\" not a valid URI: "));
  EXPECT_THAT(text, HasSubstr("{<<\"url\">>,<<\"amqp://b\">>}"));
  EXPECT_THAT(text, Not(HasSubstr("secret")));
}

TEST(ComponentTest, ReportsTheVhostsOfThisClusterThatAreUsed) {
  EXPECT_THAT(
      Check(kUpstreamComponent, R"({"uri": ["amqp://", "amqp:///w", "amqp://a/z"]})").own_vhosts,
      ElementsAre("v", "w"));
}

TEST(ComponentTest, AKeyOfAnUpstreamIsChangedAndRemoved) {
  const Parameter before{.vhost = "v",
                         .component = kUpstreamComponent,
                         .name = "u",
                         .value_json = R"({"uri":"amqp://a"})"};
  const auto paused = ChangeKey(before, kPausedKey, true);
  ASSERT_TRUE(paused.ok());
  EXPECT_TRUE(ParseUpstream(*paused)->is_paused);
  EXPECT_EQ(ChangeKey(*paused, kPausedKey, nullptr).value(), before);
  EXPECT_FALSE(ChangeKey(before, kRateLimitKey, -1).ok());
}

// A node with an older version must not treat the upstream as deleted.
TEST(ComponentTest, StoredUpstreamsCanHaveUnknownKeys) {
  const auto upstream = ParseUpstream({.vhost = "v",
                                       .component = kUpstreamComponent,
                                       .name = "u",
                                       .value_json = R"({"uri": "amqp://a", "new": 1})"});
  ASSERT_TRUE(upstream.ok()) << upstream.status();
  EXPECT_EQ(upstream->uris.size(), 1u);
  const auto set = ParseUpstreamSet({.vhost = "v",
                                     .component = kUpstreamSetComponent,
                                     .name = "s",
                                     .value_json = R"([{"upstream": "u", "new": 1}])"});
  ASSERT_TRUE(set.ok()) << set.status();
  EXPECT_EQ(set->size(), 1u);
}

TEST(ComponentTest, ChecksEachElementOfAnUpstreamSet) {
  EXPECT_TRUE(Check(kUpstreamSetComponent, R"([{"upstream": "a", "max-hops": 2}])").ok());
  EXPECT_THAT(
      Check(kUpstreamSetComponent, R"([{"upstream": "a", "uri": "amqp://"}, {"queue": 1}])").errors,
      ElementsAre("Unrecognised terms [{<<\"uri\">>,<<\"amqp://\">>}] in u",
                  "queue should be binary, actually was 1", "Key \"upstream\" not found in u"));
  EXPECT_THAT(Check(kUpstreamSetComponent, "{}").errors, ElementsAre("u not a list #{}"));
}

}  // namespace
}  // namespace warren::cluster
