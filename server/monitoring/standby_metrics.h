// Metrics of the pair of an active cluster and its standby.
#pragma once

#include "broker/sites/site_status.h"
#include "server/monitoring/metrics_text.h"

namespace warren::server {

// The families have samples only if the cluster is paired, and the value is known.
void AddStandbyMetrics(const broker::SiteStatus& status, MetricsText* page);

}  // namespace warren::server
