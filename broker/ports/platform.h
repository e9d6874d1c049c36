// ClientPlatform: what a shard provides to its clients, whatever their protocol.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"

#include "amqp/table.h"
#include "base/callback.h"
#include "base/monotonic_time.h"
#include "base/secret.h"
#include "broker/ports/client_registry.h"
#include "broker/ports/directory.h"
#include "broker/ports/latencies.h"
#include "broker/ports/loss_sink.h"
#include "broker/ports/metrics.h"
#include "broker/ports/planted_bug.h"
#include "broker/ports/queue_handle.h"
#include "broker/ports/reply_router.h"
#include "broker/ports/tracer.h"
#include "broker/topology/topology.h"
#include "replication/transport/hello.h"

namespace warren::broker {

namespace mqtt {
class Relays;
class Store;
}  // namespace mqtt

class AuditSink;
class Authenticator;
class ExchangeWatchers;
class MessageRouter;
class QuotaCharge;
class UnfinishedBodies;
class VhostQuotas;
struct Converters;
struct ShardAccess;

struct UnfinishedLimits {
  uint64_t connection_bytes_max = uint64_t{128} << 20;  // Per connection.
  uint64_t shard_bytes_max = uint64_t{256} << 20;       // Of all connections of a shard.
  // A shard may exceed its limit while all shards together have no more than this.
  uint64_t node_bytes_max = 0;
};

// Values that the node adds to each published message. nullopt: not added. Otherwise, whether they
// overwrite the publisher's values.
struct Interceptors {
  std::optional<bool> timestamp = {};
  std::optional<bool> routing_node = {};
  std::string node_name = {};
  bool IsEnabled() const { return timestamp.has_value() || routing_node.has_value(); }
};

struct ClientConfig {
  absl::Duration heartbeat = absl::Seconds(60);  // Offered to clients; zero: none.
  // Offered to clients, including frame header and end. >= 8192. It limits the properties of all
  // messages, because any message may be delivered in such a frame.
  uint32_t frame_bytes_max = 131'072;
  uint32_t first_frame_bytes_max = 8192;  // Limit before the client has accepted frame_bytes_max.
  uint16_t channels_max = 2047;           // Offered to clients. >= 1
  std::optional<uint32_t> consumers_per_channel_max;
  uint16_t sessions_max = 64;            // Of a connection of AMQP 1.0. >= 1
  uint32_t links_per_session_max = 256;  // >= 1
  uint64_t message_bytes_max = 16'777'216;
  UnfinishedLimits unfinished;  // For incomplete messages.
  // Per channel: size of the messages that were published and not committed.
  uint64_t transaction_bytes_max = 64 << 20;
  // If more output is waiting, consumers get no more credit.
  size_t output_bytes_high = size_t{1} << 20;
  // If more output is waiting, only requests without an answer, such as acknowledgements, are
  // executed. So a client that never reads its answers cannot use up memory.
  size_t output_bytes_max = size_t{16} << 20;
  // Timeout for the client's answer when the broker closes the connection.
  absl::Duration close_timeout = absl::Seconds(10);
  absl::Duration stop_timeout = absl::Seconds(2);  // Replaces close_timeout when the node stops.
  std::vector<std::string> mechanisms = {"PLAIN", "AMQPLAIN"};  // In order of preference.
  std::string default_vhost = "/";                              // For clients that name none.
  std::string anonymous_user = "guest";
  base::Secret anonymous_password{"guest"};
  // The external users who may go by their plain names: a UserIdentity::backend. Empty: all.
  std::string backend_of_plain_names;
  bool permits_global_qos = true;           // Refused by RabbitMQ 4.3.
  bool delivery_limit_counts_nacks = true;  // A nack with requeue counts as a failed delivery.
  bool permits_transient_queues = true;
  bool permits_addresses_v1 = true;     // Refused by RabbitMQ 4.3.
  bool relaxes_redeclarations = false;  // A quorum queue may be declared as a classic queue.
  cluster::QueueType default_queue_type = cluster::QueueType::kClassic;
  uint32_t super_stream_partitions_max = 1000;
  Interceptors interceptors;
  uint64_t retained_messages_max = 1'000'000;  // Of MQTT, in each vhost.
  uint64_t retained_bytes_max = uint64_t{1} << 30;

