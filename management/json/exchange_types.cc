#include "management/json/exchange_types.h"

#include <algorithm>
#include <array>
#include <boost/json/object.hpp>
#include <utility>

#include "base/plugins.h"

namespace warren::management {

boost::json::array ExchangeTypes(absl::FunctionRef<bool(std::string_view plugin)> is_enabled) {
  constexpr std::array<std::pair<const char*, const char*>, 11> kTypes = {{
      {"direct", "Queues whose binding key is the routing key"},
      {"fanout", "All queues that are bound"},
      {"headers", "Queues whose binding arguments match the headers"},
      {"topic", "Queues whose binding pattern matches the routing key"},
      {"x-consistent-hash", "One queue, chosen by a hash of the routing key and by weights"},
      {"x-delayed-message", "Like another type, after the delay in the header x-delay"},
      {"x-federation-upstream", "For federation: queues of links from other clusters"},
      {"x-local-random", "One queue of this node, chosen at random"},
      {"x-modulus-hash", "One queue, chosen by a hash of the routing key"},
      {"x-random", "One queue, chosen at random"},
      {"x-recent-history", "Like fanout; new queues get the latest messages"},
  }};
  boost::json::array types;
  for (const auto& [name, description] : kTypes) {
    const auto is_disabled = [&, type = name](const base::Plugin& plugin) {
      return plugin.exchange_type == type && !is_enabled(plugin.name);
    };
    if (std::ranges::any_of(base::AllPlugins(), is_disabled)) continue;
    types.push_back(
        boost::json::object{{"name", name}, {"description", description}, {"enabled", true}});
  }
  return types;
}

}  // namespace warren::management
