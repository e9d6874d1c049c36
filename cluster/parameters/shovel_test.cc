#include "cluster/parameters/shovel.h"

#include <boost/json/parse.hpp>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "cluster/parameters/component.h"
#include "tests/support/status_matchers.h"

namespace warren::cluster {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

Parameter Shovel(const std::string& json) {
  return {.vhost = "/", .component = "shovel", .name = "s", .value_json = json};
}

std::string ErrorsOf(const std::string& json) {
  return CheckNewParameter("/", "shovel", "s", boost::json::parse(json)).ToText();
}

TEST(ShovelParameterTest, ReadsAllKeys) {
  const auto keys = ParseShovel(Shovel(R"({
    "src-protocol": "amqp091", "src-uri": ["amqp://a", "amqp://b"], "src-queue": "in",
    "src-queue-args": {"x-queue-type": "quorum"}, "src-consumer-args": {"x-priority": -1},
    "src-prefetch-count": 20, "src-delete-after": 7, "src-predeclared": true,
    "dest-protocol": "local", "dest-uri": "amqp://", "dest-exchange": "x",
    "dest-exchange-key": "k", "dest-add-forward-headers": true, "dest-add-timestamp-header": true,
    "dest-publish-properties": {"delivery_mode": 2}, "ack-mode": "on-publish",
    "reconnect-delay": 3, "internal": true})"));
  WARREN_ASSERT_OK(keys);
  EXPECT_EQ(keys->source.uris.size(), 2);
  EXPECT_EQ(keys->source.queue, "in");
  EXPECT_TRUE(keys->source.is_predeclared);
  EXPECT_EQ(keys->prefetch, 20);
  EXPECT_EQ(keys->delete_after, (DeleteAfter{.kind = DeleteAfter::Kind::kMessages, .messages = 7}));
  EXPECT_EQ(keys->destination.exchange, "x");
  EXPECT_EQ(keys->destination.exchange_key, "k");
  EXPECT_TRUE(keys->adds_forward_headers);
  EXPECT_TRUE(keys->adds_timestamp_header);
  EXPECT_EQ(keys->ack_mode, LinkAckMode::kOnPublish);
  EXPECT_EQ(keys->reconnect_delay_seconds, 3);
  EXPECT_TRUE(keys->is_internal);
}

TEST(ShovelParameterTest, StoredShovelsCanHaveUnknownKeys) {
  WARREN_EXPECT_OK(ParseShovel(
      Shovel(R"({"src-uri": "amqp://", "src-queue": "q", "dest-uri": "amqp://", "new": 1})")));
}

TEST(ShovelParameterTest, OldKeysWorkUnlessTheNewOnesAreSet) {
  const auto old = ParseShovel(Shovel(R"({"src-uri": "amqp://", "src-queue": "q",
    "dest-uri": "amqp://", "prefetch-count": 5, "add-forward-headers": true,
    "delete-after": "queue-length"})"));
  WARREN_ASSERT_OK(old);
  EXPECT_EQ(old->prefetch, 5);
  EXPECT_TRUE(old->adds_forward_headers);
  EXPECT_EQ(old->delete_after.kind, DeleteAfter::Kind::kQueueLength);
  const auto both = ParseShovel(Shovel(R"({"src-uri": "amqp://", "src-queue": "q",
    "dest-uri": "amqp://", "prefetch-count": 5, "src-prefetch-count": 6})"));
  WARREN_ASSERT_OK(both);
  EXPECT_EQ(both->prefetch, 6);
}

TEST(ShovelParameterTest, AShovelThatMovesTheQueueLengthAcknowledges) {
  const auto keys = ParseShovel(Shovel(R"({"src-uri": "amqp://", "src-queue": "q",
    "dest-uri": "amqp://", "src-delete-after": "queue-length", "ack-mode": "no-ack"})"));
  WARREN_ASSERT_OK(keys);
  EXPECT_EQ(keys->ack_mode, LinkAckMode::kOnPublish);
}

TEST(ShovelParameterTest, ErrorsHaveRabbitMqsTexts) {
  EXPECT_THAT(ErrorsOf("{}"), HasSubstr("Must specify 'src-exchange' or 'src-queue'"));
  EXPECT_THAT(ErrorsOf("{}"), HasSubstr("Key \"src-uri\" not found in s"));
  EXPECT_THAT(ErrorsOf(R"({"src-queue": "a", "src-exchange": "b"})"),
              HasSubstr("Cannot specify 'src-exchange' and 'src-queue'"));
  EXPECT_THAT(ErrorsOf(R"({"dest-queue": "a", "dest-exchange": "b"})"),
              HasSubstr("Cannot specify 'dest-exchange' and 'dest-queue'"));
  EXPECT_THAT(ErrorsOf(R"({"src-delete-after": 5, "ack-mode": "no-ack"})"),
              HasSubstr("Cannot specify 'no-ack' and numerical 'delete-after'"));
  EXPECT_THAT(ErrorsOf(R"({"src-delete-after": -1})"),
              HasSubstr("should be a number greater than or equal to 0"));
  EXPECT_THAT(ErrorsOf(R"({"colour": 1})"), HasSubstr("Unrecognised terms"));
  EXPECT_THAT(ErrorsOf(R"({"dest-publish-properties": {"headers": {}}})"),
              HasSubstr("Unrecognised terms"));
  EXPECT_THAT(ErrorsOf(R"({"src-queue-args": 5})"), HasSubstr("src-queue-args"));
}

TEST(ShovelParameterTest, NamesThatAmqpDoesNotAllowAreRefused) {
  const std::string name(256, 'q');
  for (const char* const key : {"src-queue", "src-exchange", "src-exchange-key", "dest-queue",
                                "dest-exchange", "dest-exchange-key", "src-consumer-name"}) {
    EXPECT_THAT(ErrorsOf(absl::StrCat("{\"", key, "\": \"", name, "\"}")),
                HasSubstr(absl::StrCat(key, " should be at most 255 bytes, actually was 256")));
  }
}

TEST(ShovelParameterTest, ALargePrefetchCountMeansTheLargestOne) {
  const auto keys = ParseShovel(Shovel(
      R"({"src-uri": "amqp://", "src-queue": "q", "dest-uri": "amqp://", "prefetch-count": 1e5})"));
  WARREN_ASSERT_OK(keys);
  EXPECT_EQ(keys->prefetch, 65'535);
}

TEST(ShovelParameterTest, AnInternalShovelCanHaveAnOwner) {
  const std::string begin = R"({"src-uri": "amqp://", "src-queue": "q", "dest-uri": "amqp://",
    "internal": true, "internal_owner": {"name": "q", "virtual_host": "/", "kind": )";
  const auto keys = ParseShovel(Shovel(begin + R"("queue"}})"));
  WARREN_ASSERT_OK(keys);
  EXPECT_EQ(keys->internal_owner, "queue 'q' in vhost '/'");
  EXPECT_THAT(ErrorsOf(begin + R"("thing"}})"), HasSubstr("kind should be one of"));
}

TEST(ShovelParameterTest, TheDestinationCanBeAnHttpServer) {
  const std::string begin = R"({"src-uri": "amqp://", "src-queue": "q", "dest-protocol": "http",)";
  WARREN_EXPECT_OK(ParseShovel(Shovel(begin + R"("dest-uri": "https://h/hook/t0ken"})")));
  EXPECT_THAT(ErrorsOf(begin + R"("dest-uri": "amqp://h/t0ken"})"),
              AllOf(HasSubstr("http://"), Not(HasSubstr("t0ken"))));
  EXPECT_THAT(ErrorsOf(begin + R"("dest-uri": "http://h", "dest-queue": "q"})"),
              HasSubstr("dest-queue"));
  EXPECT_THAT(ErrorsOf(begin + R"("dest-uri": "http://h", "ack-mode": "no-ack"})"),
              HasSubstr("on-confirm"));
}

TEST(ShovelParameterTest, Amqp10HasAddressesAndItsOwnChanges) {
  const std::string ends = R"({"src-protocol": "amqp10", "src-uri": "amqp://a", "src-address": "in",
    "dest-protocol": "amqp10", "dest-uri": "amqp://b", "dest-address": "/queues/out")";
  const auto keys = ParseShovel(Shovel(ends + R"(, "dest-properties": {"subject": "s"}})"));
  WARREN_ASSERT_OK(keys);
  EXPECT_EQ(keys->source.queue, "in");
  EXPECT_EQ(keys->edits.properties.at("subject"), "s");
  for (const auto& [more, error] :
       {std::pair(R"("src-queue": "in")", "src-queue"),
        {R"("src-uri": "amqp://")", "needs a host"},
        {R"("dest-address": "")", "Must specify 'dest-address'"},
        {R"("src-delete-after": "queue-length")", "queue-length"},
        {R"("dest-publish-properties": {})", "dest-publish-properties"},
        {R"("dest-properties": {"colour": "red"})", "colour"},
        {R"("dest-message-annotations": {"a": "b"})", "dest-message-annotations"}})
    EXPECT_THAT(ErrorsOf(absl::StrCat(ends, ",", more, "}")), HasSubstr(error));
}

TEST(ShovelParameterTest, WorkersNeedAQueueThatTheyCanShare) {
  const std::string begin = R"({"src-uri": "amqp://", "dest-uri": "amqp://", "workers": 4,)";
  EXPECT_EQ(ParseShovel(Shovel(begin + R"("src-queue": "q"})"))->workers, 4);
  EXPECT_THAT(ErrorsOf(begin + R"("src-exchange": "x"})"), HasSubstr("src-exchange"));
  EXPECT_THAT(ErrorsOf(begin + R"("src-queue": "q", "src-delete-after": 5})"),
              HasSubstr("delete-after"));
  const std::string timed = begin + R"("src-queue": "q", "src-delete-after-duration": 60})";
  EXPECT_THAT(ErrorsOf(timed), HasSubstr("src-delete-after-duration"));
  EXPECT_EQ(ParseShovel(Shovel(timed))->workers, 1);  // An earlier version may have stored it.
  EXPECT_TRUE(ChangeKey(Shovel(timed), kPausedKey, true).ok());  // As a restore does.
}

TEST(ShovelParameterTest, KeysCanBeChangedAndRemoved) {
  const Parameter before =
      Shovel(R"({"src-uri":"amqp://","src-queue":"q","dest-uri":"amqp://u:secret@h"})");
  const auto paused = ChangeKey(before, kPausedKey, true);
  WARREN_ASSERT_OK(paused);
  EXPECT_TRUE(ParseShovel(*paused)->is_paused);
  const auto resumed = ChangeKey(*paused, kPausedKey, nullptr);
  WARREN_ASSERT_OK(resumed);
  EXPECT_EQ(*resumed, before);
  EXPECT_FALSE(ChangeKey(before, kRateLimitKey, "fast").ok());
  EXPECT_FALSE(ChangeKey(before, kRateLimitKey, -1).ok());
}

TEST(ShovelParameterTest, LocalUrisWithoutAVhostMeanTheDefaultOne) {
  const ParameterCheck check =
      CheckParameter("orders", "shovel", "s",
                     {{"src-uri", "amqp://"}, {"src-queue", "q"}, {"dest-uri", "amqp:///v"}});
  EXPECT_TRUE(check.ok()) << check.ToText();
  EXPECT_THAT(check.own_vhosts, ElementsAre("/", "v"));
}

}  // namespace
}  // namespace warren::cluster
