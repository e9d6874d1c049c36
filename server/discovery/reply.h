// Reads the replies of a registry, which may contain anything.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"

#include "base/secret.h"
#include "boost/json.hpp"
#include "net/http_client.h"

namespace warren::server {

boost::json::value ParseOrNull(const std::string& text);
// `pointer` is a JSON pointer, such as "/Service/Address". The result is empty if the value is
// missing or has another type.
std::string TextAt(const boost::json::value& value, std::string_view pointer);
const boost::json::array& ArrayAt(const boost::json::value& value, std::string_view pointer);

// Returns an error with the status and the beginning of the body, without `secret`.
absl::Status UnexpectedReply(const std::string& path, const net::HttpReply& reply,
                             const base::Secret& secret);

}  // namespace warren::server
