// Inspects the files of a log without changing them.
#pragma once

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

#include "absl/status/statusor.h"

#include "raft/types.h"
#include "replication/log/disk/file_system.h"

namespace warren::log {

struct InspectOptions {
  std::string directory;
  bool frames = false;                 // Show every frame with its items.
  std::optional<raft::GroupId> group;  // Show only this group, with its entries.
  bool verify = true;                  // Read and check every entry that has left its segment.
};

struct Inspection {
  uint64_t damage = 0;  // Number of unreadable or inconsistent items.
};

// Writes the findings, including damage, to `out`. Returns an error if there is no log, if another
// process is writing to it, or if the data needed for reading the rest is damaged. Shows only the
// sizes of payloads.
absl::StatusOr<Inspection> Inspect(FileSystem* files, const InspectOptions& options,
                                   std::ostream& out);

}  // namespace warren::log
