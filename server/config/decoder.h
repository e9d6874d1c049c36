// Encrypted values: the keys config_entry_decoder.*, and their use.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "server/config/key.h"

namespace warren::server {

inline constexpr std::string_view kDecoderKeys = "config_entry_decoder.";

// Returns the plain text of a value that begins with "encrypted:", and any other value unchanged.
// Errors contain no secrets.
absl::StatusOr<std::string> Decoded(const Key& key, const std::string& value,
                                    const DecoderSettings& settings);

// Returns whether the value looks encrypted, but has another tag. RabbitMQ decrypts a value with
// any tag, and so refuses passwords such as "abc:def".
bool HasOtherTag(const std::string& value);

}  // namespace warren::server
