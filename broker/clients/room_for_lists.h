// The charge for a connection, a channel or a consumer towards max-memory-bytes.
#pragma once

#include <cstdint>

#include "broker/clients/client_context.h"
#include "broker/limits/vhost_quota.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

// A tenant can make each node list its clients, which needs several times their memory. An
// operator's quota includes that. The default does not: it would refuse ordinary clients.
inline uint64_t WithRoomForLists(const ClientContext& client, uint64_t bytes) {
  constexpr uint64_t kFactor = 4;
  if (client.quota() == nullptr || !client.quota()->limits_publishers()) return bytes;
  const auto topology = client.platform().topology();
  const VhostView* const vhost = topology->FindVhost(client.quota()->vhost());
  const bool is_set =
      vhost != nullptr && cluster::Enforced(vhost->record().limits.max_memory_bytes);
  return is_set ? kFactor * bytes : bytes;
}

}  // namespace warren::broker
