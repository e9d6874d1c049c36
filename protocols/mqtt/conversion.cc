#include "protocols/mqtt/conversion.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

#include "amqp/wire.h"
#include "base/text/hex.h"
#include "base/text/text.h"
#include "broker/messages/mqtt_envelope.h"

namespace warren::broker::mqtt {
namespace {

constexpr char kCorrelationHeader[] = "x-correlation-id";
constexpr char kResponseTopicHeader[] = "x-reply-to-topic";
// Other protocols must fit the headers into one frame. The envelope has all properties.
constexpr size_t kHeadersBytesMax = 6 << 10;
constexpr uint64_t kExpirySecondsMax = uint64_t{10} * 365 * 86'400;  // See DescribeMessage().

bool IsShort(std::string_view text) { return text.size() <= amqp::kShortStringMax; }

class Headers {
 public:
  // The first value of a name counts. The broker would obey some names.
  void Add(std::string_view name, std::string_view value) {
    const size_t bytes = name.size() + value.size() + 6;
    const bool is_reserved = name == "CC" || name == "BCC" || name.starts_with("x-warren-");
    if (!IsShort(name) || is_reserved || bytes_ + bytes > kHeadersBytesMax) return;
    if (sorted_.emplace(name, value).second) bytes_ += bytes;
  }
  std::optional<amqp::Table> ToTable() const {
    if (sorted_.empty()) return std::nullopt;
    return amqp::Table::FromFields({sorted_.begin(), sorted_.end()});
  }

