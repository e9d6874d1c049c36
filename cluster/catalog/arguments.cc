#include "cluster/catalog/arguments.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/config_keys.h"
#include "formats/stream/filter.h"
#include "formats/stream/max_age.h"
#include "queue/config.h"

namespace warren::cluster {
namespace {

using amqp::Table;
using amqp::Value;

// Describes an invalid value in RabbitMQ's notation; nullopt if the value is valid.
using Fault = std::optional<std::string>;
using Check = Fault (*)(const Value& value, const Table& arguments);

// The queue types that support an argument.
enum Types : uint8_t {
  kClassic = 1,
  kQuorum = 2,
  kStream = 4,
  kClassicFromVersion9 = 8,  // Of the protocol.
  kBoth = kClassic | kQuorum,
  kAllTypes = kBoth | kStream
};

constexpr int64_t kMillisecondsMax = int64_t{10} * 365 * 86'400 * 1000;  // 10 years.
constexpr int64_t kSegmentBytesMax = 3'000'000'000;

// ---- Checks -------------------------------------------------------------------------------------

Fault WrongType(const Value& value) {
  return absl::StrCat("{unacceptable_type,", std::string(TypeText(value)), "}");
}

Fault Integer(const Value& value, const Table& /*arguments*/) {
  if (value.AsInteger()) return std::nullopt;
  return absl::StrCat("\"expected integer, got ", std::string(TypeText(value)), "\"");
}

Fault Within(const Value& value, int64_t low, int64_t high, const char* too_large) {
  if (Fault fault = Integer(value, {})) return fault;
  const int64_t number = *value.AsInteger();
  if (number < 0) return absl::StrCat("{value_negative,", number, "}");
  if (number < low) return absl::StrCat("{value_zero,", number, "}");
  if (number > high) return absl::StrCat("{", too_large, ",", number, "}");
  return std::nullopt;
}

Fault NotNegative(const Value& value, const Table& /*arguments*/) {
  return Within(value, 0, std::numeric_limits<int64_t>::max(), "value_too_large");
}
Fault Positive(const Value& value, const Table& /*arguments*/) {
  return Within(value, 1, std::numeric_limits<int64_t>::max(), "value_too_large");
}
Fault Milliseconds(const Value& value, const Table& /*arguments*/) {
  return Within(value, 0, kMillisecondsMax, "value_too_large");
}
Fault SomeMilliseconds(const Value& value, const Table& /*arguments*/) {
  return Within(value, 1, kMillisecondsMax, "value_too_large");
}
Fault Priority(const Value& value, const Table& /*arguments*/) {
  return Within(value, 0, 255, "max_value_exceeded");
}
Fault CacheSize(const Value& value, const Table& arguments) {
  // Without the deduplication argument, this is an unknown argument of the client.
  if (!arguments.Find(kArgDeduplication)) return std::nullopt;
  return Within(value, 1, queue::DeduplicationConfig::kCacheSizeMax, "value_too_large");
}
Fault CacheTtl(const Value& value, const Table& arguments) {
  if (!arguments.Find(kArgDeduplication)) return std::nullopt;
  return Within(value, 0, kMillisecondsMax, "value_too_large");
}

Fault Flag(const Value& value, const Table& /*arguments*/) {
  return value.AsBool() ? std::nullopt : WrongType(value);
}

Fault Text(const Value& value, const Table& /*arguments*/) {
  return value.AsString() ? std::nullopt : WrongType(value);
}

// Dead letters contain both names in fields with a maximum length of 255 bytes.
Fault DeadLetterExchange(const Value& value, const Table& /*arguments*/) {
  return NameFault(value);
}

Fault DeadLetterKey(const Value& value, const Table& arguments) {
  if (Fault fault = NameFault(value)) return fault;
  if (arguments.Find("x-dead-letter-exchange")) return std::nullopt;
  return "routing_key_but_no_dlx_defined";
}

Fault OneOf(const Value& value, std::initializer_list<std::string_view> known,
            const std::string& otherwise) {
  if (Fault fault = Text(value, {})) return fault;
  if (std::find(known.begin(), known.end(), *value.AsString()) != known.end()) return std::nullopt;
  return otherwise;
}

Fault OverflowName(const Value& value, const Table& /*arguments*/) {
  return OneOf(value, {"drop-head", "reject-publish", "reject-publish-dlx"}, "invalid_overflow");
}
Fault StrategyName(const Value& value, const Table& /*arguments*/) {
  return OneOf(value, {"at-most-once", "at-least-once"}, "invalid_dlx_strategy");
}
Fault RetryName(const Value& value, const Table& /*arguments*/) {
  return OneOf(value, {"disabled", "all", "failed", "returned"}, "invalid_delayed_retry_type");
}
Fault LocatorName(const Value& value, const Table& /*arguments*/) {
  return OneOf(value, {"client-local", "balanced", "random", "least-leaders"},
               "invalid_queue_locator_arg");
}

Fault QueueVersion(const Value& value, const Table& arguments) {
  if (Fault fault = Integer(value, arguments)) return fault;
  if (*value.AsInteger() == 2) return std::nullopt;
  return absl::StrCat("\"unsupported queue version '", *value.AsInteger(), "'\"");
}

Fault AnyQueueVersion(const Value& value, const Table& arguments) {
  return value.AsInteger() == 1 ? Fault() : QueueVersion(value, arguments);
}
Fault AnyLocatorName(const Value& value, const Table& arguments) {
  return OneOf(value, {"min-masters"}, "") ? LocatorName(value, arguments) : Fault();
}

Fault MaxAge(const Value& value, const Table& arguments) {
  if (Fault fault = Text(value, arguments)) return fault;
  return stream::ParseMaxAge(*value.AsString()) ? Fault() : "invalid_max_age";
}

Fault SegmentSize(const Value& value, const Table& arguments) {
  if (Fault fault = NotNegative(value, arguments)) return fault;
  if (*value.AsInteger() <= kSegmentBytesMax) return std::nullopt;
  return "Exceeded max value for x-stream-max-segment-size-bytes";
}

Fault FilterSize(const Value& value, const Table& arguments) {
  if (Fault fault = Integer(value, arguments)) return fault;
  const auto size = static_cast<uint64_t>(*value.AsInteger());
  if (size >= stream::kFilterBytesMin && size <= stream::kFilterBytesMax) return std::nullopt;
  return "Invalid value for x-stream-filter-size-bytes";
}

Fault FilterValues(const Value& value, const Table& arguments) {
  if (value.AsArray() == nullptr) return Text(value, arguments);
  for (const Value& each : *value.AsArray()) {
    if (Fault fault = Text(each, arguments)) return fault;
  }
  return std::nullopt;
}

Fault Anything(const Value& /*value*/, const Table& /*arguments*/) { return std::nullopt; }

// ---- The arguments ----------------------------------------------------------------------------

struct Argument {
  std::string_view name;
  uint8_t types;
  Check check;
};

// In the order in which they are checked and compared.
constexpr Argument kArguments[] = {
    {"x-expires", kBoth, SomeMilliseconds},
    {"x-message-ttl", kBoth, Milliseconds},
    {"x-dead-letter-exchange", kBoth, DeadLetterExchange},
    {"x-dead-letter-routing-key", kBoth, DeadLetterKey},
    {"x-dead-letter-strategy", kQuorum, StrategyName},
    {"x-max-length", kBoth, NotNegative},
    {"x-max-length-bytes", kBoth | kStream, NotNegative},
    {"x-overflow", kBoth, OverflowName},
    {"x-max-priority", kClassic, Priority},
    {"x-single-active-consumer", kBoth, Flag},
    {"x-queue-type", kBoth | kStream, Text},
    {"x-delivery-limit", kQuorum, Integer},
    {"x-quorum-initial-group-size", kQuorum, Positive},
    {"x-queue-leader-locator", kBoth | kStream, LocatorName},
    {"x-consumer-timeout", kQuorum | kClassicFromVersion9, Milliseconds},
    {"x-consumer-disconnected-timeout", kQuorum, Milliseconds},
    {"x-delayed-retry-type", kQuorum, RetryName},
    {"x-delayed-retry-min", kQuorum, Milliseconds},
    {"x-delayed-retry-max", kQuorum, Milliseconds},
    {"x-max-in-memory-length", kQuorum, NotNegative},  // Accepted without effect.
    {"x-max-in-memory-bytes", kQuorum, NotNegative},
    {"x-queue-mode", kClassic, Anything},
    {"x-queue-version", kClassic, QueueVersion},
    {"x-max-age", kStream, MaxAge},
    {"x-stream-max-segment-size-bytes", kStream, SegmentSize},
    {"x-stream-filter-size-bytes", kStream, FilterSize},
    {"x-initial-cluster-size", kStream, Positive},
    // Specific to Warren; RabbitMQ has them in a plugin.
    {kArgDeduplication, kBoth, Flag},
    {kArgCacheSize, kBoth, CacheSize},
    {kArgCacheTtl, kBoth, CacheTtl},
};

// Arguments that some versions of RabbitMQ accept beyond kArguments. Versions before 4.3 do not
// know those that accept anything for all types, so they do not compare them either.
constexpr Argument kLenientArguments[] = {
    {"x-delivery-limit", kQuorum, Anything},
    {"x-queue-leader-locator", kAllTypes, AnyLocatorName},
    {"x-queue-version", kClassic, AnyQueueVersion},
    {"x-stream-max-segment-size-bytes", kStream, NotNegative},
    {"x-consumer-timeout", kAllTypes, Anything},
    {"x-consumer-disconnected-timeout", kAllTypes, Anything},
    {"x-delayed-retry-type", kAllTypes, Anything},
    {"x-delayed-retry-min", kAllTypes, Anything},
    {"x-delayed-retry-max", kAllTypes, Anything},
    {"x-stream-filter-size-bytes", kAllTypes, Anything},
};

constexpr Argument kConsumerArguments[] = {{"x-priority", kBoth, Integer},
                                           {"x-stream-offset", kStream, Anything}};
// For other queues, these are unknown arguments, as in RabbitMQ 3.
constexpr Argument kStreamConsumerArguments[] = {{"x-stream-filter", kStream, FilterValues},
                                                 {"x-stream-match-unfiltered", kStream, Flag}};

constexpr bool IsLenient(uint32_t protocol) {
  return protocol >= replication::kProtocolMirroredQueues;
}

constexpr uint8_t Bit(QueueType type, uint32_t protocol = replication::kProtocolMax) {
  if (type == QueueType::kStream) return kStream;
  if (type == QueueType::kQuorum) return kQuorum;
  return IsLenient(protocol) ? uint8_t{kClassic | kClassicFromVersion9} : uint8_t{kClassic};
}

const Argument* FindLenient(std::string_view name) {
  const auto* const found = std::ranges::find(kLenientArguments, name, &Argument::name);
  return found == std::end(kLenientArguments) ? nullptr : found;
}

Refusal Invalid(const Argument& argument, const Value& value, const std::string& fault,
                const Subject& subject) {
  const std::string name(argument.name);
  // RabbitMQ checks the type of this argument earlier, together with the permission, and uses a
  // different text.
  if (name == "x-dead-letter-exchange" && value.AsString() == nullptr) {
    return PreconditionFailed(absl::StrCat("invalid type '", std::string(TypeText(value)),
                                           "' for arg '", name, "' in ", ToText(subject)));
  }
  return PreconditionFailed(
      absl::StrCat("invalid arg '", name, "' for ", ToText(subject), ": ", fault));
}

Refusal CheckArgument(const Argument& argument, QueueType type, const Table& arguments,
                      const Subject& subject, uint32_t protocol = replication::kProtocolMax) {
  const Value* value = arguments.Find(argument.name);
  if (value == nullptr) return std::nullopt;
  if ((argument.types & Bit(type, protocol)) == 0) {
    return PreconditionFailed(absl::StrCat("invalid arg '", std::string(argument.name), "' for ",
                                           ToText(subject), " of queue type rabbit_",
                                           std::string(QueueTypeName(type)), "_queue"));
  }
  const Fault fault = argument.check(*value, arguments);
  return fault ? Invalid(argument, *value, *fault, subject) : Refusal();
}

Refusal CheckArguments(std::span<const Argument> known, QueueType type, const Table& arguments,
                       const Subject& subject) {
  for (const Argument& argument : known) {
    if (Refusal refusal = CheckArgument(argument, type, arguments, subject)) return refusal;
  }
  return std::nullopt;
}

}  // namespace

Refusal CheckQueueArguments(QueueType type, const Table& arguments, const Subject& subject,
                            uint32_t protocol) {
  for (const Argument& argument : kArguments) {
    Refusal refusal = CheckArgument(argument, type, arguments, subject, protocol);
    if (!refusal) continue;
    const Argument* const lenient = FindLenient(argument.name);
    if (lenient == nullptr || CheckArgument(*lenient, type, arguments, subject)) return refusal;
    if (!IsLenient(protocol))
      return NeedsUpgrade(
          absl::StrCat("arg '", std::string(argument.name), "' of ", ToText(subject)));
  }
  return std::nullopt;
}

std::string IgnoredQueueArguments(QueueType type, const Table& arguments) {
  std::string names;
  for (const Argument& argument : kArguments) {
    if (!CheckArgument(argument, type, arguments, Subject{})) continue;
    const Argument* const lenient = FindLenient(argument.name);
    if (lenient != nullptr && lenient->check == Anything)
      absl::StrAppend(&names, names.empty() ? "" : ", ", std::string(argument.name));
  }
  return names;
}

Refusal CheckConsumerArguments(QueueType type, const Table& arguments, const Subject& subject) {
  Refusal refusal = CheckArguments(kConsumerArguments, type, arguments, subject);
  if (refusal || type != QueueType::kStream) return refusal;
  return CheckArguments(kStreamConsumerArguments, type, arguments, subject);
}

int32_t ConsumerPriorityOf(const Table& arguments) {
  const Value* const value = arguments.Find("x-priority");
  const int64_t priority = value == nullptr ? 0 : value->AsInteger().value_or(0);
  return static_cast<int32_t>(std::clamp<int64_t>(priority, INT32_MIN, INT32_MAX));
}

std::optional<queue::Span> ConsumerTimeoutOf(const Table& arguments) {
  const Value* const value = arguments.Find("x-consumer-timeout");
  const int64_t timeout = value == nullptr ? -1 : value->AsInteger().value_or(-1);
  if (timeout < 0) return std::nullopt;
  return static_cast<queue::Span>(std::min(timeout, kMillisecondsMax)) * queue::kMillisecond;
}

bool SupportsArgument(QueueType type, std::string_view name) {
  const auto* const known = std::ranges::find(kArguments, name, &Argument::name);
  return known == std::end(kArguments) || (known->types & Bit(type)) != 0;
}

Refusal CompareQueueArguments(QueueType type, const Table& received, const Table& current,
                              const Subject& subject, uint32_t protocol) {
  for (const Argument& argument : kArguments) {
    if ((argument.types & Bit(type, protocol)) == 0) continue;
    Refusal refusal = CompareArgument(subject, argument.name, received, current);
    if (!refusal) continue;
    const Argument* const lenient = IsLenient(protocol) ? FindLenient(argument.name) : nullptr;
    if (lenient == nullptr || lenient->types != kAllTypes) return refusal;
    // The classic queues of RabbitMQ 3.10 do not know the locator.
    const bool is_locator = type == QueueType::kClassic && lenient->check == AnyLocatorName;
    if (lenient->check != Anything && !is_locator) return refusal;
  }
  return std::nullopt;
}

std::string DefaultQueueType(const DeclareQueue& command, const Vhost& vhost) {
  const bool can_be_any = command.durable && !command.exclusive && !command.auto_delete;
  if (!can_be_any) return std::string(QueueTypeName(QueueType::kClassic));
  if (!vhost.default_queue_type.empty()) return vhost.default_queue_type;
  return std::string(QueueTypeName(command.default_type));
}

Refusal ResolveQueueType(const DeclareQueue& command, const Vhost& vhost, const Subject& subject,
                         QueueType* type) {
  const Value* value = command.arguments.Find("x-queue-type");
  if (value != nullptr && value->AsString() == nullptr) {
    return PreconditionFailed(
        absl::StrCat("invalid arg 'x-queue-type' for ", ToText(subject), ": ", *WrongType(*value)));
  }
  const std::string name = value != nullptr ? *value->AsString() : DefaultQueueType(command, vhost);
  const std::optional<QueueType> found = FindQueueType(name);
  if (!found) {
    return PreconditionFailed(absl::StrCat("invalid arg 'x-queue-type' for ", ToText(subject),
                                           ": \"unsupported queue type '", name, "'\""));
  }
  *type = *found;
  return std::nullopt;
}

}  // namespace warren::cluster
