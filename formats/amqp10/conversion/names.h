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
inline constexpr std::string_view kAnnotationPrefix = "x-";
inline constexpr std::string_view kQueueAddressPrefix = "/queues/";
// The `type` property of an AMQP 0-9-1 message whose body consists of encoded sections.
inline constexpr std::string_view kEncodedBodyType = "amqp-1.0";

// "urn:uuid:" and 36 characters, as in RFC 4122.
using UuidUrn = std::array<char, 45>;

// Requires: `uuid` has 16 bytes.
UuidUrn FormatUuidUrn(std::string_view uuid);
// Accepts only lower case, as FormatUuidUrn() writes it. An id in upper case must remain a string,
// or a consumer would receive an id that differs from the published one.
std::optional<Uuid> ParseUuidUrn(std::string_view text);

}  // namespace warren::amqp10
