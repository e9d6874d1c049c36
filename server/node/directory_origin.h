// Detects that the data directory may have been restored from a copy or a snapshot.
// Only needed before replication::kProtocolEras. Format: docs/formats/origin.md.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"

namespace warren::server {

// The snapshot of a volume looks like a node that has lost its power at that time.
inline constexpr absl::Duration kUnusedDirectoryAgeMax = absl::Minutes(5);

// Returns why the directory may have been restored: it is a copy, or its files are old. Later calls
// also return a reason, until AcceptDirectory(). Call it before the node writes to the directory.
std::optional<std::string> SuspectRestore(const std::string& directory, absl::Time now);

// Records that the directory is the node's current one. Requires: it has a log.
absl::Status AcceptDirectory(const std::string& directory);

}  // namespace warren::server
