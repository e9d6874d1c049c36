// The content of a dead-letter queue. See redrive.h for the way back.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"

#include "amqp/properties.h"
#include "operations/context/context.h"
#include "proto/message_admin.pb.h"
#include "queue/deaths.h"

namespace warren::operations {

// Returns the newest entry of the header x-death, or nullopt if there is none.
std::optional<queue::Death> LatestDeath(const amqp::PropertiesView& properties);

// Like Context::FindQueue(), but refuses an exclusive queue: only its owner may read it.
absl::StatusOr<broker::QueuePointer> FindSharedQueue(const Context& context,
                                                     const std::string& vhost,
                                                     const std::string& name);

// Groups the messages by their latest death, within the limits of one MessageScan. Stops at 1,000
// groups.
absl::StatusOr<api::DeadLetters> ListDeadLetters(const Context& context,
                                                 const api::ListDeadLettersRequest& request);

}  // namespace warren::operations
