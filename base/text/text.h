// Converts strings for Abseil.
#pragma once

#include <string_view>

#include "absl/strings/string_view.h"

namespace warren::base {

// Debian's Abseil has its own string_view type, which functions like absl::StrCat() expect.
inline absl::string_view Text(std::string_view text) { return {text.data(), text.size()}; }

}  // namespace warren::base
