#include "cluster/parameters/shovel.h"

#include <algorithm>
#include <limits>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/text/text.h"
#include "cluster/parameters/json_text.h"

namespace warren::cluster {
namespace {

namespace json = boost::json;

constexpr int64_t kShovelSecondsMax = std::numeric_limits<int32_t>::max();
constexpr int64_t kWorkersMax = 64;
constexpr uint32_t kDurationFloorSeconds = 60;  // Shorter durations count as this one.

// An old key has the same effect if the new one is not set.
template <typename T>
std::optional<T> Either(std::optional<T> now, std::optional<T> old) {
  return now ? std::move(now) : std::move(old);
}

void ReadProtocol(ParameterReader* reader, std::string_view key, ShovelEnd* end) {
  const bool is_source = key == "src-protocol";
  end->protocol =
      (is_source ? reader->OneOf(key, {"amqp091", "local", kAmqp10Protocol})
                 : reader->OneOf(key, {"amqp091", "local", kAmqp10Protocol, kHttpProtocol}))
          .value_or("amqp091");
}

// `side` is "src" or "dest".
void ReadAmqp10End(ParameterReader* reader, const std::string& side, ShovelEnd* end) {
  const size_t own_vhosts = reader->own_vhosts().size();
  end->uris = base::SecretList(reader->Uris(side + "-uri"));
  if (reader->own_vhosts().size() > own_vhosts) {
    reader->Fail(absl::StrCat("'", side,
                              "-uri' needs a host with amqp10. For this cluster, use the protocol "
                              "local, which keeps all sections"));
  }
  end->queue = reader->Name(side + "-address");
  if (end->queue.value_or("").empty())
    reader->Fail(absl::StrCat("Must specify '", side, "-address'"));
  end->queue_arguments = reader->Table(side + "-queue-args");
  end->is_predeclared = reader->Flag(side + "-predeclared").value_or(false);
}

amqp10::Edits::Texts ReadTexts(ParameterReader* reader, std::string_view key) {
  const json::object table = reader->Table(key);
  ParameterReader fields(key, table);
  amqp10::Edits::Texts texts;
  for (const auto& field : table) {
    const std::string name(field.key());
    const bool is_valid = key == "dest-properties"
                              ? amqp10::Edits::IsTextProperty(name)
                              : key != "dest-message-annotations" || name.starts_with("x-");
    if (is_valid) texts[name] = fields.Text(name).value_or("");
  }
  for (const std::string& error : fields.Errors())
    reader->Fail(absl::StrCat(base::Text(key), ": ", error));
  return texts;
}

ShovelEnd ReadSource(ParameterReader* reader) {
  ShovelEnd source;
  ReadProtocol(reader, "src-protocol", &source);
  if (source.is_amqp10()) {
    ReadAmqp10End(reader, "src", &source);
    return source;
  }
  source.uris = base::SecretList(reader->Uris("src-uri"));
  source.exchange = reader->Name("src-exchange");
  source.exchange_key = reader->Name("src-exchange-key");
  source.queue = reader->Name("src-queue");
  source.queue_arguments = reader->Table("src-queue-args");
  source.is_predeclared = reader->Flag("src-predeclared").value_or(false);
  if (!source.exchange && !source.queue) {
    reader->Fail("Must specify 'src-exchange' or 'src-queue'");
  } else if (source.exchange && source.queue) {
    reader->Fail("Cannot specify 'src-exchange' and 'src-queue'");
  }
  return source;
}

ShovelEnd ReadDestination(ParameterReader* reader) {
  ShovelEnd destination;
  ReadProtocol(reader, "dest-protocol", &destination);
  if (destination.is_amqp10()) {
    ReadAmqp10End(reader, "dest", &destination);
    return destination;
  }
  const bool is_http = destination.protocol == kHttpProtocol;
  destination.uris =
      base::SecretList(reader->Uris("dest-uri", is_http ? UriKind::kHttp : UriKind::kAmqp));
  destination.exchange = reader->Name("dest-exchange");
  destination.exchange_key = reader->Name("dest-exchange-key");
  destination.queue = reader->Name("dest-queue");
  destination.queue_arguments = reader->Table("dest-queue-args");
  destination.is_predeclared = reader->Flag("dest-predeclared").value_or(false);
  if (destination.exchange && destination.queue) {
    reader->Fail("Cannot specify 'dest-exchange' and 'dest-queue'");
  } else if (is_http && (destination.exchange || destination.queue)) {
    reader->Fail("Cannot specify 'dest-exchange' or 'dest-queue' with 'dest-protocol' http");
  }
  return destination;
}

std::optional<DeleteAfter> ReadDeleteAfter(ParameterReader* reader, std::string_view key) {
  const std::optional<json::value> value = reader->Any(key);
  if (!value) return std::nullopt;
  if (*value == json::value("never")) return DeleteAfter();
  if (*value == json::value("queue-length"))
    return DeleteAfter{.kind = DeleteAfter::Kind::kQueueLength};
  if (value->is_int64() && value->get_int64() >= 0) {
    return DeleteAfter{.kind = DeleteAfter::Kind::kMessages,
                       .messages = static_cast<uint64_t>(value->get_int64())};
  }
  reader->Fail(absl::StrCat(base::Text(key),
                            " should be a number greater than or equal to 0, \"never\" or "
                            "\"queue-length\", actually was ",
                            ErlangText(*value)));
  return std::nullopt;
}

// Warren names the same properties as RabbitMQ, which takes all but the headers.
json::object ReadProperties(ParameterReader* reader, std::string_view key) {
  constexpr std::string_view kTexts[] = {
      "content_type", "content_encoding", "correlation_id", "reply_to",  "expiration", "message_id",
      "type",         "user_id",          "app_id",         "cluster_id"};
  constexpr std::string_view kNumbers[] = {"delivery_mode", "priority", "timestamp"};
  const json::object properties = reader->Table(key);
  ParameterReader fields(key, properties);
  for (const std::string_view name : kTexts) fields.Text(name);
  for (const std::string_view name : kNumbers) {
    fields.Number(name, 0, name == "timestamp" ? std::numeric_limits<int64_t>::max() : 255);
  }
  for (std::string& error : fields.Errors()) reader->Fail(std::move(error));
  return properties;
}

LinkAckMode ReadShovelAckMode(ParameterReader* reader) {
  const std::optional<std::string> mode =
      reader->OneOf("ack-mode", {"no-ack", "on-publish", "on-confirm"});
  if (mode == "no-ack") return LinkAckMode::kNoAck;
  return mode == "on-publish" ? LinkAckMode::kOnPublish : LinkAckMode::kOnConfirm;
}

// Returns for example "queue 'orders' in vhost '/'".
std::string ReadOwner(ParameterReader* reader) {
  const json::object owner = reader->Table("internal_owner");
  if (owner.empty()) return "";
  ParameterReader fields("internal_owner", owner);
  const std::string kind = fields.OneOf("kind", {"exchange", "queue"}).value_or("");
  const std::string name = fields.Name("name").value_or("");
  const std::string vhost = fields.Name("virtual_host").value_or("");
  for (std::string& error : fields.Errors()) reader->Fail(std::move(error));
  return absl::StrCat(kind, " '", name, "' in vhost '", vhost, "'");
}

void ReadChanges(ParameterReader* reader, ShovelKeys* keys) {
  if (keys->destination.is_amqp10()) {
    keys->edits = {.properties = ReadTexts(reader, "dest-properties"),
                   .application_properties = ReadTexts(reader, "dest-application-properties"),
                   .annotations = ReadTexts(reader, "dest-message-annotations")};
  } else {
    json::object old_properties = ReadProperties(reader, "publish-properties");
    keys->publish_properties = ReadProperties(reader, "dest-publish-properties");
    if (keys->publish_properties.empty()) keys->publish_properties = std::move(old_properties);
  }
  const auto old_headers = reader->Flag("add-forward-headers");
  keys->adds_forward_headers =
      Either(reader->Flag("dest-add-forward-headers"), old_headers).value_or(false);
  const auto old_timestamp = reader->Flag("add-timestamp-header");
  keys->adds_timestamp_header =
      Either(reader->Flag("dest-add-timestamp-header"), old_timestamp).value_or(false);
}

void CheckHttp(const ShovelKeys& keys, ParameterReader* reader) {
  if (keys.destination.protocol != kHttpProtocol) return;
  if (keys.ack_mode != LinkAckMode::kOnConfirm) {
    reader->Fail("'dest-protocol' http requires 'ack-mode' on-confirm");
  }
  if (!keys.publish_properties.empty() || keys.adds_forward_headers || keys.adds_timestamp_header) {
    reader->Fail("Cannot change properties and headers with 'dest-protocol' http");
  }
}

}  // namespace

ShovelKeys ReadShovel(ParameterReader* reader) {
  constexpr int64_t kPrefetchMax = std::numeric_limits<uint16_t>::max();
  ShovelKeys keys;
  keys.is_internal = reader->Flag("internal").value_or(false);
  keys.internal_owner = ReadOwner(reader);
  keys.reconnect_delay_seconds =
      static_cast<uint32_t>(reader->NumberUpTo("reconnect-delay", kShovelSecondsMax)
                                .value_or(keys.reconnect_delay_seconds));
  keys.ack_mode = ReadShovelAckMode(reader);
  keys.is_paused = reader->Flag(kPausedKey).value_or(false);
  keys.rate_limit = ReadRateLimit(keys.ack_mode, reader);

  keys.source = ReadSource(reader);
  keys.consumer_arguments = reader->Table("src-consumer-args");
  keys.consumer_tag = reader->Name("src-consumer-name").value_or("");
  keys.delivery_limit = ReadDeliveryLimit("src-delivery-limit", reader);
  keys.refused_queue = ReadRefusedQueue(keys.ack_mode, reader);
  if (!keys.refused_queue.empty() && keys.refused_queue == keys.source.queue) {
    reader->Fail("'refused-queue' must differ from 'src-queue'");
  }
  const auto old_prefetch = reader->NumberUpTo("prefetch-count", kPrefetchMax);
  keys.prefetch = static_cast<uint16_t>(
      Either(reader->NumberUpTo("src-prefetch-count", kPrefetchMax), old_prefetch)
          .value_or(keys.prefetch));
  const auto old_delete_after = ReadDeleteAfter(reader, "delete-after");
  keys.delete_after =
      Either(ReadDeleteAfter(reader, "src-delete-after"), old_delete_after).value_or(DeleteAfter());
  if (const auto seconds = reader->Number("src-delete-after-duration", 1, kShovelSecondsMax)) {
    keys.delete_after_seconds = std::max(static_cast<uint32_t>(*seconds), kDurationFloorSeconds);
  }
  if (keys.source.is_amqp10() && keys.delete_after.kind == DeleteAfter::Kind::kQueueLength)
    reader->Fail("Cannot specify 'src-protocol' amqp10 and 'delete-after' queue-length");
  if (keys.ack_mode == LinkAckMode::kNoAck) {
    if (keys.delete_after.kind == DeleteAfter::Kind::kMessages) {
      reader->Fail("Cannot specify 'no-ack' and numerical 'delete-after'");
    } else if (keys.delete_after.kind == DeleteAfter::Kind::kQueueLength) {
      // The source sends more messages than the shovel moves. With no-ack they would be lost.
      keys.ack_mode = LinkAckMode::kOnPublish;
    }
  }

  keys.destination = ReadDestination(reader);
  ReadChanges(reader, &keys);
  CheckHttp(keys, reader);
  keys.workers = static_cast<uint32_t>(reader->Number("workers", 1, kWorkersMax).value_or(1));
  if (keys.workers > 1 && keys.source.exchange) {
    reader->Fail("Cannot specify 'workers' and 'src-exchange': each worker would get all messages");
  }
  if (keys.workers > 1 && keys.delete_after.kind != DeleteAfter::Kind::kKeep) {
    reader->Fail("Cannot specify 'workers' and 'delete-after'");
  }
  return keys;
}

absl::StatusOr<ShovelKeys> ParseShovel(const Parameter& parameter) {
  const absl::StatusOr<json::value> value = ParseJson(parameter.value_json);
  if (!value.ok()) return absl::InvalidArgumentError("the definition is not JSON");
  ParameterReader reader(parameter.name, *value, UnknownKeys::kIgnored);
  ShovelKeys keys = ReadShovel(&reader);
  if (keys.delete_after_seconds) keys.workers = 1;  // Earlier versions accepted more.
  const std::vector<std::string> errors = reader.Errors();
  if (errors.empty()) return keys;
  return absl::InvalidArgumentError(absl::StrJoin(errors, "\n"));
}

}  // namespace warren::cluster
