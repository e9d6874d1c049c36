// Redrive: returns dead letters to the queues in which they died.
//
//   take from the dead-letter queue -> publish to the source queue -> confirmed: acknowledge
//
// This order loses nothing. A crash before the last step leaves a message in both queues. The next
// redrive then publishes it with the same producer and sequence, which follow from its key in the
// dead-letter queue. So the source queue only confirms it, and a redrive needs no state of its own.
// See docs/decisions/0042-a-redrive-has-no-state.md.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

#include "broker/events/audit.h"
#include "operations/context.h"
#include "proto/message_admin.pb.h"

namespace warren::operations {

// Works until it is complete, the context is cancelled, or `continues` returns false. Calls
// `continues` after each step; a step takes up to a second unless a queue does not answer.
// `progress` is always up to date, also after an error.
absl::Status Redrive(const Context& context, const api::RedriveRequest& request,
                     absl::FunctionRef<bool()> continues, api::RedriveProgress* progress);

broker::AuditEntry AuditEntryOf(const api::RedriveRequest& request,
                                const api::RedriveProgress& progress);

}  // namespace warren::operations
