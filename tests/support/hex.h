// Bytes as hexadecimal text, for tests of wire formats.
#pragma once

#include <string>
#include <string_view>

#include "absl/strings/escaping.h"

namespace warren::testing {

// Ignores spaces.
inline std::string FromHex(std::string_view hex) {
  std::string digits(hex);
  std::erase(digits, ' ');
  return absl::HexStringToBytes(digits);
}

}  // namespace warren::testing
