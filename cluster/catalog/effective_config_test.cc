#include "cluster/catalog/effective_config.h"

#include <string>

#include "gtest/gtest.h"

#include "base/rng.h"
#include "cluster/catalog/config_keys.h"

namespace warren::cluster::effective_config_test {
namespace {

using amqp::Table;
using queue::DeadLetterStrategy;
using queue::kMillisecond;
using queue::Overflow;

constexpr QueueType kClassic = QueueType::kClassic;
constexpr QueueType kQuorum = QueueType::kQuorum;

EffectiveConfig Make(QueueType type, const Table& arguments, const Table& policy = {}) {
  return MakeConfig(type, arguments, policy, ClusterSettings());
}

TEST(EffectiveConfigTest, DefaultsByType) {
  const queue::QueueConfig classic = Make(kClassic, {}).config;
  EXPECT_EQ(classic.max_priority, 0);
  EXPECT_EQ(classic.delivery_limit, std::nullopt);
  EXPECT_EQ(classic.consumer_timeout, std::nullopt);
  EXPECT_EQ(classic.dead_letter, DeadLetterStrategy::kNone);
  const queue::QueueConfig quorum = Make(kQuorum, {}).config;
  EXPECT_EQ(quorum.max_priority, std::nullopt);
  EXPECT_EQ(quorum.delivery_limit, 20u);
  EXPECT_EQ(quorum.consumer_timeout, 1800 * queue::kSecond);
  EXPECT_EQ(quorum.consumer_disconnected_timeout, 60 * queue::kSecond);
  EXPECT_EQ(quorum.deduplication, std::nullopt);
}

TEST(EffectiveConfigTest, ArgumentsSetTheConfiguration) {
  const EffectiveConfig made = Make(kClassic, {{"x-expires", 1000},
                                               {"x-message-ttl", 0},
                                               {"x-max-length", 7},
                                               {"x-max-length-bytes", 70},
                                               {"x-overflow", "reject-publish-dlx"},
                                               {"x-max-priority", 9},
                                               {"x-single-active-consumer", true},
                                               {"x-dead-letter-exchange", "d"},
                                               {"x-dead-letter-routing-key", "k"}});
  EXPECT_EQ(made.config.expires, 1000 * kMillisecond);
  EXPECT_EQ(made.config.message_ttl, 0u);
  EXPECT_EQ(made.config.max_length, 7u);
  EXPECT_EQ(made.config.max_length_bytes, 70u);
  EXPECT_EQ(made.config.overflow, Overflow::kRejectPublishDlx);
  EXPECT_EQ(made.config.max_priority, 9);
  EXPECT_TRUE(made.config.single_active_consumer);
  EXPECT_EQ(made.config.dead_letter, DeadLetterStrategy::kAtMostOnce);
  EXPECT_EQ(made.dead_letter,
            (DeadLetterTarget{.enabled = true, .exchange = "d", .routing_key = "k"}));
}

TEST(EffectiveConfigTest, TheSmallerLimitApplies) {
  const queue::QueueConfig config =
      Make(kQuorum, {{"x-max-length", 5}, {"x-message-ttl", 10}, {"x-consumer-timeout", 2000}},
           {{"max-length", 6}, {"message-ttl", 9}, {"consumer-timeout", 1000}, {"expires", 3}})
          .config;
  EXPECT_EQ(config.max_length, 5u);
  EXPECT_EQ(config.message_ttl, 9 * kMillisecond);
  EXPECT_EQ(config.consumer_timeout, queue::kSecond);
  EXPECT_EQ(config.expires, 3 * kMillisecond);
}

TEST(EffectiveConfigTest, OverflowPrefersArgumentForClassicAndPolicyForQuorum) {
  const Table arguments = {{"x-overflow", "drop-head"}};
  const Table policy = {{"overflow", "reject-publish"}};
  EXPECT_EQ(Make(kClassic, arguments, policy).config.overflow, Overflow::kDropHead);
  EXPECT_EQ(Make(kQuorum, arguments, policy).config.overflow, Overflow::kRejectPublish);
  EXPECT_EQ(Make(kQuorum, {{"x-overflow", "reject-publish-dlx"}}).config.overflow,
            Overflow::kDropHead);
}

TEST(EffectiveConfigTest, AFiniteDeliveryLimitApplies) {
  const auto limit = [](int argument, int policy) {
    return Make(kQuorum, {{"x-delivery-limit", argument}}, {{"delivery-limit", policy}})
        .config.delivery_limit;
  };
  EXPECT_EQ(limit(5, 3), 3u);
  EXPECT_EQ(limit(-1, 3), 3u);
  EXPECT_EQ(limit(5, -1), 5u);
  EXPECT_EQ(limit(-1, -1), std::nullopt);
  EXPECT_EQ(Make(kQuorum, {{"x-delivery-limit", -1}}).config.delivery_limit, std::nullopt);
  EXPECT_EQ(Make(kQuorum, {{"x-delivery-limit", 0}}).config.delivery_limit, 0u);
}

TEST(EffectiveConfigTest, DeadLetterArgumentsOverrideThePolicy) {
  const EffectiveConfig made =
      Make(kClassic, {{"x-dead-letter-exchange", "mine"}}, {{"dead-letter-exchange", "theirs"}});
  EXPECT_EQ(made.dead_letter.exchange, "mine");
  EXPECT_EQ(Make(kClassic, {}, {{"dead-letter-exchange", ""}}).dead_letter,
            (DeadLetterTarget{.enabled = true, .exchange = "", .routing_key = {}}));
  EXPECT_FALSE(Make(kClassic, {}, {{"dead-letter-routing-key", "k"}}).dead_letter.enabled);
}

TEST(EffectiveConfigTest, AtLeastOnceRequiresRejectPublish) {
  const auto strategy = [](QueueType type, const char* overflow) {
    return Make(type, {{"x-dead-letter-exchange", "d"},
                       {"x-dead-letter-strategy", "at-least-once"},
                       {"x-overflow", overflow}})
        .config.dead_letter;
  };
  EXPECT_EQ(strategy(kQuorum, "reject-publish"), DeadLetterStrategy::kAtLeastOnce);
  EXPECT_EQ(strategy(kQuorum, "drop-head"), DeadLetterStrategy::kAtMostOnce);
  EXPECT_EQ(strategy(kClassic, "reject-publish"), DeadLetterStrategy::kAtMostOnce);
}

TEST(EffectiveConfigTest, DelayedRetry) {
  const queue::QueueConfig config =
      Make(kQuorum, {{"x-delayed-retry-type", "failed"}, {"x-delayed-retry-min", 50}},
           {{"delayed-retry-type", "all"}, {"delayed-retry-max", 20}})
          .config;
  EXPECT_EQ(config.delayed_retry, queue::DelayedRetry::kAll);
  EXPECT_EQ(config.delayed_retry_min, 50 * kMillisecond);
  EXPECT_EQ(config.delayed_retry_max, 50 * kMillisecond);  // At least the minimum.
  EXPECT_EQ(Make(kClassic, {{"x-delayed-retry-type", "all"}}).config.delayed_retry,
            queue::DelayedRetry::kDisabled);
}

TEST(EffectiveConfigTest, Deduplication) {
  const auto made = Make(
      kClassic,
      {{kArgDeduplication.data(), true}, {kArgCacheSize.data(), 10}, {kArgCacheTtl.data(), 5}});
  EXPECT_EQ(made.config.deduplication,
            (queue::DeduplicationConfig{.cache_size = 10, .ttl = 5 * kMillisecond}));
  EXPECT_EQ(Make(kClassic, {{kArgCacheSize.data(), 10}}).config.deduplication, std::nullopt);
}

// The result must be valid for any input, because an earlier version with other checks may have
// accepted it.
TEST(EffectiveConfigTest, IsAlwaysValid) {
  const char* const keys[] = {
      "max-length",        "max-length-bytes",  "message-ttl",
      "expires",           "overflow",          "max-priority",
      "delivery-limit",    "consumer-timeout",  "delayed-retry-type",
      "delayed-retry-min", "delayed-retry-max", "consumer-disconnected-timeout",
      "cache-size",        "cache-ttl",         "dead-letter-exchange"};
  const amqp::Value values[] = {INT64_MIN,    INT64_MAX, -1,    0,    1,
                                uint8_t{200}, 1.5,       "all", true, amqp::Value()};
  base::Rng rng(1);
  for (int i = 0; i < 20'000; ++i) {
    Table arguments = {{"x-message-deduplication", true}};
    Table policy;
    for (const std::string key : keys) {
      if (rng.Below(2) == 0) arguments.Set("x-" + key, values[rng.Below(std::size(values))]);
      if (rng.Below(2) == 0) policy.Set(key, values[rng.Below(std::size(values))]);
    }
    for (const QueueType type : {kClassic, kQuorum}) {
      const absl::Status status = Make(type, arguments, policy).config.Validate();
      ASSERT_TRUE(status.ok()) << status << " " << arguments.ToText() << policy.ToText();
    }
  }
}

TEST(EffectiveConfigTest, TheLargestGroupSizeApplies) {
  EXPECT_EQ(GroupSizeOf({}, {}), 3u);
  EXPECT_EQ(GroupSizeOf({{"x-quorum-initial-group-size", 1}}, {}), 1u);
  EXPECT_EQ(GroupSizeOf({{"x-quorum-initial-group-size", 1}, {"x-quorum-target-group-size", 2}},
                        {{"target-group-size", 5}}),
            5u);
  EXPECT_EQ(GroupSizeOf({{"x-quorum-target-group-size", "never looked at"}}, {}), 3u);
  EXPECT_EQ(GroupSizeOf({{"x-quorum-initial-group-size", 1000}}, {}), 7u);
}

}  // namespace
}  // namespace warren::cluster::effective_config_test
