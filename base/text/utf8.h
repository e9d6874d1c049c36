// Checks and repairs UTF-8.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace warren::base {

// Returns the number of bytes of the first character; 0 if it is invalid. Requires: !text.empty().
size_t Utf8CharacterSize(std::string_view text);
bool IsUtf8(std::string_view text);
// Replaces each invalid byte by U+FFFD.
std::string ToValidUtf8(std::string text);

}  // namespace warren::base
