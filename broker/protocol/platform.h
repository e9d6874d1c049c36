// The configuration and environment of connections. Provided by the shard; must outlive them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"

#include "amqp/table.h"
#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "base/monotonic_time.h"
#include "broker/access/authorizer.h"
#include "broker/clients/client_registry.h"
#include "broker/clients/reply_router.h"
#include "broker/clients/tracer.h"
#include "broker/ports/directory.h"
#include "broker/ports/latencies.h"
#include "broker/ports/metrics.h"
#include "broker/ports/planted_bug.h"
#include "broker/ports/queue_port.h"
#include "broker/protocol/exchange_watchers.h"
#include "broker/protocol/unfinished_bodies.h"
#include "broker/publishing/message_router.h"
#include "broker/topology/topology.h"

namespace warren::broker {

struct ProtocolConfig {
  absl::Duration heartbeat = absl::Seconds(60);  // Offered to clients; zero: none.
  // Offered to clients, including frame header and end. >= 8192
  uint32_t frame_bytes_max = 131'072;
  uint32_t first_frame_bytes_max = 8192;  // Limit before the client has accepted frame_bytes_max.
  uint16_t channels_max = 2047;           // Offered to clients. >= 1
  std::optional<uint32_t> consumers_per_channel_max;
  uint64_t message_bytes_max = 16'777'216;
  UnfinishedLimits unfinished;  // For incomplete messages.
  // Per channel: size of the messages that were published and not committed.
  uint64_t transaction_bytes_max = 64 << 20;
  // If more output is waiting, consumers get no more credit.
  size_t output_bytes_high = size_t{1} << 20;
  // If more output is waiting, only methods without an answer, such as acknowledgements, are
  // executed. So a client that never reads its answers cannot use up memory.
  size_t output_bytes_max = size_t{16} << 20;
  // Timeout for the client's answer when the broker closes the connection.
  absl::Duration close_patience = absl::Seconds(10);
  std::vector<std::string> mechanisms = {"PLAIN", "AMQPLAIN"};
  amqp::Table server_properties;
  bool permits_global_qos = true;
  bool delivery_limit_counts_nacks = true;  // basic.nack with requeue counts as a failed delivery.
  bool permits_transient_queues = true;
  cluster::QueueType default_queue_type = cluster::QueueType::kClassic;
  std::string generated_queue_prefix = "amq.gen-";
  PlantedBug planted_bug = PlantedBug::kNone;
};

struct ProtocolPlatform {
  const ProtocolConfig* config = nullptr;
  // Returns the latest topology; must be fast.
  std::function<const std::shared_ptr<const Topology>&()> topology;
  Directory* directory = nullptr;
  QueueLinks* links = nullptr;
  Authorizer* authorizer = nullptr;
  ClientRegistry* registry = nullptr;
  ReplyRouter* replies = nullptr;
  MessageRouter* router = nullptr;
  Tracer* tracer = nullptr;  // Null: tracing is disabled.
  Counters* counters = nullptr;
  // Returns whether the only node of the queue is down. Null: never.
  std::function<bool(const cluster::Queue&)> is_down;
  std::function<base::MonotonicTime()> now;
  // Must be unpredictable, because names and tokens are derived from it.
  std::function<uint64_t()> random;
  cluster::NodeId node;
  cluster::Incarnation incarnation;
  std::string cluster;  // A unique identifier of the cluster, the same on all its nodes.
  uint16_t shard = 0;
  std::shared_ptr<UnfinishedBodies> unfinished = std::make_shared<UnfinishedBodies>();
  std::shared_ptr<Latencies> latencies = std::make_shared<Latencies>();
  std::shared_ptr<ExchangeWatchers> exchange_watchers = std::make_shared<ExchangeWatchers>();
};

// Returns whether all nodes of the cluster support the extensions for links.
bool SupportsLinks(const Topology& topology);

}  // namespace warren::broker
