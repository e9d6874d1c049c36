// Parses JSON within limits.
#pragma once

#include <boost/json/value.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace warren::cluster {

struct JsonLimits {
  size_t depth_max = 0;
  size_t values_max = SIZE_MAX;  // Two bytes of text can need 50 bytes of memory.
};
// For one object from a user. The depth is sufficient for any field table.
inline constexpr JsonLimits kObjectLimits{.depth_max = 48, .values_max = 100'000};
// For documents that contain such objects: definitions, and reports of other nodes.
inline constexpr JsonLimits kDocumentLimits{.depth_max = 64};

// Returns RESOURCE_EXHAUSTED, without parsing the text, if it has too many values. Returns
// INVALID_ARGUMENT if it is not JSON, is too deep, or has a number that cannot be written again.
absl::StatusOr<boost::json::value> ParseJson(std::string_view text,
                                             JsonLimits limits = kDocumentLimits);

// Returns the stored value of a parameter; a string if the text is not JSON.
boost::json::value ParseStoredJson(std::string_view text);

// Returns the text without the parts of a URI that may be secret, also if the URI is malformed.
std::string WithoutUriSecrets(std::string_view text);
// The same for all strings in the value.
boost::json::value WithoutUriSecretsIn(boost::json::value value);

}  // namespace warren::cluster
