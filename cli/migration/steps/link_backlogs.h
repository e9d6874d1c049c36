// Checks of this cluster's shovels and upstreams, for `abort` and for `finish` after `back`.
#pragma once

#include "absl/status/status.h"

#include "cli/migration/migration.h"

namespace warren::cli {

// A link from an exchange has its own queue at its source, which the same link in the old cluster
// does not read. Waits until each such link of the scope runs in the old cluster, and has no
// backlog here. Warns of the queues that will remain. Ignores paused links, so that an operator can
// give up a backlog.
absl::Status AwaitLinkBacklogs(const Migration& migration);

// Refuses while a link that the migration will not pause brings messages from another cluster.
absl::Status RequireNoOtherInboundLinks(const Migration& migration);

}  // namespace warren::cli
