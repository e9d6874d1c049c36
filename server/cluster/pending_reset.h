// PendingReset: a node that is being reset, to become a new node in the same data directory.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "server/cluster/formation.h"

namespace warren::server {

// A file in the data directory describes the reset until it is complete. If the process stops
// before that, the next start continues the reset. Once the old node has left its cluster, its data
// is never used again. The states of the file:
//
//     with peers      the old node is leaving its cluster; its data may still be needed
//     without peers   the old node has left; all data except the new node's will be deleted
//     no file         the reset is complete: the new node has started
//
// Format: docs/formats/fresh-start.md.
struct PendingReset {
  Formation becomes;
  // The other nodes of the cluster that the old node must leave, and the old node's id. Empty if it
  // has left, or was in no cluster.
  std::vector<replication::PeerAddress> old_peers{};
  replication::NodeId old_node{};
};

// Returns when the file is durable.
absl::Status SavePendingReset(const std::string& directory, const PendingReset& start);
absl::Status RemovePendingReset(const std::string& directory);  // Succeeds if there is none.
// Returns DATA_LOSS if the file is damaged.
absl::StatusOr<std::optional<PendingReset>> LoadPendingReset(const std::string& directory);

// Deletes the node's data from the directory, and no other files. Requires: the caller holds the
// directory's lock.
absl::Status WipeNode(const std::string& directory);

// Asks the other nodes to remove this node from their cluster. Succeeds if it is not a member.
// Returns UNAVAILABLE if no node has removed it within `timeout`.
absl::Status LeaveCluster(const Config& config, const base::Clock& clock, const PendingReset& start,
                          absl::Duration timeout);

// Call at startup, before any data is read. If a reset is pending, completes it and returns the
// cluster of the new node. Otherwise returns nullopt, and the node continues with its data. Also
// returns nullopt if the old node cannot leave its cluster, for example because the others have no
// majority without it. Requires: the caller holds the lock of the data directory.
absl::StatusOr<std::optional<Formation>> CompleteReset(const Config& config,
                                                       const FormationPlatform& platform);

}  // namespace warren::server
