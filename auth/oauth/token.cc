#include "auth/oauth/token.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/status_macros.h"
#include "base/text/text.h"
#include "cluster/parameters/json_text.h"

namespace warren::auth::oauth {
namespace {

// Each member of an object has one colon outside of strings.
size_t CountColons(std::string_view text) {
  size_t colons = 0;
  bool is_in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') is_in_string = !is_in_string;
    if (text[i] == ':' && !is_in_string) ++colons;
    if (text[i] == '\\') ++i;
  }
  return colons;
}

size_t CountMembers(const json::value& value) {
  size_t members = 0;
  if (const json::array* const array = value.if_array()) {
    for (const json::value& each : *array) members += CountMembers(each);
  } else if (const json::object* const object = value.if_object()) {
    for (const auto& each : *object) members += 1 + CountMembers(each.value());
  }
  return members;
}

}  // namespace

absl::Status CheckForm(std::string_view text) {
  if (std::ranges::count(text, '.') != 2) {
    return absl::UnauthenticatedError("the password is not a JSON Web Token");
  }
  if (text.size() <= kTokenBytesMax) return absl::OkStatus();
  return absl::UnauthenticatedError("the token is larger than 64 KiB");
}

absl::StatusOr<Token> ParseToken(std::string_view text) {
  WARREN_RETURN_IF_ERROR(CheckForm(text));
  const size_t first = text.find('.');
  const size_t last = text.rfind('.');
  const auto object_of = [](std::string_view part) {
    return ParseObject(DecodeBase64Url(part).value_or(""));
  };
  const std::optional<json::object> header = object_of(text.substr(0, first));
  std::optional<json::object> claims = object_of(text.substr(first + 1, last - first - 1));
  std::optional<std::string> signature = DecodeBase64Url(text.substr(last + 1));
  if (!header || !claims || !signature) return absl::UnauthenticatedError("the token is malformed");
  if (header->contains("crit")) {  // RFC 7515, section 4.1.11.
    return absl::UnauthenticatedError("the token requires an extension (crit)");
  }
  return Token{.algorithm = TextIn(*header, "alg"),
               .key_id = TextIn(*header, "kid"),
               .claims = *std::move(claims),
               .signed_text = std::string(text.substr(0, last)),
               .signature = *std::move(signature)};
}

std::string EncodeBase64Url(std::string_view bytes) {
  return absl::WebSafeBase64Escape(base::Text(bytes));
}

std::optional<std::string> DecodeBase64Url(std::string_view text) {
  std::string bytes;
  if (!absl::WebSafeBase64Unescape(base::Text(text), &bytes) || EncodeBase64Url(bytes) != text) {
    return std::nullopt;
  }
  return bytes;
}

std::optional<json::object> ParseObject(std::string_view text) {
  absl::StatusOr<json::value> value = cluster::ParseJson(text, cluster::kObjectLimits);
  if (!value.ok() || !value->is_object() || CountMembers(*value) != CountColons(text)) {
    return std::nullopt;
  }
  return std::move(value->get_object());
}

std::string TextIn(const json::object& object, std::string_view name) {
  const json::value* const value = object.if_contains(name);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : "";
}

std::vector<std::string> WordsIn(const json::value* value) {
  std::vector<std::string> words;
  if (value == nullptr) return words;
  if (const json::string* const text = value->if_string()) {
    words = absl::StrSplit(base::Text(*text), ' ', absl::SkipEmpty());
  } else if (const json::array* const array = value->if_array()) {
    for (const json::value& each : *array) {
      if (each.is_string()) words.emplace_back(each.get_string());
    }
  }
  return words;
}

std::string Quoted(std::string_view text) {
  return absl::StrCat("'", absl::CHexEscape(base::Text(text.substr(0, 120))), "'");
}

}  // namespace warren::auth::oauth
