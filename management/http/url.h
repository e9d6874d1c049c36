// Functions to encode and decode URLs.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "net/http/query.h"

namespace warren::management {

// Encodes like a browser's form: a space becomes a plus, and "~" is escaped.
std::string EncodeForm(std::string_view text);

// Splits a path into its segments, without decoding them. Ignores a slash at the end.
std::vector<std::string_view> SplitPath(std::string_view path);

using net::Query;

}  // namespace warren::management
