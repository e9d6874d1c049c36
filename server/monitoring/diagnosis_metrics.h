// The metrics of the problems that `warrenctl doctor` shows, and of the figures that explain them.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"

#include "server/monitoring/metrics_text.h"
#include "server/monitoring/object_metrics.h"

namespace warren::server {

void AddDiagnosisMetrics(const NodeSnapshot& node, MetricsText* page);

// For the queues that the node leads. A queue has no value of a figure that is unknown.
void AddQueueFactMetrics(const ObjectSnapshot& objects, const std::vector<broker::QueueRow>& led,
                         MetricsText* page);

// By connection id and channel number.
using ChannelNames = absl::flat_hash_map<std::pair<uint64_t, uint16_t>, std::string>;
// Omits the consumers of other channels.
void AddConsumerMetrics(const std::vector<broker::ConsumerRow>& consumers,
                        const ChannelNames& channels, MetricsText* page);

}  // namespace warren::server
