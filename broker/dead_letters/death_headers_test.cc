#include "broker/dead_letters/death_headers.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::broker {
namespace {

using queue::DeathReason;
using queue::Time;
using ::testing::ElementsAre;

constexpr uint64_t kNow = 1'700'000'000 * queue::kSecond + 5;

DeadLetterCopy In(std::string_view queue, DeathReason reason) {
  return {.queue = queue,
          .reason = reason,
          .now = Time(kNow),
          .exchange = "x",
          .routing_key = "k",
          .new_routing_key = std::nullopt,
          .blind_keys = {},
          .deaths_are_ours = true};
}

const amqp::Table& FirstEntry(const amqp::Properties& properties) {
  return *properties.headers->Find("x-death")->AsArray()->at(0).AsTable();
}

TEST(DeathHeadersTest, FirstDeathIsRecordedWithItsCircumstances) {
  amqp::Properties properties;
  properties.expiration = "60000";
  properties.headers = {{"mine", 7}, {"CC", amqp::Array{"c1", "c2"}}};
  DeadLetterCopy dying = In("q", DeathReason::kExpired);
  dying.blind_keys = {"b"};
  const Dead dead = Die(dying, properties);

  const amqp::Table expected = {{"count", int64_t{1}},
                                {"reason", "expired"},
                                {"queue", "q"},
                                {"time", amqp::Timestamp{1'700'000'000}},
                                {"exchange", "x"},
                                {"routing-keys", amqp::Array{"k", "c1", "c2"}},
                                {"original-expiration", "60000"}};
  EXPECT_EQ(FirstEntry(dead.properties), expected);
  const amqp::Table& headers = *dead.properties.headers;
  EXPECT_EQ(*headers.Find("x-first-death-queue"), amqp::Value("q"));
  EXPECT_EQ(*headers.Find("x-first-death-reason"), amqp::Value("expired"));
  EXPECT_EQ(*headers.Find("x-first-death-exchange"), amqp::Value("x"));
  EXPECT_EQ(*headers.Find("x-last-death-queue"), amqp::Value("q"));
  EXPECT_EQ(*headers.Find("mine"), amqp::Value(7));
  EXPECT_FALSE(dead.properties.expiration.has_value());
  EXPECT_NE(headers.Find("CC"), nullptr);
  EXPECT_EQ(dead.routing_key, "k");
  EXPECT_THAT(dead.keys, ElementsAre("k", "c1", "c2", "b"));
  EXPECT_THAT(dead.blind_keys, ElementsAre("b"));
}

TEST(DeathHeadersTest, OnlySomeCopiesAreRecorded) {
  amqp::Properties properties;
  properties.headers = {{"CC", amqp::Array(400, amqp::Value(std::string(255, 'c')))}};
  const Dead dead = Die(In("q", DeathReason::kExpired), properties);
  EXPECT_EQ(FirstEntry(dead.properties).Find("routing-keys")->AsArray()->size(), 17u);
  EXPECT_EQ(dead.keys.size(), 401u);
}

TEST(DeathHeadersTest, NewRoutingKeyRemovesCopies) {
  amqp::Properties properties;
  properties.headers = {{"CC", amqp::Array{"c1"}}};
  DeadLetterCopy dying = In("q", DeathReason::kRejected);
  dying.new_routing_key = "dead";
  dying.blind_keys = {"b"};
  const Dead dead = Die(dying, properties);
  EXPECT_EQ(dead.routing_key, "dead");
  EXPECT_THAT(dead.keys, ElementsAre("dead"));
  EXPECT_TRUE(dead.blind_keys.empty());
  EXPECT_EQ(dead.properties.headers->Find("CC"), nullptr);
  EXPECT_EQ(*FirstEntry(dead.properties).Find("routing-keys"), amqp::Value(amqp::Array{"k", "c1"}));
}

TEST(DeathHeadersTest, RepeatedDeathsAreCounted) {
  Dead dead = Die(In("q", DeathReason::kExpired), {});
  dead = Die(In("r", DeathReason::kRejected), dead.properties);
  dead = Die(In("q", DeathReason::kExpired), dead.properties);
  const amqp::Array& deaths = *dead.properties.headers->Find("x-death")->AsArray();
  ASSERT_EQ(deaths.size(), 2u);
  EXPECT_EQ(*deaths[0].AsTable()->Find("queue"), amqp::Value("q"));
  EXPECT_EQ(*deaths[0].AsTable()->Find("count"), amqp::Value(int64_t{2}));
  EXPECT_EQ(*deaths[1].AsTable()->Find("queue"), amqp::Value("r"));
  EXPECT_EQ(*dead.properties.headers->Find("x-first-death-queue"), amqp::Value("q"));
  EXPECT_EQ(*dead.properties.headers->Find("x-last-death-reason"), amqp::Value("expired"));
  EXPECT_TRUE(dead.deaths.IsCycle("q", DeathReason::kExpired));
  EXPECT_FALSE(dead.deaths.IsCycle("s", DeathReason::kExpired));
}

TEST(DeathHeadersTest, HeadersSetByPublishersAreIgnored) {
  amqp::Properties properties;
  properties.headers = {
      {"x-death", amqp::Array{amqp::Table{{"queue", "t"}, {"reason", "expired"}, {"count", 9}}}},
      {"x-first-death-queue", "t"},
      {"x-first-death-reason", "expired"}};
  DeadLetterCopy dying = In("q", DeathReason::kMaxLength);
  dying.deaths_are_ours = false;
  const Dead dead = Die(dying, properties);
  EXPECT_EQ(dead.properties.headers->Find("x-death")->AsArray()->size(), 1u);
  EXPECT_EQ(*dead.properties.headers->Find("x-first-death-queue"), amqp::Value("q"));
  EXPECT_FALSE(dead.deaths.IsCycle("t", DeathReason::kExpired));
}

TEST(DeathHeadersTest, InvalidHeadersAreIgnored) {
  amqp::Properties properties;
  properties.headers = {{"x-death", amqp::Array{7, amqp::Table{{"queue", 7}}, "text"}},
                        {"CC", amqp::Array{7, "c"}}};
  const Dead dead = Die(In("q", DeathReason::kDeliveryLimit), properties);
  EXPECT_EQ(dead.deaths.entries().size(), 1u);
  EXPECT_THAT(dead.keys, ElementsAre("k", "c"));
}

TEST(DeathHeadersTest, WrittenHeadersCanBeRead) {
  queue::Deaths deaths;
  for (int i = 0; i < 3; ++i) {
    deaths.Add({.queue = std::string(1, static_cast<char>('a' + i)),
                .reason = DeathReason::kRejected,
                .exchange = "x",
                .routing_keys = {"k"},
                .first_time = Time(1'700'000'000 * queue::kSecond),
                .original_expiration = i == 1 ? std::optional<std::string>("5") : std::nullopt});
  }
  amqp::Table headers;
  WriteDeaths(deaths, &headers);
  EXPECT_EQ(ReadDeaths(headers), deaths);
}

}  // namespace
}  // namespace warren::broker
