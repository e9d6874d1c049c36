#include "broker/messages/mqtt_envelope.h"

#include <algorithm>

#include "base/coding.h"
#include "broker/messages/mqtt_topic.h"

namespace warren::broker::mqtt {
namespace {

constexpr uint8_t kQosBits = 3;
constexpr uint8_t kRetains = 4;
constexpr uint8_t kExpires = 8;

}  // namespace

std::optional<Envelope> Envelope::Of(const MessageHead& head) {
  if (!IsIn(head.envelope)) return std::nullopt;
  base::Reader reader(head.envelope.substr(1));
  const uint8_t flags = reader.Fixed8().value_or(0);
  Envelope envelope{.qos = static_cast<uint8_t>(flags & kQosBits),
                    .retains = (flags & kRetains) != 0,
                    .publisher = reader.Fixed64().value_or(0)};
  if ((flags & kExpires) != 0) {
    envelope.expiry_seconds = reader.Fixed32();
    envelope.arrived_ms = reader.Varint64().value_or(0);
  }
  envelope.topic = reader.LengthPrefixed(UINT16_MAX).value_or("");
  envelope.properties = reader.rest();
  if (!reader.ok() || envelope.qos > 2 || envelope.topic.empty()) return std::nullopt;
  return envelope;
}

std::string Envelope::Encode() const {
  std::string bytes(1, kFormat);
  base::PutFixed8(&bytes, static_cast<uint8_t>(qos | (retains ? kRetains : 0) |
                                               (expiry_seconds ? kExpires : 0)));
  base::PutFixed64(&bytes, publisher);
  if (expiry_seconds) {
    base::PutFixed32(&bytes, *expiry_seconds);
    base::PutVarint64(&bytes, arrived_ms);
  }
  base::PutLengthPrefixed(&bytes, topic);
  bytes += properties;
  return bytes;
}

bool Envelope::HasTopicOf(const MessageHead& head) const {
  return std::ranges::equal(ShortKey(topic), head.routing_key, [](char own, char routed) {
    return (own == '/' ? '.' : own) == routed;
  });
}

std::optional<uint32_t> Envelope::SecondsLeft(absl::Time now) const {
  if (!expiry_seconds) return std::nullopt;
  const auto now_ms = static_cast<uint64_t>(absl::ToUnixMillis(now));
  const uint64_t waited = (now_ms - std::min(now_ms, arrived_ms)) / 1000;
  return static_cast<uint32_t>(*expiry_seconds - std::min<uint64_t>(*expiry_seconds, waited));
}

}  // namespace warren::broker::mqtt
