// Finds the clients that no link serves: those with exclusive or server-named queues, and those
// that add bindings during a migration. They only get what is published in their own cluster.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

#include "cli/migration/findings.h"
#include "cli/migration/migration.h"

namespace warren::cli {

// Ends the advice of `start` and `back`.
inline constexpr char kMoveTogether[] =
    "\nbut move RPC callers together with their servers, and subscribers with exclusive or "
    "server-named queues together with their publishers";

// Adds a row for the RPC callers that have no queue.
void AddDirectReplies(Findings* findings);

// Adds rows for the queues without links in the cluster that the clients leave. The row of a bound
// queue fails, unless --accept-subscribers is given or its virtual host is being migrated already.
// Requires: this step has not yet extended the scope.
absl::Status CheckSubscribers(const Migration& migration, Migration::Direction direction,
                              Findings* findings);

// Warns of the queues and bindings that miss the messages of the other cluster.
void WarnOfSubscribers(const Migration& migration);

// Returns a subject and a detail for the bound queues without links in the cluster that the clients
// have moved to.
absl::StatusOr<std::vector<std::pair<std::string, std::string>>> DescribeMovedSubscribers(
    const Migration& migration);

}  // namespace warren::cli
