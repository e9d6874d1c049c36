#pragma once

#include <boost/json/array.hpp>
#include <string_view>

#include "absl/functional/function_ref.h"

namespace warren::management {

// Returns the list of exchange types in /api/overview.
boost::json::array ExchangeTypes(absl::FunctionRef<bool(std::string_view plugin)> is_enabled);

}  // namespace warren::management
