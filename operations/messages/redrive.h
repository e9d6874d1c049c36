// Redrive: returns dead letters to the queues in which they died.
//
//   take from the dead-letter queue -> publish to the source queue -> confirmed: acknowledge
//
// This order loses nothing. A crash before the last step leaves a message in both queues. The next
// redrive then publishes it with the same producer and sequence, which follow from its key in the
// dead-letter queue. So the source queue only confirms it, and a redrive needs no state of its own.
// See docs/decisions/0042-a-redrive-has-no-state.md.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "broker/events/audit.h"
#include "operations/context/context.h"
#include "proto/message_admin.pb.h"

namespace warren::operations {

// Works until it is complete, the context is cancelled, or `continues` returns false. Calls
// `continues` after each step; a step takes up to a second unless a queue does not answer.
// `progress` is always up to date, also after an error.
absl::Status Redrive(const Context& context, const api::RedriveRequest& request,
                     absl::FunctionRef<bool()> continues, api::RedriveProgress* progress);

// Moves the ready messages of `from`, as they are, to the queue or stream `to` of the same vhost.
// It has the guarantees of a redrive. Requires: `from` is neither a stream nor a copy.
absl::StatusOr<api::RedriveProgress> MoveMessages(const Context& context, broker::QueuePointer from,
                                                  const std::string& to);

broker::AuditEntry AuditEntryOf(const api::RedriveRequest& request,
                                const api::RedriveProgress& progress);

}  // namespace warren::operations
