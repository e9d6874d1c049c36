// Checks of this cluster's shovels and upstreams, for the way back.
#pragma once

#include <set>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "cli/migration/migration.h"

namespace warren::cli {

// A link from an exchange has its own queue at its source, which the same link in the old cluster
// does not read. Waits until each such link of the scope runs in the old cluster, and has no
// backlog here. Warns of the queues that will remain. Ignores paused links, so that an operator can
// give up a backlog.
absl::Status AwaitLinkBacklogs(const Migration& migration);

// Returns the links that bring messages from outside the scope, even if nobody consumes them.
absl::StatusOr<std::set<Migration::Link>> ReadInboundLinks(const Migration& migration);

// Refuses while a link that the migration will not pause brings messages from outside.
absl::Status RequireNoOtherInboundLinks(const Migration& migration);

}  // namespace warren::cli
