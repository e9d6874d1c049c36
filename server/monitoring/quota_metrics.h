// The metrics of the quotas of virtual hosts.
#pragma once

#include "server/monitoring/metrics_text.h"
#include "server/monitoring/node_metrics.h"

namespace warren::server {

void AddQuotaMetrics(const NodeSnapshot& node, MetricsText* page);

}  // namespace warren::server
