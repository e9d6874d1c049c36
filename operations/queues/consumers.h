// Cancels a consumer on any node. Context::AskAll() lists consumers.
#pragma once

#include <string>

#include "absl/status/statusor.h"

#include "operations/context/context.h"

namespace warren::operations {

// `channel` is the pid or the name of the consumer's channel.
absl::StatusOr<reports::Consumer> FindConsumer(const Context& context, const std::string& vhost,
                                               const std::string& channel, const std::string& tag);

// Cancels the consumer, requeues its unacknowledged messages, and tells its client. Returns
// FAILED_PRECONDITION for a consumer of the stream protocol, which has no frame for that.
absl::Status CancelConsumer(const Context& context, const reports::Consumer& consumer);

}  // namespace warren::operations
