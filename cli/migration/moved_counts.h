// The numbers of messages that the links of a migration have moved. Format:
// docs/formats/moved-counts.md.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/status/statusor.h"

#include "cli/migration/migration.h"

namespace warren::cli {

// A message that was sent again after a broken connection may count twice.
struct MovedCounts {
  struct Queue {
    uint64_t in = 0;   // To this cluster.
    uint64_t out = 0;  // To the old one.
    uint64_t had = 0;  // The most that both clusters together had at a `start` or `back`.
    // See Continuity.
    uint64_t found = 0;     // If a step has added it to the migration: its identity here.
    uint64_t marked = 0;    // The same, if it could delete itself then and has got its mark.
    uint64_t declared = 0;  // How often links have declared it in the old cluster.
    // Only for StoreCopiedLimits().
    uint64_t max_length = 0;
    uint64_t max_length_bytes = 0;
  };
  std::map<std::pair<std::string, std::string>, Queue> queues;  // By vhost and name. Missing: 0.
  bool is_exact = true;  // False: more may have moved, because links run or a node has failed.
  // A node was removed or replaced during the migration. Only AwaitMovedCounts() sets this.
  bool has_lost_node = false;
};

// These functions concern the virtual hosts of the migration.
absl::StatusOr<MovedCounts> ReadMovedCounts(const Migration& migration);
// Waits some seconds for the final counts. Warns, and calls them not exact, if the node has started
// after the migration. Requires: the links are paused.
absl::StatusOr<MovedCounts> AwaitMovedCounts(const Migration& migration);
// Stores `had` of these queues, up to a limit in bytes, and replaces the earlier values.
absl::Status StoreInitialCounts(const Migration& migration, const MovedCounts& counts);
// The same for `found` and `marked`. Beyond the limit, the counts are no longer exact.
absl::Status StoreFoundQueues(const Migration& migration, const MovedCounts& counts);
// Tells the links at which lengths the old cluster drops messages.
absl::Status StoreCopiedLimits(const Migration& migration, const MovedCounts& counts);
absl::Status RemoveMovedCounts(const Migration& migration);

}  // namespace warren::cli
