#include "server/discovery/reply.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace warren::server {

boost::json::value ParseOrNull(const std::string& text) {
  boost::json::error_code error;
  return boost::json::parse(text, error);
}

std::string TextAt(const boost::json::value& value, std::string_view pointer) {
  boost::json::error_code error;
  const boost::json::value* const found = value.find_pointer(pointer, error);
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : "";
}

const boost::json::array& ArrayAt(const boost::json::value& value, std::string_view pointer) {
  static const auto* const none = new boost::json::array();
  boost::json::error_code error;
  const boost::json::value* const found = value.find_pointer(pointer, error);
  return found != nullptr && found->is_array() ? found->get_array() : *none;
}

absl::Status UnexpectedReply(const std::string& path, const net::HttpReply& reply,
                             const base::Secret& secret) {
  constexpr size_t kShownBytesMax = 160;
  std::string body = absl::StrReplaceAll(reply.body, {{secret.Reveal(), base::Secret::kRedacted}})
                         .substr(0, kShownBytesMax);
  std::ranges::replace_if(
      body, [](unsigned char c) { return !absl::ascii_isprint(c); }, ' ');
  return absl::FailedPreconditionError(absl::StrCat(
      "unexpected reply to ", path, ": ", reply.status, " ", absl::StripAsciiWhitespace(body)));
}

}  // namespace warren::server
