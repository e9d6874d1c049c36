// Headers that the broker evaluates when a message is published.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "amqp/properties.h"
#include "amqp/table.h"
#include "broker/access/principal.h"
#include "broker/ports/platform.h"

namespace warren::broker {

// Brokers and links add headers to a message, for example x-death. If its properties did not fit
// into a frame any more, the message would disconnect each consumer.
struct MessageLimits {
  static MessageLimits Of(const ClientConfig& config);

  Refusal Check(uint64_t body_bytes, std::string_view properties) const {
    if (body_bytes <= message_bytes && properties.size() <= properties_bytes) return std::nullopt;
    return CheckLarge(body_bytes, properties);
  }
  Refusal CheckLarge(uint64_t body_bytes, std::string_view properties) const;

  uint64_t message_bytes = 0;
  uint64_t properties_bytes = 0;
  // Headers that other brokers and links have added may exceed properties_bytes by this.
  uint64_t added_bytes = 0;
};

// Decodes the properties of a published message. Returns INVALID_ARGUMENT if the properties or
// headers are malformed, or if the headers exceed the limits for tables. Without these limits,
// deeply nested headers would overflow the stack of many consumers.
absl::StatusOr<amqp::PropertiesView> ReadProperties(std::string_view bytes);

// Returns the encoded properties with the values of the interceptors.
std::string Intercept(const amqp::PropertiesView& properties, const Interceptors& interceptors,
                      absl::Time now);

// The keys for routing a message. They refer to the message and to `copies`.
struct MessageKeys {
  explicit MessageKeys(std::string_view routing_key) : all({routing_key}) {}
  MessageKeys(const MessageKeys&) = delete;
  MessageKeys& operator=(const MessageKeys&) = delete;
  // Adds the keys in CC and BCC. Returns INVALID_ARGUMENT if one of the headers is not an array.
  absl::Status ReadCopies(const amqp::Table& headers);

  // The routing key, followed by those in CC and BCC.
  absl::InlinedVector<std::string_view, 1> all;
  std::vector<std::string> copies;  // The keys in CC and BCC.
  std::string blind;                // The keys in BCC, encoded by JoinKeys().
};

// A fast check: false means that the message has neither CC nor BCC; true means that it may have
// them.
bool MayHaveCopies(const amqp::PropertiesView& properties);
// Appends the strings in the header. Returns INVALID_ARGUMENT if the header is not an array.
// Ignores values that are not strings.
absl::Status TakeKeys(const amqp::Table& headers, std::string_view name,
                      std::vector<std::string>* keys);

}  // namespace warren::broker
