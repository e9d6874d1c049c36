// The files in which a node keeps the state of its cluster::RecoveryWatch.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "cluster/formation/recovery_watch.h"

namespace warren::server {

// Format: docs/formats/recovery.md.
inline constexpr char kRecoveredFile[] = "recovered";
inline constexpr char kSupersededFile[] = "superseded";

// Ignores the files of another node. Returns an error if the node may be superseded, but the file
// cannot be read.
absl::StatusOr<cluster::RecoveryWatch::Stored> LoadRecoveryFiles(const std::string& directory,
                                                                 raft::NodeId node);
// Writes the parts of `now` that differ from `saved`, and waits for the disk.
absl::Status SaveRecoveryFiles(const std::string& directory, raft::NodeId node,
                               const cluster::RecoveryWatch::Stored& saved,
                               const cluster::RecoveryWatch::Stored& now);

}  // namespace warren::server
