// The replicas of classic queues, in the terms of RabbitMQ 3. See docs/mirrored-queues.md.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"

#include "operations/context/context.h"

namespace warren::operations {

// Returns whether the queue is a classic queue that has mirrors, or whose policy asks for them.
bool HasMirrors(const cluster::Queue& queue);

// The names of nodes. No list contains the leader.
struct Mirrors {
  std::vector<std::string> all{};
  std::vector<std::string> running{};
  std::vector<std::string> synchronised{};  // See broker::QueueRow::synchronised.
};
// Returns nullopt unless HasMirrors(), and if `state` is null: only the leader knows its mirrors.
std::optional<Mirrors> MirrorsOf(const cluster::Queue& queue, const reports::QueueState* state,
                                 const MemberList& nodes);

// Like ListCritical(), for mirrored queues. Also returns those that the node leads, and that still
// wait for their first synchronised mirror.
std::vector<api::CriticalQueue> ListCriticalMirrored(const Context& context,
                                                     cluster::NodeId without);

// Mirrors are always synchronised automatically. These functions return FAILED_PRECONDITION for a
// queue without mirrors.

// Waits until the queue has as many mirrors as the running nodes allow, and until these have all
// messages that were confirmed before the call. Returns DEADLINE_EXCEEDED if the caller gives up.
absl::Status SyncQueue(const Context& context, const std::string& vhost, const std::string& name);
// Succeeds only if there is nothing to cancel, because the copying cannot be stopped.
absl::Status CancelSyncQueue(const Context& context, const std::string& vhost,
                             const std::string& name);

}  // namespace warren::operations