 private:
  std::map<std::string, std::string> sorted_;
  size_t bytes_ = 0;
};

std::optional<std::string> TextOfHeader(const amqp::Value& value) {
  if (const std::string* const text = value.AsString()) return *text;
  if (const auto flag = value.AsBool()) return *flag ? "true" : "false";
  if (const auto integer = value.AsInteger()) return absl::StrCat(*integer);
  if (const auto* const time = std::get_if<amqp::Timestamp>(&value.data))
    return absl::StrCat(time->seconds);
  if (std::holds_alternative<std::monostate>(value.data)) return "";
  const std::optional<double> number = value.AsNumber();
  return number ? std::optional(absl::StrFormat("%.20e", *number)) : std::nullopt;
}

bool FitsText(std::string_view text) { return text.size() <= UINT16_MAX && IsValidText(text); }

// Returns the key of an address of AMQP 1.0 such as /exchanges/amq.topic/KEY.
std::optional<std::string> KeyOfAddress(std::string_view address, std::string_view exchange) {
  const std::string prefix = absl::StrCat("/exchanges/", base::Text(exchange), "/");
  if (!address.starts_with(prefix)) return std::nullopt;
  std::string key;
  for (size_t at = prefix.size(); at < address.size(); ++at) {
    const std::optional<std::string> escaped = address[at] == '%' && at + 2 < address.size()
                                                   ? base::DecodeHex(address.substr(at + 1, 2))
                                                   : std::nullopt;
    key += escaped ? escaped->front() : address[at];
    at += escaped ? 2 : 0;
  }
  return key;
}

std::string PropertiesFromAmqp(const amqp::Properties& from, std::string_view exchange) {
  std::string out;
  std::optional<std::string> correlation = from.correlation_id;
  std::optional<std::string> response_key = KeyOfAddress(from.reply_to.value_or(""), exchange);
  for (const auto& [name, value] : from.headers.value_or(amqp::Table())) {
    std::optional<std::string> text = TextOfHeader(value);
    if (!text) continue;
    if (name == kResponseTopicHeader) {
      response_key = std::move(text);
    } else if (name == kCorrelationHeader && !correlation) {
      correlation = std::move(text);
    } else if (FitsText(name) && FitsText(*text)) {
      PutUserProperty(name, *text, &out);
    }
  }
  if (from.content_type && FitsText(*from.content_type))
    PutText(PropertyId::kContentType, *from.content_type, &out);
  if (correlation && correlation->size() <= UINT16_MAX)
    PutText(PropertyId::kCorrelationData, *correlation, &out);
  if (const std::string topic = TopicOfKey(response_key.value_or(""));
      response_key && FitsText(topic))
    PutText(PropertyId::kResponseTopic, topic, &out);
  // The message has no time of arrival, so the subscriber gets its whole time to live.
  if (uint64_t milliseconds = 0;
      from.expiration && absl::SimpleAtoi(*from.expiration, &milliseconds)) {
    const uint64_t seconds =
        std::min(milliseconds / 1000 + (milliseconds % 1000 > 0 ? 1 : 0), kExpirySecondsMax);
    PutNumber(PropertyId::kMessageExpiry, static_cast<uint32_t>(seconds), &out);
  }
  return out;
}

}  // namespace

Published Published::From(const Publish& packet, base::Bytes payload, uint64_t publisher,
                          const ClientPlatform& clocks) {
  Envelope envelope{
      .qos = packet.qos, .retains = packet.retains, .publisher = publisher, .topic = packet.topic};
  amqp::Properties properties;
  properties.delivery_mode = packet.qos == 0 ? 1 : amqp::kPersistent;
  Headers headers;
  std::string forwarded;
  packet.properties.ForEach([&](const Property& each) {
    if (each.id == PropertyId::kMessageExpiry) envelope.expiry_seconds = each.number;
    if (each.id == PropertyId::kMessageExpiry || each.id == PropertyId::kTopicAlias ||
        each.id == PropertyId::kWillDelay)
      return;
    forwarded += each.encoded;
    if (each.id == PropertyId::kUserProperty) headers.Add(each.text, each.value);
    if (each.id == PropertyId::kResponseTopic) headers.Add(kResponseTopicHeader, KeyOf(each.text));
    if (each.id == PropertyId::kContentType && IsShort(each.text))
      properties.content_type = each.text;
    if (each.id != PropertyId::kCorrelationData) return;
    if (!IsShort(each.text) || !IsValidText(each.text))
      return headers.Add(kCorrelationHeader, each.text);
    properties.correlation_id = each.text;
  });
  properties.headers = headers.ToTable();
  if (envelope.expiry_seconds) {
    envelope.arrived_ms = static_cast<uint64_t>(absl::ToUnixMillis(clocks.log_now()));
    properties.timestamp = static_cast<uint64_t>(absl::ToUnixSeconds(clocks.wall_now()));
    properties.expiration =
        absl::StrCat(std::min<uint64_t>(*envelope.expiry_seconds, kExpirySecondsMax) * 1000);
  }
  envelope.properties = forwarded;
  return {KeyOf(packet.topic), properties.Encode(), envelope.Encode(), std::move(payload)};
}

base::Bytes Published::Encode(std::string_view exchange) const {
  return EncodeMessage({.exchange = exchange,
                        .routing_key = ShortKey(key),
                        .properties = properties,
                        .envelope = envelope},
                       base::BytesChain(payload));
}

Received Received::From(const Message& message) {
  if (const std::optional<Envelope> envelope = Envelope::Of(message.head())) {
    return {.topic = envelope->HasTopicOf(message.head()) ? std::string(envelope->topic)
                                                          : TopicOfKey(message.routing_key()),
            .qos = envelope->qos,
            .retains = envelope->retains,
            .publisher = envelope->publisher};
  }
  const auto properties = amqp::PropertiesView::Parse(message.properties());
  const bool is_persistent = properties.ok() && properties->delivery_mode() == amqp::kPersistent;
  return {.topic = TopicOfKey(message.routing_key()),
          .qos = static_cast<uint8_t>(is_persistent ? 1 : 0)};
}

std::string PropertiesFor(const Message& message, std::string_view exchange, absl::Time now) {
  const std::optional<Envelope> envelope = Envelope::Of(message.head());
  if (!envelope) return PropertiesFromAmqp(message.DecodeProperties(), exchange);
  std::string out(envelope->properties);
  // A dead letter has lost its expiration.
  if (envelope->expiry_seconds && !message.has_deaths())
    PutNumber(PropertyId::kMessageExpiry, *envelope->SecondsLeft(now), &out);
  return out;
}

}  // namespace warren::broker::mqtt
