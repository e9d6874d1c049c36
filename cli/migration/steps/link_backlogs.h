// Links from exchanges have queues of their own at their sources. The same link in the old cluster
// has another queue, so it never gets the messages that waited before it began.
#pragma once

#include "absl/status/status.h"

#include "cli/migration/migration.h"

namespace warren::cli {

// Waits until each such link of the scope runs in the old cluster, and has no backlog here. Warns
// of the queues that will remain. Ignores paused links, so that an operator can give up a backlog.
absl::Status AwaitLinkBacklogs(const Migration& migration);

}  // namespace warren::cli
