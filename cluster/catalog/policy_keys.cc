#include "cluster/catalog/policy_keys.h"

#include <algorithm>
#include <bitset>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "cluster/catalog/pattern.h"
#include "formats/stream/filter.h"
#include "formats/stream/max_age.h"
#include "replication/protocol/versions.h"

namespace warren::cluster {
namespace {

using amqp::Value;

using IsValid = bool (*)(const Value& value);

constexpr int64_t kMillisecondsMax = int64_t{10} * 365 * 86'400 * 1000;  // 10 years.

// ---- Values -------------------------------------------------------------------------------------

bool Between(const Value& value, int64_t low, int64_t high) {
  const auto number = value.AsInteger();
  return number && *number >= low && *number <= high;
}
bool NotNegative(const Value& value) {
  return Between(value, 0, std::numeric_limits<int64_t>::max());
}
bool Positive(const Value& value) { return Between(value, 1, std::numeric_limits<int64_t>::max()); }
bool Integer(const Value& value) { return value.AsInteger().has_value(); }
bool Milliseconds(const Value& value) { return Between(value, 0, kMillisecondsMax); }
bool SomeMilliseconds(const Value& value) { return Between(value, 1, kMillisecondsMax); }
bool Text(const Value& value) { return value.AsString() != nullptr; }
bool NonEmptyText(const Value& value) { return Text(value) && !value.AsString()->empty(); }
bool Name(const Value& value) { return !NameFault(value); }
bool Anything(const Value& /*value*/) { return true; }
bool RegularExpression(const Value& value) {
  return NonEmptyText(value) && Pattern::Compile(*value.AsString()).ok();
}
bool Pcre2Expression(const Value& value) {
  return RegularExpression(value) && !(*Pattern::Compile(*value.AsString()))->has_old_syntax();
}

bool OneOf(const Value& value, std::initializer_list<std::string_view> known) {
  return Text(value) && std::find(known.begin(), known.end(), *value.AsString()) != known.end();
}
bool OverflowName(const Value& value) {
  return OneOf(value, {"drop-head", "reject-publish", "reject-publish-dlx"});
}
bool StrategyName(const Value& value) { return OneOf(value, {"at-most-once", "at-least-once"}); }
bool RetryName(const Value& value) {
  return OneOf(value, {"disabled", "all", "failed", "returned"});
}
bool LocatorName(const Value& value) {
  return OneOf(value, {"client-local", "balanced", "random", "least-leaders"});
}
bool ModeName(const Value& value) { return OneOf(value, {"default", "lazy"}); }
bool Flag(const Value& value) { return value.AsBool().has_value(); }
bool ConfirmMode(const Value& value) { return OneOf(value, {"local", "both"}); }
// An idle standby is up to half a second behind.
bool Lag(const Value& value) { return Between(value, 2000, kMillisecondsMax); }
bool VersionNumber(const Value& value) { return Between(value, 1, 2); }

bool Age(const Value& value) { return Text(value) && stream::ParseMaxAge(*value.AsString()); }
bool SegmentSize(const Value& value) { return Between(value, 1, 3'000'000'000); }
bool FilterSize(const Value& value) {
  return Between(value, stream::kFilterBytesMin, stream::kFilterBytesMax);
}

// ---- The keys ---------------------------------------------------------------------------------

enum Where : uint8_t {
  kClassic = 1,
  kQuorum = 2,
  kStream = 4,
  kExchange = 8,
  kOperator = 16,      // Allowed in operator policies.
  kClassicIn310 = 32,  // Only this version of RabbitMQ applies the policy to classic queues.
  kClassicIn4 = 64,
  kQueues = kClassic | kQuorum,
};

struct Key {
  std::string_view name;
  uint8_t where;
  IsValid is_valid;
  std::string_view noun;  // For the message "5 is not a valid NOUN".
};

// The rules before protocol version 9. kChangedKeys has the later ones.
constexpr Key kKeys[] = {
    {"max-length", kQueues | kOperator, NotNegative, "maximum length"},
    {"max-length-bytes", kQueues | kStream | kOperator, NotNegative, "maximum length in bytes"},
    {"message-ttl", kQueues | kOperator, Milliseconds, "message TTL"},
    {"expires", kQueues | kOperator, SomeMilliseconds, "queue expiry"},
    {"overflow", kQueues | kOperator, OverflowName, "overflow value"},
    {"dead-letter-exchange", kQueues, Name, "dead letter exchange name"},
    {"dead-letter-routing-key", kQueues, Name, "dead letter routing key"},
    {"dead-letter-strategy", kQuorum, StrategyName, "dead letter strategy"},
    {"delivery-limit", kQuorum | kOperator, Integer, "delivery limit"},
    {"target-group-size", kQuorum | kOperator, Positive, "target group size"},
    {"consumer-timeout", kQuorum, Milliseconds, "consumer timeout"},
    {"consumer-disconnected-timeout", kQuorum, Milliseconds, "consumer disconnected timeout"},
    {"delayed-retry-type", kQuorum, RetryName, "delayed retry type"},
    {"delayed-retry-min", kQuorum, Milliseconds, "delayed retry minimum"},
    {"delayed-retry-max", kQuorum, Milliseconds, "delayed retry maximum"},
    {"queue-leader-locator", kQueues | kStream, LocatorName, "queue leader locator value"},
    {"standby", kQueues | kStream | kOperator, Flag, "boolean"},
    {"standby-confirm", kQueues | kStream | kOperator, ConfirmMode, "mode (local or both)"},
    {"standby-max-lag", kQueues | kStream | kOperator, Lag, "lag (at least 2000 ms)"},
    {"max-age", kStream, Age, "max age"},
    {"stream-max-segment-size-bytes", kStream, SegmentSize, "segment size"},
    {"stream-filter-size-bytes", kStream, FilterSize, "filter size"},
    {"initial-cluster-size", kStream, Positive, "cluster size"},
    {"queue-version", kClassic | kOperator, VersionNumber, "queue-version value"},
    {"queue-mode", kClassic, ModeName, "queue-mode value"},
    {"max-in-memory-length", kQuorum | kOperator, NotNegative, "maximum memory in bytes"},
    {"max-in-memory-bytes", kQuorum | kOperator, NotNegative, "maximum memory in bytes"},
    {"alternate-exchange", kExchange, Name, "alternate exchange name"},
    {"federation-upstream", kQueues | kExchange, NonEmptyText, "federation upstream"},
    {"federation-upstream-set", kQueues | kExchange, NonEmptyText, "federation upstream set"},
    {"federation-upstream-pattern", kQueues | kExchange, Pcre2Expression,
     "federation upstream pattern"},
    {"queue-master-locator", kQueues, Anything, "queue master locator"},
    {"ha-mode", kQueues | kOperator, Anything, "mirroring mode"},
    {"ha-params", kQueues | kOperator, Anything, "mirroring parameter"},
    {"ha-sync-mode", kQueues | kOperator, Anything, "mirroring mode"},
    {"ha-sync-batch-size", kQueues | kOperator, Anything, "mirroring parameter"},
    {"ha-promote-on-shutdown", kQueues | kOperator, Anything, "mirroring mode"},
    {"ha-promote-on-failure", kQueues | kOperator, Anything, "mirroring mode"},
};

constexpr uint8_t kAnyQueue = kQueues | kStream;

// The keys for which RabbitMQ 3.10 to 4.3 accept more, or skip the policy for other types of
// queues. A type that has no use for a key may still accept it.
constexpr Key kChangedKeys[] = {
    {"message-ttl", kQueues | kOperator, NotNegative, "message TTL"},
    {"expires", kQueues | kOperator, Positive, "queue expiry"},
    {"consumer-timeout", kAnyQueue, NotNegative, "consumer timeout"},
    {"consumer-disconnected-timeout", kAnyQueue, NotNegative, "consumer disconnected timeout"},
    {"delayed-retry-type", kAnyQueue | kOperator, RetryName, "delayed retry type"},
    {"delayed-retry-min", kAnyQueue | kOperator, NotNegative, "delayed retry minimum"},
    {"delayed-retry-max", kAnyQueue | kOperator, NotNegative, "delayed retry maximum"},
    {"queue-leader-locator", kQuorum | kStream | kClassicIn4, LocatorName,
     "queue leader locator value"},
    {"stream-max-segment-size-bytes", kStream, NotNegative, "segment size"},
    {"stream-filter-size-bytes", kAnyQueue, FilterSize, "filter size"},
    {"initial-cluster-size", kStream, NotNegative, "cluster size"},
    {"queue-version", kAnyQueue | kOperator, VersionNumber, "queue-version value"},
    {"max-in-memory-length", kQuorum | kClassicIn310 | kOperator, NotNegative,
     "maximum memory in bytes"},
    {"max-in-memory-bytes", kQuorum | kClassicIn310 | kOperator, NotNegative,
     "maximum memory in bytes"},
    {"federation-upstream", kAnyQueue | kExchange, NonEmptyText, "federation upstream"},
    {"federation-upstream-set", kAnyQueue | kExchange, NonEmptyText, "federation upstream set"},
    {"federation-upstream-pattern", kAnyQueue | kExchange, RegularExpression,
     "federation upstream pattern"},
    {"queue-master-locator", kClassic | kOperator, Anything, "queue master locator"},
    {"ha-mode", kClassic | kOperator, Anything, "mirroring mode"},
    {"ha-params", kClassic | kOperator, Anything, "mirroring parameter"},
    {"ha-sync-mode", kClassic | kOperator, Anything, "mirroring mode"},
    {"ha-sync-batch-size", kAnyQueue | kOperator, Anything, "mirroring parameter"},
    {"ha-promote-on-shutdown", kClassic | kOperator, Anything, "mirroring mode"},
    {"ha-promote-on-failure", kClassic | kOperator, Anything, "mirroring mode"},
    // Of the sharding plugin; without effect.
    {"shards-per-node", kExchange, NotNegative, "number of shards"},
    {"routing-key", kExchange, Text, "routing key"},
};

enum class KeyRules : uint8_t { kOld, kNew };

const Key* FindKey(std::string_view name, KeyRules rules) {
  const auto* const changed = std::ranges::find(kChangedKeys, name, &Key::name);
  if (rules == KeyRules::kNew && changed != std::end(kChangedKeys)) return changed;
  const auto* const at = std::ranges::find(kKeys, name, &Key::name);
  return at == std::end(kKeys) ? nullptr : at;
}

// ---- The reach of a policy --------------------------------------------------------------------

PolicyReach ReachBy(KeyRules rules, QueueType type, const amqp::Table& definition) {
  const Where of_queue = type == QueueType::kQuorum ? kQuorum : kClassic;
  const Where of_type = type == QueueType::kStream ? kStream : of_queue;
  PolicyReach reach;
  reach.versions.set();
  for (const auto& [name, value] : definition) {
    const Key* const key = FindKey(name, rules);
    if (key == nullptr || (key->where & kAnyQueue) == 0) continue;  // Only for exchanges.
    if ((key->where & of_type) != 0) continue;
    std::bitset<kRabbitMqVersions> accepting;
    accepting[kRabbitMq310] = of_type == kClassic && (key->where & kClassicIn310) != 0;
    accepting[kRabbitMq4] = of_type == kClassic && (key->where & kClassicIn4) != 0;
    reach = {.versions = reach.versions & accepting, .key = key->name};
    if (reach.versions.none()) break;
  }
  return reach;
}

// ---- Validation -------------------------------------------------------------------------------

// Formats a value as the operator wrote it: 'a', 5.
std::string PlainText(const Value& value) {
  const std::string* const text = value.AsString();
  return text == nullptr ? value.ToText() : absl::StrCat("'", absl::CHexEscape(*text), "'");
}

amqp::ReplyError ValidationFailed(std::string_view text) {
  return PreconditionFailed(absl::StrCat("Validation failed: ", std::string(text)));
}

Refusal CheckDefinition(PolicyKind kind, const amqp::Table& definition, KeyRules rules) {
  std::vector<std::string> unknown;
  for (const auto& [name, value] : definition) {
    const Key* key = FindKey(name, rules);
    if (key == nullptr || (kind == PolicyKind::kOperator && (key->where & kOperator) == 0)) {
      unknown.push_back(PlainText(Value(name)));
    } else if (!key->is_valid(value)) {
      return ValidationFailed(
          absl::StrCat(PlainText(value), " is not a valid ", std::string(key->noun)));
    }
  }
  if (unknown.empty()) return std::nullopt;
  return ValidationFailed(absl::StrCat(
      absl::StrJoin(unknown, ", "), unknown.size() == 1 ? " is not a recognised policy setting"
                                                        : " are not recognised policy settings"));
}

Refusal CheckUpstreams(const amqp::Table& definition) {
  int upstreams = 0;
  for (const auto& [name, value] : definition) {
    if (name.starts_with("federation-upstream")) ++upstreams;
  }
  if (upstreams <= 1) return std::nullopt;
  return ValidationFailed(
      "cannot specify federation-upstream, federation-upstream-set or federation-upstream-pattern "
      "together");
}

}  // namespace

Refusal CheckPolicy(PolicyKind kind, const Policy& policy, uint32_t protocol) {
  if (Refusal refusal = CheckName("policy", policy.name)) return refusal;
  const auto pattern = Pattern::Compile(policy.pattern);
  if (!pattern.ok()) {
    return ValidationFailed(absl::StrCat("pattern should be regular expression but is invalid: ",
                                         std::string(pattern.status().message())));
  }
  if (ApplyToName(policy.apply_to).empty()) return ValidationFailed("apply-to unrecognised");
  if (policy.definition.empty()) return ValidationFailed("no policy provided");
  if (Refusal refusal = CheckTable("policy definition", policy.definition)) return refusal;
  if (Refusal refusal = CheckDefinition(kind, policy.definition, KeyRules::kNew)) return refusal;
  if (protocol < replication::kProtocolMirroredQueues &&
      ((*pattern)->has_old_syntax() || CheckDefinition(kind, policy.definition, KeyRules::kOld)))
    return NeedsUpgrade(absl::StrCat("policy '", policy.name, "'"));
  return CheckUpstreams(policy.definition);
}

PolicyReach ReachOf(QueueType type, const Policy& policy) {
  return ReachBy(policy.has_old_reach ? KeyRules::kOld : KeyRules::kNew, type, policy.definition);
}

bool HasTwoReaches(const amqp::Table& definition) {
  for (const QueueType type : {QueueType::kClassic, QueueType::kQuorum, QueueType::kStream}) {
    if (ReachBy(KeyRules::kOld, type, definition).versions !=
        ReachBy(KeyRules::kNew, type, definition).versions)
      return true;
  }
  return false;
}

}  // namespace warren::cluster
