// The publishers and consumers of the stream protocol.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "operations/context/context.h"
#include "operations/statistics/stream_lag.h"

namespace warren::operations {

inline constexpr char kStreamProtocol[] = "stream";  // In the rows of connections.

// Returns the connections of the stream protocol in the cluster. An empty `vhost` means all. If
// `stream` is not empty, only the publishers and consumers of that stream are returned.
std::vector<reports::StreamClient> ListStreamClients(const Context& context,
                                                     const std::string& vhost,
                                                     const std::string& stream = "");

absl::StatusOr<std::vector<api::ConsumerGroup>> ListConsumerGroups(const Context& context,
                                                                   const std::string& vhost);
// Returns NOT_FOUND if the group has no consumers.
absl::StatusOr<std::vector<api::GroupConsumer>> ListGroupConsumers(
    const Context& context, const api::StreamReferenceRequest& request);
// Says which consumer the stream has chosen as the active one of a group.
absl::StatusOr<std::string> DescribeActiveConsumer(const Context& context,
                                                   const api::StreamReferenceRequest& request);

}  // namespace warren::operations
