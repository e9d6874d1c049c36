// Names the vhosts that use the most, for the operator of a node with an alarm.
#pragma once

#include <string>

#include "broker/limits/vhost_quotas.h"
#include "cluster/catalog/state.h"

namespace warren::broker {

// Each text has up to three vhosts, such as "'shop' 512.0 MB, 'mail' 1.5 MB", and is empty if no
// use is known. The figures are those of all nodes that have reported.
struct LargestVhosts {
  std::string by_memory = {};  // Of definitions and clients.
  std::string by_stored_bytes = {};
};
LargestVhosts FindLargestVhosts(const cluster::State& state, const VhostQuotas& quotas);

}  // namespace warren::broker
