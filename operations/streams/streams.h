// The replicas and the stored offsets of streams, and super streams.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "broker/local_client.h"
#include "operations/context/context.h"

namespace warren::operations {

// Returns INVALID_ARGUMENT for a queue of another type.
absl::StatusOr<broker::QueuePointer> FindStream(const Context& context, const std::string& vhost,
                                                const std::string& name);

// Returns a row for each member, sorted by node.
absl::StatusOr<std::vector<api::StreamReplica>> ListStreamReplicas(const Context& context,
                                                                   const std::string& vhost,
                                                                   const std::string& name);
// Transfers the leadership, and returns the leader's node. Without a preferred node, another
// running member takes over if there is one.
absl::StatusOr<std::string> RestartStream(const Context& context,
                                          const api::RestartStreamRequest& request);

// Returns the stored offsets, and then the highest ids of named publishers.
absl::StatusOr<std::vector<api::StreamTrackedValue>> ListStreamTracking(const Context& context,
                                                                        const std::string& vhost,
                                                                        const std::string& name);
// Changes an offset that a consumer has stored.
absl::Status ResetOffset(const Context& context, const api::ResetOffsetRequest& request);

struct NewSuperStream {
  std::string vhost;  // That of the client.
  std::string name;
  // Exactly one of the two must be set.
  std::optional<int64_t> partitions = {};
  std::optional<std::string> binding_keys = {};  // Separated by commas.
  amqp::Table arguments = {};                    // Of each partition, as in queue.declare.
};
// Names each partition after the super stream and its key: "invoices-0". The client needs the
// permissions of the stream protocol's command.
broker::Refusal AddSuperStream(const Context& context, broker::LocalClient* client,
                               const NewSuperStream& request);

}  // namespace warren::operations
