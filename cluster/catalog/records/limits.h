// The limits of users and virtual hosts, with the names that operators use.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/records/records.h"

namespace warren::cluster {

struct Limit {
  std::string_view name;  // "max-connections"
  LimitValue* value;
};

inline std::array<Limit, 2> LimitsOf(UserLimits* limits) {
  return {{{"max-connections", &limits->max_connections}, {"max-channels", &limits->max_channels}}};
}
inline std::array<Limit, 9> LimitsOf(VhostLimits* limits) {
  return {{{"max-connections", &limits->max_connections},
           {"max-queues", &limits->max_queues},
           {"max-stored-bytes", &limits->max_stored_bytes},
           {"max-definition-bytes", &limits->max_definition_bytes},
           {"max-memory-bytes", &limits->max_memory_bytes},
           {"max-message-rate", &limits->max_message_rate},
           {"max-byte-rate", &limits->max_byte_rate},
           {"max-connection-rate", &limits->max_connection_rate},
           {"max-declaration-rate", &limits->max_declaration_rate}}};
}

// Returns the limits that nodes before kProtocolTenants know.
inline VhostLimits WithoutQuotas(const VhostLimits& limits) {
  return {.max_connections = limits.max_connections, .max_queues = limits.max_queues};
}

// Returns `stored` with the values that `wanted` has for the limits `names`. No names: all limits.
template <typename Limits>
Limits WithLimits(Limits stored, Limits wanted, const std::vector<std::string>& names) {
  const auto from = LimitsOf(&wanted);
  const auto to = LimitsOf(&stored);
  for (size_t i = 0; i < to.size(); ++i) {
    if (names.empty() || std::ranges::count(names, to[i].name) > 0) *to[i].value = *from[i].value;
  }
  return stored;
}

}  // namespace warren::cluster
