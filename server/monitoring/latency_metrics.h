// The histograms of durations: confirms, acknowledgements, replication, and ages of messages.
#pragma once

#include <string_view>

#include "base/histogram.h"
#include "server/monitoring/metrics_text.h"
#include "server/monitoring/node_metrics.h"

namespace warren::server {

void AddDurations(std::string_view name, std::string_view help, const base::Histogram& nanoseconds,
                  MetricsText* page);
void AddLatencyMetrics(const NodeSnapshot& node, MetricsText* page);

}  // namespace warren::server
