// Converts between PUBLISH packets and stored messages.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"

#include "base/bytes.h"
#include "broker/messages/message.h"
#include "broker/messages/mqtt_topic.h"
#include "broker/ports/platform.h"
#include "protocols/mqtt/packet.h"

namespace warren::broker::mqtt {

// A message of a client. Other protocols read its properties, and MQTT reads its envelope.
struct Published {
  // `publisher` is for Envelope::publisher. Requires: `payload` is that of the packet.
  static Published From(const Publish& packet, base::Bytes payload, uint64_t publisher,
                        const ClientPlatform& clocks);
  base::Bytes Encode(std::string_view exchange) const;
  size_t size() const { return key.size() + properties.size() + envelope.size() + payload.size(); }

  std::string key = {};  // May be longer than 255 bytes.
  std::string properties = {};
  std::string envelope = {};
  base::Bytes payload = {};
};

// A stored message of any protocol, for a subscriber. All its texts are valid in MQTT.
struct Received {
  static Received From(const Message& message);

  std::string topic = {};
  uint8_t qos = 0;
  bool retains = false;
  std::optional<uint64_t> publisher = {};  // Only for a message of MQTT.
};
// Returns the encoded properties for a subscriber of version 5. `now` is by the log clock.
std::string PropertiesFor(const Message& message, std::string_view exchange, absl::Time now);

}  // namespace warren::broker::mqtt
