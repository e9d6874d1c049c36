// The use and the limits of virtual hosts.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/limits/quota_types.h"
#include "operations/context/context.h"

namespace warren::operations {

struct VhostUse {
  std::string vhost;
  std::vector<broker::QuotaUse> quotas;  // One for each limit, also if it is not set.
};

// Returns all vhosts, sorted by name, or only this one. The figures are those of the whole cluster.
// No other node is asked, because each one reports about once a second.
std::vector<VhostUse> ListVhostUse(const Context& context,
                                   const std::optional<std::string>& only = std::nullopt);

}  // namespace warren::operations
