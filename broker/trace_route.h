// Finds the queues that a message would reach, without publishing it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

#include "amqp/table.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

struct RouteProbe {
  std::string_view routing_key;
  const amqp::Table& headers;  // May contain CC, BCC and x-delay.
  cluster::NodeId local_node;  // The node on which the message would be published.
};

struct TracedRoute {
  std::vector<QueuePointer> queues;      // Sorted by name.
  std::vector<std::string> delaying_in;  // Exchanges in which the message would wait first.
};

// Returns RESOURCE_EXHAUSTED if routing takes too many steps; such a message cannot be published
// either. Requires: `vhost` and `exchange` belong to `topology`.
absl::StatusOr<TracedRoute> TraceRoute(const Topology& topology, const VhostView& vhost,
                                       const ExchangeView& exchange, const RouteProbe& message);

}  // namespace warren::broker
