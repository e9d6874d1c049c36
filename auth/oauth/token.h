// Token: a JSON Web Token (RFC 7519) in its compact form, and functions that read its JSON.
#pragma once

#include <boost/json/value.hpp>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace warren::auth::oauth {

namespace json = boost::json;

inline constexpr size_t kTokenBytesMax = size_t{64} << 10;

// Any client can have written the content, until SigningKey::Verify() has accepted the token.
struct Token {
  std::string algorithm = {};
  std::string key_id = {};  // Empty: none.
  json::object claims = {};
  std::string signed_text = {};
  std::string signature = {};
};

// Checks only the size and the dots, which is enough to recognise most passwords.
absl::Status CheckForm(std::string_view text);
// Errors contain no part of the text.
absl::StatusOr<Token> ParseToken(std::string_view text);

std::string EncodeBase64Url(std::string_view bytes);
// Accepts only the text that EncodeBase64Url() returns, so a signature has one spelling.
std::optional<std::string> DecodeBase64Url(std::string_view text);

// Returns nullopt if the text is not a JSON object, is too large, or repeats a name in an object.
std::optional<json::object> ParseObject(std::string_view text);
// Returns an empty text if the member is missing or is not a string.
std::string TextIn(const json::object& object, std::string_view name);
// Returns the words of a string, or the strings of a list. `value` may be null.
std::vector<std::string> WordsIn(const json::value* value);
// Returns the beginning of an untrusted text, escaped and in quotes, for an error message.
std::string Quoted(std::string_view text);

}  // namespace warren::auth::oauth
