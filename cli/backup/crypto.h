// The functions of OpenSSL that backups use.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace warren::backup {

std::string RandomBytes(size_t count);
std::string Sha256(std::string_view bytes);
std::string HmacSha256(std::string_view key, std::string_view bytes);

// AES-256-GCM. The key is derived from `secret` and `header`, so each header must be unique. The
// result ends with the tag. Decrypt() returns nullopt if any of its arguments has changed.
std::string Encrypt(std::string_view secret, std::string_view header, std::string_view plain);
std::optional<std::string> Decrypt(std::string_view secret, std::string_view header,
                                   std::string_view sealed);

}  // namespace warren::backup
