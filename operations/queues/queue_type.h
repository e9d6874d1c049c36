// Changes the type of a queue in place; see docs/decisions/0056.
#pragma once

#include "absl/status/statusor.h"

#include "broker/events/audit.h"
#include "operations/context/context.h"
#include "proto/preview.pb.h"

namespace warren::operations {

// Turns a classic queue into a quorum queue or back, and waits a limited time for its replicas.
// Succeeds without a change if the queue has this type. Returns FAILED_PRECONDITION if there are
// obstacles (queue_type_rules.h), and UNAVAILABLE if that is unknown. `by` may be null.
absl::StatusOr<api::QueueTypeChanged> ChangeQueueType(const Context& context,
                                                      const api::ChangeQueueTypeRequest& request,
                                                      broker::Auditor* by);

// The dry run. Returns the same errors.
absl::StatusOr<api::Preview> PreviewQueueType(const Context& context,
                                              const api::ChangeQueueTypeRequest& request);

}  // namespace warren::operations
