#include "cluster/catalog/policy_keys.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "cluster/catalog/pattern.h"
#include "stream/filter.h"
#include "stream/max_age.h"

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
  kOperator = 16,  // Allowed in operator policies.
  kQueues = kClassic | kQuorum,
};

struct Key {
  std::string_view name;
  uint8_t where;
  IsValid is_valid;
  std::string_view noun;  // For the message "5 is not a valid NOUN".
};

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
    {"federation-upstream-pattern", kQueues | kExchange, RegularExpression,
     "federation upstream pattern"},
    // Without effect, like the following ones.
    {"queue-master-locator", kQueues, Anything, "queue master locator"},
    {"ha-mode", kQueues | kOperator, Anything, "mirroring mode"},
    {"ha-params", kQueues | kOperator, Anything, "mirroring parameter"},
    {"ha-sync-mode", kQueues | kOperator, Anything, "mirroring mode"},
    {"ha-sync-batch-size", kQueues | kOperator, Anything, "mirroring parameter"},
    {"ha-promote-on-shutdown", kQueues | kOperator, Anything, "mirroring mode"},
    {"ha-promote-on-failure", kQueues | kOperator, Anything, "mirroring mode"},
};

const Key* FindKey(std::string_view name) {
  const auto at = std::find_if(std::begin(kKeys), std::end(kKeys),
                               [name](const Key& key) { return key.name == name; });
  return at == std::end(kKeys) ? nullptr : at;
}

// Formats a value as the operator wrote it: 'a', 5.
std::string PlainText(const Value& value) {
  const std::string* const text = value.AsString();
  return text == nullptr ? value.ToText() : absl::StrCat("'", absl::CHexEscape(*text), "'");
}

amqp::ReplyError ValidationFailed(std::string_view text) {
  return PreconditionFailed(absl::StrCat("Validation failed: ", std::string(text)));
}

Refusal CheckDefinition(PolicyKind kind, const amqp::Table& definition) {
  std::vector<std::string> unknown;
  for (const auto& [name, value] : definition) {
    const Key* key = FindKey(name);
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

Refusal CheckPolicy(PolicyKind kind, const Policy& policy) {
  if (Refusal refusal = CheckName("policy", policy.name)) return refusal;
  const auto pattern = Pattern::Compile(policy.pattern);
  if (!pattern.ok()) {
    return ValidationFailed(absl::StrCat("pattern should be regular expression but is invalid: ",
                                         std::string(pattern.status().message())));
  }
  if (ApplyToName(policy.apply_to).empty()) return ValidationFailed("apply-to unrecognised");
  if (policy.definition.empty()) return ValidationFailed("no policy provided");
  if (Refusal refusal = CheckTable("policy definition", policy.definition)) return refusal;
  if (Refusal refusal = CheckDefinition(kind, policy.definition)) return refusal;
  return CheckUpstreams(policy.definition);
}

bool SupportsPolicyKey(QueueType type, std::string_view name) {
  const Key* key = FindKey(name);
  const Where of_queue = type == QueueType::kQuorum ? kQuorum : kClassic;
  return key == nullptr || (key->where & (kQueues | kStream)) == 0 ||  // Only for exchanges.
         (key->where & (type == QueueType::kStream ? kStream : of_queue)) != 0;
}

}  // namespace warren::cluster
