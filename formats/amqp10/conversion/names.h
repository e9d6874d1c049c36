// The names and texts that both directions of the conversion use.
#pragma once

#include <array>
#include <optional>
#include <string_view>

#include "formats/amqp10/type.h"

namespace warren::amqp10 {

// Message annotations for the parts of an AMQP 0-9-1 message that have no place in the sections.
inline constexpr std::string_view kExchangeAnnotation = "x-exchange";
inline constexpr std::string_view kRoutingKeyAnnotation = "x-routing-key";
inline constexpr std::string_view kTypeAnnotation = "x-basic-type";
inline constexpr std::string_view kCcAnnotation = "x-cc";

inline constexpr std::string_view kCcHeader = "CC";
inline constexpr std::string_view kDeathsAnnotation = "x-opt-deaths";
inline constexpr std::string_view kDeathsHeader = "x-death";
inline constexpr std::string_view kStreamOffsetName = "x-stream-offset";
inline constexpr std::string_view kAnnotationPrefix = "x-";
inline constexpr std::string_view kQueueAddressPrefix = "/queues/";
// The `type` property of an AMQP 0-9-1 message whose body consists of encoded sections.
inline constexpr std::string_view kEncodedBodyType = "amqp-1.0";

// Returns whether a header or an annotation with this name numbers the messages of a producer. No
// consumer may get it: its own messages would count as duplicates.
inline bool IsOfProducer(std::string_view name) {
  return name.starts_with("x-warren-producer-") || name.starts_with("x-warren-position");
}

// "urn:uuid:" and 36 characters, as in RFC 4122.
using UuidUrn = std::array<char, 45>;

// Requires: `uuid` has 16 bytes.
UuidUrn FormatUuidUrn(std::string_view uuid);
// Accepts only lower case, as FormatUuidUrn() writes it. An id in upper case must remain a string,
// or a consumer would receive an id that differs from the published one.
std::optional<Uuid> ParseUuidUrn(std::string_view text);

}  // namespace warren::amqp10
