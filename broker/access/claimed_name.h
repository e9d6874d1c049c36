// The user name of a refused login, for logs.
#pragma once

#include <string>
#include <string_view>

namespace warren::broker {

// Cuts a long name off, because a client may have sent its token as the name.
inline std::string ShortClaimedName(std::string_view name) {
  constexpr size_t kBytesMax = 96;
  return std::string(name.substr(0, kBytesMax)) + (name.size() > kBytesMax ? "..." : "");
}

}  // namespace warren::broker
