// Finds messages by id or header in all queues of a virtual host.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "operations/context/context.h"
#include "operations/statistics/balance.h"
#include "proto/message_admin.pb.h"

namespace warren::operations {

// Searches the shortest queues first and streams last, within the limits of one MessageScan, and
// stops after 100 matches. It does not search exclusive queues, nor those that `may_read` refuses.
// The result names at most 1,000 unsearched queues. An id is also looked for in the latest losses.
absl::StatusOr<api::FoundMessages> FindMessage(
    const Context& context, const api::FindMessageRequest& request,
    absl::FunctionRef<bool(const cluster::Queue&)> may_read, MayShowLoss may_show);

}  // namespace warren::operations
