// Formats names and values for log lines. Clients control many values (queue names, user names,
// headers); escaping them prevents forged lines and terminal control sequences.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace warren::base {

// Longer values are truncated, and the number of missing bytes is appended.
inline constexpr size_t kLogValueBytesMax = 1024;

// True if the name of a field or parameter suggests that the value is a secret: the name contains
// one of these words, in upper or lower case.
constexpr bool IsSecretName(std::string_view name) {
  constexpr std::string_view kWords[] = {"passw",       "passphrase", "secret",
                                         "token",       "credential", "cookie",
                                         "private_key", "api_key",    "authorization"};
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
  for (const std::string_view word : kWords) {
    for (size_t at = 0; at + word.size() <= name.size(); ++at) {
      size_t same = 0;
      while (same < word.size() && lower(name[at + same]) == word[same]) ++same;
      if (same == word.size()) return true;
    }
  }
  return false;
}

// Returns `text` with the passwords in URIs replaced: the part of the user information after the
// colon, and query parameters whose names indicate a secret. A URI ends at white space or a
// quotation mark. In malformed URIs, for example with a '/' in the password, more than the password
// may be replaced.
std::string RedactUris(std::string_view text);

// Appends the value, with passwords in URIs replaced. Quotes it unless it is plain: ASCII without
// spaces, quotation marks, backslashes and '='. Escapes are \" \\ \n \r \t, and \xNN for control
// characters, invalid UTF-8, and characters that break lines or change the text direction.
void AppendLogValue(std::string* out, std::string_view value);

}  // namespace warren::base
