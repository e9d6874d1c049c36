#include "broker/events/firehose.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "broker/messages/sections.h"
#include "broker/ports/connection_name.h"
#include "formats/amqp10/conversion/shown_message.h"

namespace warren::broker {
namespace {

// The properties with their AMQP names, with underscores.
class PropertyTable {
 public:
  void Add(std::string_view name, std::optional<std::string> text) {
    if (text) table_.Set(name, *std::move(text));
  }
  void Add(std::string_view name, std::optional<amqp::Table> table) {
    if (table) table_.Set(name, *std::move(table));
  }
  void Add(std::string_view name, std::optional<uint8_t> number) {
    if (number) table_.Set(name, int32_t{*number});
  }
  void Add(std::string_view name, std::optional<uint64_t> seconds) {
    if (seconds) table_.Set(name, static_cast<int64_t>(*seconds));
  }
  amqp::Table Take() { return std::move(table_); }

 private:
  amqp::Table table_;
};

amqp::Table ToTable(amqp::Properties properties) {
  if (properties.headers) properties.headers->Erase("BCC");  // Consumers do not see BCC either.
  PropertyTable table;
  table.Add("content_type", std::move(properties.content_type));
  table.Add("content_encoding", std::move(properties.content_encoding));
  table.Add("headers", std::move(properties.headers));
  table.Add("delivery_mode", properties.delivery_mode);
  table.Add("priority", properties.priority);
  table.Add("correlation_id", std::move(properties.correlation_id));
  table.Add("reply_to", std::move(properties.reply_to));
  table.Add("expiration", std::move(properties.expiration));
  table.Add("message_id", std::move(properties.message_id));
  table.Add("timestamp", properties.timestamp);
  table.Add("type", std::move(properties.type));
  table.Add("user_id", std::move(properties.user_id));
  table.Add("app_id", std::move(properties.app_id));
  table.Add("cluster_id", std::move(properties.cluster_id));
  return table.Take();
}

// Returns whether the message is a trace copy that was dead-lettered.
bool WasCopy(const amqp::Properties& properties) {
  if (!properties.headers) return false;
  const amqp::Value* const first = properties.headers->Find("x-first-death-exchange");
  return first != nullptr && first->AsString() != nullptr && *first->AsString() == kTraceExchange;
}

}  // namespace

void Firehose::OnPublished(const TracedMessage& message, const base::BytesChain& body,
                           std::span<const QueuePointer* const> routed) {
  if (!publisher_->HasListeners(message.client->vhost(), kTraceExchange)) return;
  amqp::Array queues;
  for (const QueuePointer* const queue : routed) queues.emplace_back((*queue)->name);
  amqp::Table headers = Describe(message);
  headers.Set("routed_queues", std::move(queues));
  Publish(message, absl::StrCat("publish.", std::string(message.exchange)), std::move(headers),
          body);
}

void Firehose::OnDelivered(const TracedMessage& message, const base::Bytes& body,
                           std::string_view queue, bool redelivered) {
  if (message.exchange == kTraceExchange) return;
  if (!publisher_->HasListeners(message.client->vhost(), kTraceExchange)) return;
  if (message.has_deaths) {
    const auto properties = amqp::Properties::Decode(message.properties);
    if (properties.ok() && WasCopy(*properties)) return;
  }
  amqp::Table headers = Describe(message);
  headers.Set("redelivered", redelivered ? int32_t{1} : int32_t{0});
  Publish(message, absl::StrCat("deliver.", std::string(queue)), std::move(headers),
          base::BytesChain(body));
}

amqp::Table Firehose::Describe(const TracedMessage& message) const {
  amqp::Array keys;
  for (const std::string_view key : message.routing_keys) keys.emplace_back(key);
  return {{"exchange_name", message.exchange},
          {"routing_keys", std::move(keys)},
          {"properties", ToTable(amqp::Properties::DecodeValid(message.properties))},
          {"node", node_},
          {"vhost", message.client->vhost()},
          {"connection", ConnectionName(message.client->peer(), message.client->id())},
          {"channel", int32_t{message.channel}},
          {"user", message.client->user()}};
}

void Firehose::Publish(const TracedMessage& message, std::string routing_key, amqp::Table headers,
                       base::BytesChain body) {
  if (!message.envelope.empty()) {
    amqp10::ShownMessage shown = amqp10::ShownMessage::Of(
        ToSections({.exchange = message.exchange,
                    .routing_key = message.routing_keys.empty() ? "" : message.routing_keys.front(),
                    .properties = message.properties,
                    .has_deaths = message.has_deaths,
                    .envelope = message.envelope},
                   body));
    // The headers must fit into a frame, and have the application properties already.
    constexpr size_t kPropertiesBytesMax = size_t{64} << 10;
    if (message.properties.size() <= kPropertiesBytesMax)
      headers.Set("sections", std::move(shown.sections));
    body = base::BytesChain(std::move(shown.body));
  }
  amqp::Properties properties;
  properties.headers = std::move(headers);
  publisher_->Publish({.vhost = message.client->vhost(),
                       .exchange = std::string(kTraceExchange),
                       .routing_key = std::move(routing_key),
                       .properties = properties.Encode(),
                       .body = std::move(body)});
}

}  // namespace warren::broker
