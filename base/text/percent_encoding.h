// Percent-encoding, as in RFC 3986, section 2.1.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace warren::base {

// Returns whether `c` is a letter, a digit or one of -._~.
bool IsUnreservedInUri(char c);

// Encodes "a/b" as "a%2Fb". `is_kept` selects the characters that are not escaped; it must return
// false for '%'.
std::string EncodePercent(std::string_view text, bool (*is_kept)(char) = IsUnreservedInUri);

// Decodes "a%2Fb" to "a/b"; a plus remains a plus. Returns nullopt if a '%' is not followed by two
// hexadecimal digits.
std::optional<std::string> DecodePercent(std::string_view text);

}  // namespace warren::base
