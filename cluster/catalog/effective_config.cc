#include "cluster/catalog/effective_config.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "cluster/catalog/config_keys.h"
#include "cluster/catalog/queue_type_change.h"
#include "formats/stream/filter.h"
#include "formats/stream/max_age.h"
#include "replication/protocol/versions.h"

namespace warren::cluster {
namespace {

using amqp::Table;
using amqp::Value;
using queue::Span;

constexpr int64_t kDeliveryLimitByDefault = 20;
constexpr Span kExpiresMax = Span{10} * 365 * 86'400 * queue::kSecond;

// ---- Merging two values -----------------------------------------------------------------------

std::optional<int64_t> Smaller(std::optional<int64_t> a, std::optional<int64_t> b) {
  if (!a || !b) return a ? a : b;
  return std::min(*a, *b);
}

// A negative limit means unlimited, so the finite one wins.
std::optional<int64_t> SmallerDeliveryLimit(std::optional<int64_t> a, std::optional<int64_t> b) {
  if (a && b && (*a < 0 || *b < 0)) return std::max(*a, *b);
  return Smaller(a, b);
}

bool IsLimit(std::string_view key) {
  for (const std::string_view limit :
       {"max-length", "max-length-bytes", "message-ttl", "expires", "consumer-timeout",
        "consumer-disconnected-timeout", "delayed-retry-max", "max-in-memory-length",
        "max-in-memory-bytes", "standby-max-lag"}) {
    if (key == limit) return true;
  }
  return false;
}

// Orders the values of ha-mode, and those of ha-params, as RabbitMQ does: "all" is the strongest,
// and a number for "exactly" is stronger than any list for "nodes".
std::pair<int, int64_t> StrengthOfMirroring(const Value& value) {
  if (const std::string* const mode = value.AsString())
    return {*mode == "all" ? 2 : 0, *mode == "exactly" ? 1 : 0};
  if (const auto count = value.AsInteger()) return {1, *count};
  return {0, value.AsArray() == nullptr ? 0 : std::ssize(*value.AsArray())};
}

// ---- Reading settings -------------------------------------------------------------------------

// Reads a setting from the argument "x-KEY" or the policy key "KEY".
class Settings {
 public:
  Settings(const Table& arguments, const Table& policy) : arguments_(arguments), policy_(policy) {}

  std::optional<int64_t> Limit(const std::string& key) const {
    return Smaller(Integer(arguments_, "x-" + key), Integer(policy_, key));
  }
  std::optional<int64_t> DeliveryLimit() const {
    return SmallerDeliveryLimit(Integer(arguments_, "x-delivery-limit"),
                                Integer(policy_, "delivery-limit"));
  }
  std::optional<Span> Milliseconds(const std::string& key) const {
    const auto limit = Limit(key);
    return limit ? std::optional<Span>(ToSpan(*limit)) : std::nullopt;
  }
  // For arguments that are accepted with any value.
  std::optional<Span> Timeout(const std::string& key) const {
    std::optional<int64_t> argument = Integer(arguments_, "x-" + key);
    if (argument.value_or(0) < 0) argument.reset();
    const auto limit = Smaller(argument, Integer(policy_, key));
    return limit ? std::optional<Span>(ToSpan(*limit)) : std::nullopt;
  }
  const std::string* ArgumentElsePolicy(const std::string& key) const {
    const std::string* text = Text(arguments_, "x-" + key);
    return text != nullptr ? text : Text(policy_, key);
  }
  const std::string* PolicyElseArgument(const std::string& key) const {
    const std::string* text = Text(policy_, key);
    return text != nullptr ? text : Text(arguments_, "x-" + key);
  }
  std::optional<int64_t> PolicyElseArgumentNumber(const std::string& key) const {
    const std::optional<int64_t> number = Integer(policy_, key);
    return number ? number : Integer(arguments_, "x-" + key);
  }
  std::optional<int64_t> Argument(std::string_view name) const { return Integer(arguments_, name); }
  bool IsSet(std::string_view name) const {
    const Value* value = arguments_.Find(name);
    return value != nullptr && value->AsBool().value_or(false);
  }

  static Span ToSpan(int64_t milliseconds) {
    const auto most = static_cast<int64_t>(queue::kSpanMax / queue::kMillisecond);
    return static_cast<Span>(std::clamp<int64_t>(milliseconds, 0, most)) * queue::kMillisecond;
  }

 private:
  static std::optional<int64_t> Integer(const Table& table, std::string_view name) {
    const Value* value = table.Find(name);
    return value == nullptr ? std::nullopt : value->AsInteger();
  }
  static const std::string* Text(const Table& table, std::string_view name) {
    const Value* value = table.Find(name);
    return value == nullptr ? nullptr : value->AsString();
  }

