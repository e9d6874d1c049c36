// Bytes as hexadecimal text, for tests of wire formats.
#pragma once

#include <string>
#include <string_view>

#include "base/text/hex.h"

namespace warren::testing {

// Ignores spaces.
inline std::string FromHex(std::string_view hex) {
  std::string digits(hex);
  std::erase(digits, ' ');
  return base::DecodeHex(digits).value();
}

}  // namespace warren::testing
