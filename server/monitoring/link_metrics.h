// Metrics of shovels and federation links.
#pragma once

#include "server/monitoring/metrics_text.h"
#include "server/monitoring/node_metrics.h"

namespace warren::server {

// Adds the numbers of links, with RabbitMQ's names, and then the figures of each link.
void AddLinkMetrics(const NodeSnapshot& node, MetricsText* page);

}  // namespace warren::server
