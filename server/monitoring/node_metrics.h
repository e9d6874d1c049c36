// NodeMetrics: the metrics of a node.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"

#include "auth/counters.h"
#include "base/histogram.h"
#include "broker/ports/latencies.h"
#include "broker/shard/totals.h"
#include "broker/standby/site_status.h"
#include "operations/definitions/quotas.h"
#include "operations/status/finding.h"
#include "proto/backup_admin.pb.h"
#include "replication/log/log_store.h"
#include "server/monitoring/metrics_text.h"

namespace warren::server {

// Labels of the two identity metrics. Dashboards join all other metrics with them.
struct NodeIdentityLabels {
  std::string node;        // "warren@name"
  std::string cluster;     // The cluster's name.
  std::string cluster_id;  // Never changes.
  std::string version;
  std::string_view endpoint = "aggregated";  // RabbitMQ's name for the page.
};

struct ProcessUse {
  uint64_t resident_bytes = 0;
  uint64_t open_descriptors = 0;
  uint64_t descriptors_max = 0;
  double cpu_seconds = 0;
};
ProcessUse ReadProcessUse();

struct SocketTotals {
  uint64_t accepted = 0;
  uint64_t refused = 0;
  uint64_t handshakes_failed = 0;
  uint64_t received_bytes = 0;
  uint64_t sent_bytes = 0;
};

// A shovel or another link that runs on this node.
struct LinkSample {
  std::string component;  // "shovel"
  std::string type;       // "dynamic" or "static"
  std::string vhost;
  std::string name;
  std::string state;    // "running"
  uint32_t worker = 0;  // See links::LinkId.
  uint64_t forwarded = 0;
  uint64_t skipped = 0;
  uint64_t failures = 0;
  uint64_t held_bytes = 0;
  uint64_t isolated_messages = 0;
  std::optional<uint64_t> backlog;  // Messages in the source queue.
  std::optional<uint64_t> lag_seconds;
};

// Another node of the cluster.
struct PeerSample {
  std::string name;
  bool is_reachable = false;
};

struct NodeSnapshot {
  NodeIdentityLabels identity;
  absl::Duration uptime;
  ProcessUse process;
  SocketTotals sockets;
  broker::Totals totals;
  log::LogStats log;
  std::vector<LinkSample> links{};
  std::vector<PeerSample> peers{};
  std::vector<auth::BackendCounters> backends{};
  broker::Latencies latencies{};
  // The ages of each queue's oldest message at regular times, in nanoseconds.
  base::Histogram message_ages{};
  std::optional<uint64_t> max_offset_lag{};  // Of the consumers of streams, in the last sample.
  uint32_t log_delay_seconds = 0;            // See replication::LogWatch.
  absl::Duration loop_silence{};             // See LoopHeartbeats.
  uint64_t audit_lines_written = 0;
  uint64_t audit_lines_dropped = 0;
  operations::api::NodeStatus::Load load{};
  broker::SiteStatus site{};
  admin::v1::BackupStatus backup{};
  std::vector<operations::VhostUse> vhosts{};
  broker::DeathCounts deaths{};
  broker::LossLedger::Accounts losses{};  // Empty until the node has started.
  std::shared_ptr<const std::vector<operations::Finding>> findings{};  // Null: not asked for.
};

// These functions use RabbitMQ's names, types and labels where they exist. All other names start
// with "rabbitmq_warren_".

// Returns the page /metrics: sums of all queues, channels and connections.
std::string NodeMetrics(const NodeSnapshot& node);
// Adds the identity metrics, with which dashboards assign figures to nodes.
void AddIdentityMetrics(const NodeSnapshot& node, MetricsText* page);
// Adds the metrics that exist only for the whole node, not for each object (object_metrics.h).
void AddNodeMetrics(const NodeSnapshot& node, MetricsText* page);
// Returns the page /metrics/memory-breakdown.
std::string MemoryMetrics(const NodeSnapshot& node);

}  // namespace warren::server
