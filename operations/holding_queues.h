// Ends the holding queues of a restore; see cluster/catalog/unfinished_restore.h.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "cluster/catalog/command.h"
#include "cluster/catalog/unfinished_restore.h"
#include "operations/context.h"

namespace warren::operations {

struct HoldingQueue {
  broker::QueuePointer queue{};
  std::string target_name{};
  broker::QueuePointer target{};  // Null if it is missing.
};
// Returns those whose targets `scope` includes.
std::vector<HoldingQueue> FindHoldingQueues(const Context& context,
                                            const cluster::UnfinishedRestore& scope);

// The following functions may be repeated after any interruption.

// Moves the messages to the target, as far as they fit, and replaces the bindings of the holding
// queue with `bindings` in one command. Deletes it if it is empty then. After a failure, the
// target's publishers may wait until a repetition, or until the restore `scope` ends.
absl::Status HandOverToTarget(const Context& context, const HoldingQueue& holder,
                              cluster::UnfinishedRestore scope, std::vector<cluster::Step> bindings,
                              broker::Auditor* by);

// Removes its bindings, and deletes it if it is known to be empty. Returns whether it is gone.
absl::StatusOr<bool> CloseHoldingQueue(const Context& context, const HoldingQueue& holder,
                                       broker::Auditor* by);

}  // namespace warren::operations
