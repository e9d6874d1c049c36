// Decoding of hexadecimal digits. Abseil has no function for it that both Debian 12 and 13 accept.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace warren::base {

// Decodes "4a4B" to "JK". Returns nullopt unless `digits` consists of pairs of hexadecimal digits.
inline std::optional<std::string> DecodeHex(std::string_view digits) {
  if (digits.size() % 2 != 0) return std::nullopt;
  std::string bytes;
  for (size_t at = 0; at < digits.size(); at += 2) {
    const char* const pair = &digits[at];
    uint8_t byte = 0;
    if (std::from_chars(pair, pair + 2, byte, 16).ptr != pair + 2) return std::nullopt;
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

}  // namespace warren::base
