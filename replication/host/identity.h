// The persistent identity of a node.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "replication/log/disk/file_system.h"
#include "replication/transport/hello.h"

namespace warren::replication {

// The identity that the configuration asks for. It must not contradict the stored one.
struct WantedIdentity {
  std::string cluster;  // Not empty.
  std::string name;     // Not empty.
  NodeId node;          // 0: choose a random id at the first start.
  Incarnation first_incarnation = Incarnation(1);
};

// Returns the first incarnation for an id that an earlier directory may have had. It is later than
// the incarnations of that directory, so the peers see a restart. If the wall clock was set back,
// they refuse the node instead.
Incarnation FirstIncarnationAt(absl::Time now);

// Returns the stored identity of a data directory, or nullopt for a new directory. Returns
// DATA_LOSS if the file is damaged.
absl::StatusOr<std::optional<NodeIdentity>> ReadIdentity(log::FileSystem* files,
                                                         const std::string& directory);

// Reads `directory`/identity, or creates it, and durably stores it with the next incarnation. If
// the file was lost, the node gets a new random id, unless `wanted` sets one. So acknowledgements
// of the old node do not count for the new one.
//
// Returns FAILED_PRECONDITION if the directory belongs to another cluster, or to a node with
// another name or id, and DATA_LOSS if the file is damaged. Format: docs/formats/identity.md.
absl::StatusOr<NodeIdentity> OpenIdentity(log::FileSystem* files, const std::string& directory,
                                          const WantedIdentity& wanted,
                                          const std::function<uint64_t()>& random);

}  // namespace warren::replication
