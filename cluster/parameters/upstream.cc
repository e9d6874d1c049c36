#include "cluster/parameters/upstream.h"

#include <boost/json/array.hpp>
#include <limits>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "cluster/parameters/json_text.h"

namespace warren::cluster {
namespace {

namespace json = boost::json;

constexpr int64_t kMillisecondsMax = int64_t{10} * 365 * 86'400 * 1000;  // 10 years.

template <typename Type>
std::optional<Type> Narrow(std::optional<int64_t> number) {
  if (!number) return std::nullopt;
  return static_cast<Type>(*number);
}

std::optional<LinkAckMode> ReadAckMode(ParameterReader* reader) {
  const auto name = reader->OneOf("ack-mode", {"no-ack", "on-publish", "on-confirm"});
  if (!name) return std::nullopt;
  if (*name == "no-ack") return LinkAckMode::kNoAck;
  return *name == "on-publish" ? LinkAckMode::kOnPublish : LinkAckMode::kOnConfirm;
}

std::optional<bool> ReadChoice(ParameterReader* reader, std::string_view key,
                               std::string_view otherwise, std::string_view chosen) {
  const auto name = reader->OneOf(key, {otherwise, chosen});
  if (!name) return std::nullopt;
  return *name == chosen;
}

// The keys that upstreams and elements of sets have in common.
UpstreamKeys ReadSharedKeys(ParameterReader* reader) {
  constexpr int64_t kShortMax = std::numeric_limits<int16_t>::max();
  UpstreamKeys keys;
  keys.exchange = reader->Name("exchange");
  keys.queue = reader->Name("queue");
  keys.consumer_tag = reader->Name("consumer-tag");
  keys.prefetch =
      Narrow<uint16_t>(reader->NumberUpTo("prefetch-count", std::numeric_limits<uint16_t>::max()));
  keys.reconnect_delay_seconds =
      Narrow<uint32_t>(reader->NumberUpTo("reconnect-delay", std::numeric_limits<int32_t>::max()));
  keys.max_hops = Narrow<uint16_t>(reader->Number("max-hops", 0, kShortMax));
  keys.expires_ms = reader->Number("expires", 1, kMillisecondsMax);
  keys.message_ttl_ms = reader->Number("message-ttl", 0, kMillisecondsMax);
  keys.trust_user_id = reader->Flag("trust-user-id");
  keys.ack_mode = ReadAckMode(reader);
  keys.keeps_resources = ReadChoice(reader, "resource-cleanup-mode", "default", "never");
  if (const auto type = reader->OneOf("queue-type", {"classic", "quorum"})) {
    keys.queue_type = FindQueueType(*type);
  }
  reader->Text("ha-policy");  // Has no effect in RabbitMQ 3 either.
  keys.bind_nowait = reader->Flag("bind-nowait");
  keys.uses_one_channel = ReadChoice(reader, "channel-use-mode", "multiple", "single");
  return keys;
}

absl::StatusOr<json::value> ParseValue(const Parameter& parameter) {
  absl::StatusOr<json::value> value = ParseJson(parameter.value_json);
  if (!value.ok()) return absl::InvalidArgumentError("the value is not JSON");
  return value;
}

absl::Status ToStatus(const std::vector<std::string>& errors) {
  return errors.empty() ? absl::OkStatus()
                        : absl::InvalidArgumentError(absl::StrJoin(errors, "; "));
}

}  // namespace

UpstreamKeys ReadUpstream(ParameterReader* reader) {
  std::vector<base::Secret> uris = reader->Uris("uri");
  UpstreamKeys keys = ReadSharedKeys(reader);
  keys.uris = base::SecretList(std::move(uris));
  keys.is_paused = reader->Flag(kPausedKey).value_or(false);
  // Moves are values of this key, so that older versions refuse them instead of ignoring them.
  if (const auto mode = reader->OneOf(
          "all-queues",
          {"on-demand", "drain", "move-in", "move-in-drain", "move-out", "move-out-drain"})) {
    keys.all_queues = mode->ends_with("drain") ? AllQueues::kDrain : AllQueues::kOnDemand;
    if (mode->starts_with("move-in")) keys.move = Move::kIn;
    if (mode->starts_with("move-out")) keys.move = Move::kOut;
  }
  const LinkAckMode ack_mode = keys.ack_mode.value_or(LinkAckMode::kOnConfirm);
  keys.rate_limit = ReadRateLimit(ack_mode, reader);
  keys.delivery_limit = ReadDeliveryLimit("delivery-limit", reader);
  keys.refused_queue = ReadRefusedQueue(ack_mode, reader);
  return keys;
}

std::vector<UpstreamSetElement> ReadUpstreamSet(std::string_view name, const json::value& value,
                                                UnknownKeys unknown,
                                                std::vector<std::string>* errors) {
  std::vector<UpstreamSetElement> elements;
  if (!value.is_array()) {
    errors->push_back(absl::StrCat(std::string(name), " not a list ", ErlangText(value)));
    return elements;
  }
  for (const json::value& each : value.get_array()) {
    ParameterReader reader(name, each, unknown);
    std::optional<std::string> upstream = reader.Text("upstream");
    if (!upstream) {
      reader.Fail(absl::StrCat("Key \"upstream\" not found in ", std::string(name)));
      upstream.emplace();
    }
    elements.push_back({.upstream = *std::move(upstream), .overrides = ReadSharedKeys(&reader)});
    const std::vector<std::string> found = reader.Errors();
    errors->insert(errors->end(), found.begin(), found.end());
  }
  return elements;
}

absl::StatusOr<UpstreamKeys> ParseUpstream(const Parameter& parameter) {
  const absl::StatusOr<json::value> value = ParseValue(parameter);
  if (!value.ok()) return value.status();
  ParameterReader reader(parameter.name, *value, UnknownKeys::kIgnored);
  UpstreamKeys keys = ReadUpstream(&reader);
  if (absl::Status status = ToStatus(reader.Errors()); !status.ok()) return status;
  return keys;
}

absl::StatusOr<std::vector<UpstreamSetElement>> ParseUpstreamSet(const Parameter& parameter) {
  const absl::StatusOr<json::value> value = ParseValue(parameter);
  if (!value.ok()) return value.status();
  std::vector<std::string> errors;
  std::vector<UpstreamSetElement> elements =
      ReadUpstreamSet(parameter.name, *value, UnknownKeys::kIgnored, &errors);
  if (absl::Status status = ToStatus(errors); !status.ok()) return status;
  return elements;
}

}  // namespace warren::cluster