  // ---- Set by the shard
  amqp::Table server_properties;
  std::set<std::string, std::less<>> disabled_exchange_types;  // They cannot be declared.
  cluster::StreamAddresses stream_addresses;                   // Of this node.
  PlantedBug planted_bug = PlantedBug::kNone;
};

// Must outlive the clients. Thread safety: the shard only, except `post`.
struct ClientPlatform {
  const ClientConfig* config = nullptr;
  // Returns the latest topology; must be fast. The result is valid until the next call.
  std::function<const std::shared_ptr<const Topology>&()> topology;
  Directory* directory = nullptr;
  QueueHandles* handles = nullptr;
  const Authenticator* authenticator = nullptr;
  ShardAccess* access = nullptr;
  ClientRegistry* registry = nullptr;
  ReplyRouter* replies = nullptr;
  MessageRouter* router = nullptr;
  AuditSink* audit = nullptr;  // Null: there is no audit log.
  Tracer* tracer = nullptr;    // Null: tracing is disabled.
  LossSink* losses = nullptr;  // May be null.
  UnfinishedBodies* unfinished = nullptr;
  ExchangeWatchers* exchange_watchers = nullptr;
  Converters* converters = nullptr;
  Latencies* latencies = nullptr;
  mqtt::Store* mqtt = nullptr;
  mqtt::Relays* relays = nullptr;
  std::function<Counters*(std::string_view protocol)> counters;  // See Protocol::label.
  // Returns whether the only node of the queue is down. Null: never.
  std::function<bool(const cluster::Queue&)> is_down;
  std::function<bool(const cluster::Queue&)> exceeds_standby_lag;  // Null: never.
  std::function<bool()> has_paused;  // The shard has just been suspended. Null: never.
  std::function<bool(cluster::NodeId)> is_reachable;     // For other nodes. Null: all are.
  std::function<void(absl::AnyInvocable<void()>)> post;  // Runs a task on the shard, later.
  VhostQuotas* quotas = nullptr;  // If it is null, the next two are not called.
  std::function<void(absl::Duration, absl::AnyInvocable<void()>)> post_after;
  // Call after bytes that VhostQuota::Reserve() has admitted were passed to the queue's handle.
  std::function<void(cluster::GroupId, QuotaCharge&&)> keep_until_measured;
  std::function<base::MonotonicTime()> now;
  std::function<absl::Time()> wall_now;
  // The cluster's log clock. It measures ages, because the steps of wall clocks do not change it.
  std::function<absl::Time()> log_now;
  // Must be unpredictable, because names and tokens are derived from it.
  std::function<uint64_t()> random;
  cluster::NodeId node;
  cluster::Incarnation incarnation;
  std::string cluster;  // A unique identifier of the cluster, the same on all its nodes.
  uint16_t shard = 0;
};

// Returns a callback for any thread, which calls fn(result) on the shard.
template <typename Result, typename Fn>
base::Callback<void(Result)> OnShard(const ClientPlatform& platform, Fn fn) {
  return [&platform, fn = std::move(fn)](Result result) mutable {
    platform.post(
        [fn = std::move(fn), result = std::move(result)]() mutable { fn(std::move(result)); });
  };
}

// Returns whether the standby is further behind this queue than its standby-max-lag allows.
inline bool ExceedsStandbyLag(const ClientPlatform& platform, const cluster::Queue& queue) {
  return queue.standby_lag_max != 0 && platform.exceeds_standby_lag &&
         platform.exceeds_standby_lag(queue);
}

// Returns whether all nodes of the cluster support the extensions in link_extensions.h.
inline bool SupportsLinks(const Topology& topology) {
  return topology.settings().protocol >= replication::kProtocolLinkConsumers;
}

}  // namespace warren::broker
