// Metrics of streams and of the stream protocol, for the whole node.
#pragma once

#include "server/monitoring/metrics_text.h"
#include "server/monitoring/node_metrics.h"

namespace warren::server {

// Adds the sums of the figures that /metrics/per-object has for each stream.
void AddStreamSums(const NodeSnapshot& node, MetricsText* page);
// Adds a counter for each error code of the stream protocol.
void AddStreamErrors(const NodeSnapshot& node, MetricsText* page);

}  // namespace warren::server
