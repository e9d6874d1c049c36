// The node's part of `warrenctl restore`; see cli/backup/README.md.
#pragma once

#include "absl/status/statusor.h"

#include "cluster/catalog/records/records.h"
#include "operations/context/context.h"
#include "proto/backup_admin.pb.h"

namespace warren::operations {

inline constexpr int kRestoreStepsTogetherMax = 64;  // Each needs a thread.

// Never changes an existing definition, and fills only the queues that the same restore has
// declared. Waits for a queue without a leader for about a minute. `by`: see Broker::Submit().
absl::StatusOr<admin::v1::RestoreReply> ExecuteRestoreStep(const Context& context,
                                                           const admin::v1::RestoreStep& step,
                                                           broker::Auditor* by);

bool ChangesSomething(const admin::v1::RestoreStep& step);

// Returns whether the queue is a copy that a restore has not finished.
bool IsBeingRestored(const cluster::Queue& queue);

}  // namespace warren::operations
