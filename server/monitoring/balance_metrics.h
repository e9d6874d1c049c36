// The metrics of messages that were not consumed.
#pragma once

#include <span>

#include "broker/shard/totals.h"
#include "server/monitoring/metrics_text.h"
#include "server/monitoring/node_metrics.h"

namespace warren::server {

void AddLossMetrics(const NodeSnapshot& node, MetricsText* page);
// `led` are the queues whose leader is on this node.
void AddBalanceMetrics(std::span<const broker::QueueRow> led, MetricsText* page);

}  // namespace warren::server