  const Table& arguments_;
  const Table& policy_;
};

// Limits a timeout from the cluster's settings, because stored settings may have any value.
Span Bounded(Span timeout) { return std::min(timeout, queue::kSpanMax); }

std::optional<uint64_t> NotNegative(std::optional<int64_t> number) {
  if (!number) return std::nullopt;
  return static_cast<uint64_t>(std::max<int64_t>(*number, 0));
}

// ---- Groups of settings -----------------------------------------------------------------------

void SetLimits(const Settings& from, queue::QueueConfig* config) {
  config->max_length = NotNegative(from.Limit("max-length"));
  config->max_length_bytes = NotNegative(from.Limit("max-length-bytes"));
  config->message_ttl = from.Milliseconds("message-ttl");
  config->expires = from.Milliseconds("expires");
  if (config->expires) {
    config->expires = std::clamp<Span>(*config->expires, queue::kMillisecond, kExpiresMax);
  }
}

queue::Overflow OverflowOf(QueueType type, const Settings& from) {
  const bool quorum = type == QueueType::kQuorum;
  const std::string* name =
      quorum ? from.PolicyElseArgument("overflow") : from.ArgumentElsePolicy("overflow");
  if (name == nullptr) return queue::Overflow::kDropHead;
  if (*name == "reject-publish") return queue::Overflow::kRejectPublish;
  // Quorum queues accept this value in declarations but do not support it.
  if (*name == "reject-publish-dlx" && !quorum) return queue::Overflow::kRejectPublishDlx;
  return queue::Overflow::kDropHead;
}

void SetDeadLetters(QueueType type, const Settings& from, EffectiveConfig* effective) {
  const std::string* exchange = from.ArgumentElsePolicy("dead-letter-exchange");
  if (exchange == nullptr) return;
  effective->dead_letter = {.enabled = true, .exchange = *exchange, .routing_key = std::nullopt};
  if (const std::string* key = from.ArgumentElsePolicy("dead-letter-routing-key")) {
    effective->dead_letter.routing_key = *key;
  }
  // If messages may be dropped, they cannot be kept until they are dead-lettered.
  const std::string* strategy = from.ArgumentElsePolicy("dead-letter-strategy");
  const bool at_least_once = TraitsOf(type).is_always_replicated && strategy != nullptr &&
                             *strategy == "at-least-once" &&
                             effective->config.overflow == queue::Overflow::kRejectPublish;
  effective->config.dead_letter = at_least_once ? queue::DeadLetterStrategy::kAtLeastOnce
                                                : queue::DeadLetterStrategy::kAtMostOnce;
}

void SetDelayedRetry(const Settings& from, queue::QueueConfig* config) {
  const std::string* name = from.PolicyElseArgument("delayed-retry-type");
  if (name == nullptr) return;
  if (*name == "all") config->delayed_retry = queue::DelayedRetry::kAll;
  if (*name == "failed") config->delayed_retry = queue::DelayedRetry::kFailed;
  if (*name == "returned") config->delayed_retry = queue::DelayedRetry::kReturned;
  config->delayed_retry_min = from.Timeout("delayed-retry-min").value_or(0);
  config->delayed_retry_max = from.Timeout("delayed-retry-max");
  // The two values may come from different sources, an argument and a policy.
  if (config->delayed_retry_max) {
    config->delayed_retry_max = std::max(*config->delayed_retry_max, config->delayed_retry_min);
  }
}

void SetQuorumOnly(const Settings& from, const ClusterSettings& settings,
                   queue::QueueConfig* config) {
  // Declarations do not compare this argument, so a migration can keep the old broker's default.
  const std::optional<int64_t> own_default =
      settings.protocol >= replication::kProtocolMirroredQueues
          ? from.Argument("x-default-delivery-limit")
          : std::nullopt;
  const int64_t limit =
      from.DeliveryLimit().value_or(own_default.value_or(kDeliveryLimitByDefault));
  config->delivery_limit.reset();
  if (limit >= 0) {
    config->delivery_limit =
        static_cast<uint32_t>(std::min<int64_t>(limit, std::numeric_limits<uint32_t>::max()));
  }
  config->consumer_timeout = from.Timeout("consumer-timeout");
  if (!config->consumer_timeout && settings.consumer_timeout) {
    config->consumer_timeout = Bounded(*settings.consumer_timeout);
  }
  const auto disconnected = from.Timeout("consumer-disconnected-timeout");
  config->consumer_disconnected_timeout =
      disconnected.value_or(Bounded(settings.consumer_disconnected_timeout));
  SetDelayedRetry(from, config);
  // RabbitMQ 3.10 prefers the policy, later versions the shorter time.
  if (config->expires && settings.protocol >= replication::kProtocolMirroredQueues) {
    config->expires = std::clamp<Span>(Settings::ToSpan(*from.PolicyElseArgumentNumber("expires")),
                                       queue::kMillisecond, kExpiresMax);
  }
}

void SetClassicOnly(const Settings& from, const ClusterSettings& settings,
                    queue::QueueConfig* config) {
  config->max_priority = static_cast<queue::Priority>(
      std::clamp<int64_t>(from.Argument("x-max-priority").value_or(0), 0, 255));
  config->delivery_limit.reset();
  config->consumer_timeout.reset();
  config->consumer_disconnected_timeout = Bounded(settings.consumer_disconnected_timeout);
  if (settings.protocol < replication::kProtocolMirroredQueues) return;
  config->consumer_timeout = from.Timeout("consumer-timeout");
  // Only where they matter, so that other queues need no new configuration after an upgrade.
  config->keeps_active_consumer = config->single_active_consumer;
  config->expires_while_held = config->expires.has_value();
}

// Messages keep the level of priority that they got when they were published. Under the rules of
// the other type, new messages would overtake them.
void KeepRulesOfFirstType(const FirstDeclaration& first, const Settings& from,
                          const ClusterSettings& settings, queue::QueueConfig* config) {
  config->max_priority = MakeConfig(first.type, first.arguments, {}, settings).config.max_priority;
  if (!from.DeliveryLimit()) config->delivery_limit.reset();
}

queue::QueueConfig StreamConfigOf(const Settings& from) {
  queue::QueueConfig config;
  config.delivery_limit.reset();
  config.consumer_timeout.reset();
  config.max_length_bytes = NotNegative(from.PolicyElseArgumentNumber("max-length-bytes"));
  config.producers.expires = config.producers.forgotten;  // See MakeConfig().
  queue::StreamConfig& to = config.stream.emplace();
  if (const std::string* const text = from.PolicyElseArgument("max-age")) {
    if (const auto age = stream::ParseMaxAge(*text)) to.max_age = Settings::ToSpan(age->count());
  }
  to.segment_bytes = NotNegative(from.PolicyElseArgumentNumber("stream-max-segment-size-bytes"))
                         .value_or(to.segment_bytes);
  to.filter_bytes = static_cast<uint32_t>(
      std::clamp<int64_t>(from.PolicyElseArgumentNumber("stream-filter-size-bytes").value_or(0),
                          stream::kFilterBytesMin, stream::kFilterBytesMax));
  return config;
}

void SetDeduplication(const Settings& from, queue::QueueConfig* config) {
  if (!from.IsSet(kArgDeduplication)) return;
  queue::DeduplicationConfig deduplication;
  if (const auto size = from.Argument(kArgCacheSize)) {
    deduplication.cache_size = static_cast<uint32_t>(
        std::clamp<int64_t>(*size, 1, queue::DeduplicationConfig::kCacheSizeMax));
  }
  if (const auto ttl = from.Argument(kArgCacheTtl)) deduplication.ttl = Settings::ToSpan(*ttl);
  config->deduplication = deduplication;
}

}  // namespace

Value StricterSetting(std::string_view key, const Value& operators, const Value& users) {
  if (key == "ha-mode" || key == "ha-params")
    return StrengthOfMirroring(users) > StrengthOfMirroring(operators) ? users : operators;
  const auto a = operators.AsInteger();
  const auto b = users.AsInteger();
  if (!a || !b) return operators;
  if (IsLimit(key)) return *a <= *b ? operators : users;
  if (key == "delivery-limit") return *SmallerDeliveryLimit(a, b) == *a ? operators : users;
  if (key == "target-group-size" || key == "delayed-retry-min") return *a >= *b ? operators : users;
  return operators;
}

EffectiveConfig MakeConfig(QueueType type, const Table& arguments, const Table& policy,
                           const ClusterSettings& settings) {
  const Settings from(arguments, policy);
  EffectiveConfig effective;
  if (type == QueueType::kStream) {
    effective.config = StreamConfigOf(from);
    return effective;
  }
  queue::QueueConfig& config = effective.config;
  SetLimits(from, &config);
  config.overflow = OverflowOf(type, from);
  config.single_active_consumer = from.IsSet("x-single-active-consumer");
  if (type == QueueType::kQuorum) {
    SetQuorumOnly(from, settings, &config);
  } else {
    SetClassicOnly(from, settings, &config);
  }
  if (const std::optional<FirstDeclaration> first = FindFirstDeclaration(arguments))
    KeepRulesOfFirstType(*first, from, settings, &config);
  SetDeadLetters(type, from, &effective);
  SetDeduplication(from, &config);
  // As long as the sequences of a producer are known, it needs no new epoch. A link to another
  // cluster may have nothing to send for weeks, and cannot choose one: see
  // broker/messages/message_position.h.
  config.producers.expires = config.producers.forgotten;
  return effective;
}

uint32_t GroupSizeOf(const Table& arguments, const Table& policy) {
  int64_t size = 0;
  for (const Value* const wanted :
       {arguments.Find("x-quorum-initial-group-size"), arguments.Find("x-quorum-target-group-size"),
        arguments.Find("x-initial-cluster-size"), policy.Find("target-group-size")}) {
    if (wanted != nullptr) size = std::max(size, wanted->AsInteger().value_or(0));
  }
  if (size <= 0) return kGroupSizeByDefault;
  return static_cast<uint32_t>(std::min<int64_t>(size, kGroupSizeMax));
}

}  // namespace warren::cluster
