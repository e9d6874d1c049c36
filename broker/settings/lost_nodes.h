// The nodes that operators have declared lost with recover_majority.
#pragma once

#include <vector>

#include "cluster/catalog/records/command.h"
#include "cluster/catalog/state.h"
#include "replication/transport/transport.h"

namespace warren::broker {

// A global parameter, because all versions store those. Its prefix keeps it out of exports and
// standbys, and lets only administrators change it. Format: docs/formats/recovery.md.
inline constexpr char kLostNodesParameter[] = "internal_lost_nodes";

// Returns the nodes, oldest first. Skips invalid entries.
std::vector<replication::PeerAddress> ListLostNodes(const cluster::State& state);
// Returns the command that adds `more`, and the former members of the same names: their disks can
// return from snapshots. The list keeps the latest 256 nodes.
cluster::PutGlobalParameter AddLostNodes(const cluster::State& state,
                                         const std::vector<replication::PeerAddress>& more);

}  // namespace warren::broker
