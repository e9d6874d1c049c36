// Metrics in the format of statsd.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/shard/totals.h"
#include "server/monitoring/node_metrics.h"

namespace warren::server {

struct StatsdSample {
  NodeSnapshot node;
  std::vector<broker::QueueRow> queues;  // Empty: no figures of queues.
};

// Returns gauges ("NAME:5|g"), and counters with their increase since `before` ("NAME:5|c"). The
// names are those of RabbitMQ's HTTP API:
//
//   PREFIX.overview.object_totals.connections       PREFIX.system.mem_used
//   PREFIX.overview.queue_totals.messages_ready     PREFIX.queues.QUEUE.messages
//   PREFIX.overview.message_stats.publish           PREFIX.queues.VHOST.QUEUE.messages
//
// Metrics of queues in the vhost "/" omit VHOST. Characters with a meaning for statsd are replaced
// by "_".
std::vector<std::string> StatsdLines(std::string_view prefix, const StatsdSample& sample,
                                     const broker::Counters& before);

// Joins lines to datagrams that fit into an Ethernet frame. Omits longer lines.
std::vector<std::string> StatsdDatagrams(const std::vector<std::string>& lines);

}  // namespace warren::server
