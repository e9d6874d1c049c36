// Envelope: what a message of MQTT has beside its payload. Format: docs/formats/message.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"

#include "broker/messages/message.h"

namespace warren::broker::mqtt {

// Refers to its encoding.
struct Envelope {
  static constexpr char kFormat = 2;
  static bool IsIn(std::string_view bytes) { return !bytes.empty() && bytes.front() == kFormat; }
  // Returns nullopt if the message has another envelope, none, or a malformed one.
  static std::optional<Envelope> Of(const MessageHead& head);
  std::string Encode() const;

  // False after a dead-letter routing key has replaced the message's own.
  bool HasTopicOf(const MessageHead& head) const;
  // Returns nullopt if the message never expires, and 0 if it has expired.
  std::optional<uint32_t> SecondsLeft(absl::Time now) const;

  uint8_t qos = 0;
  bool retains = false;
  uint64_t publisher = 0;  // A hash of the client id, for the option No Local.
  std::optional<uint32_t> expiry_seconds = {};
  uint64_t arrived_ms = 0;  // By the log clock. Only with an expiry.
  std::string_view topic = {};
  std::string_view properties = {};  // As in PUBLISH, without the expiry and the topic alias.
};

}  // namespace warren::broker::mqtt
