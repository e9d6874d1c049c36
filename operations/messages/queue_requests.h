// Requests to the leader of a queue, on whichever node it is.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "broker/broker.h"
#include "replication/protocol/message.h"

namespace warren::operations {

inline constexpr absl::Duration kLeaderTimeout = absl::Seconds(5);  // Times the timeout factor.

// These functions wait at most five seconds, and then return UNAVAILABLE. They require a queue that
// is not a stream.

absl::StatusOr<replication::QueueStats> GetQueueStats(broker::Broker& broker,
                                                      const cluster::Queue& queue);
absl::StatusOr<std::vector<queue::MessageView>> ListQueueMessages(
    broker::Broker& broker, const cluster::Queue& queue, const queue::ListRequest& request);

// Requests all places at the same time. The results have their order; nullopt: no message is there.
using PeekedMessages = std::vector<std::optional<replication::PeekedMessage>>;
absl::StatusOr<PeekedMessages> PeekPlaces(broker::Broker& broker, const cluster::Queue& queue,
                                          const std::vector<uint64_t>& places,
                                          absl::Duration timeout = kLeaderTimeout);

absl::Status QueueDoesNotAnswer(const cluster::Queue& queue);

}  // namespace warren::operations
