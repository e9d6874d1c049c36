// Configuration of the broker.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"

#include "base/secret.h"
#include "broker/access/authenticator.h"
#include "broker/events/system_exchanges.h"
#include "broker/limits/alarms.h"
#include "broker/ports/planted_bug.h"
#include "broker/ports/platform.h"
#include "broker/queues/session_handles.h"
#include "broker/settings/vhost_defaults.h"
#include "cluster/access/password.h"
#include "cluster/catalog/records/records.h"
#include "replication/transport/transport.h"
#include "standby/sender.h"

namespace warren::broker {

class Broker;

// Limits of the node. nullopt: no limit.
struct NodeLimits {
  std::optional<uint64_t> connections_max;
  std::optional<uint64_t> channels_max;
  // For each user of another backend than the internal one, unless it has a limit of its own.
  cluster::UserLimits external_users;
};

struct BrokerConfig {
  std::string product;       // Sent to clients. Empty: the name that clients expect.
  std::string version;       // Also sent to clients.
  std::string platform;      // Also sent to clients: Warren's own name and version.
  std::string cluster_name;  // Renames the cluster at startup, unless it equals `node_name`.
  bool has_common_node_name = false;  // Other clusters have it too, as with the pods of a chart.
  std::string node_name;  // For messages that the broker itself publishes. Empty: the node's name.

  std::string data_label = "the data directory";  // Precedes errors in opening the data.
  ClientConfig clients;
  NodeLimits limits;
  AlarmConfig alarms;
  QueueHandleConfig handles;

  SystemExchanges own_exchanges;
  AuditSink* audit = nullptr;  // Must outlive the broker. Null: there is no audit log.

  AuthChainsFactory auth_chains;                        // Null: only the users of the catalog.
  std::vector<std::string> loopback_users = {"guest"};  // May connect from this machine only.
  cluster::HashAlgorithm password_hashing = cluster::HashAlgorithm::kSha256;
  cluster::PasswordRule password_rule;  // For passwords that operators set.

  cluster::ClusterSettings settings;  // Written to the catalog at startup if they differ.

  // Created if the catalog has no users. Not created if definitions are imported, unless these
  // contain no users.
  std::string first_vhost = "/";
  std::vector<FirstUser> first_users;
  VhostDefaults vhost_defaults;
  // RabbitMQ's definitions as JSON, imported at each start in this order.
  struct Definitions {
    std::string source;  // For messages.
    std::string json;
  };
  std::vector<Definitions> definitions;
  // Digest of all definitions. They are skipped if the last start has imported the same. Empty:
  // always import.
  std::string definitions_digest;

  // The cluster of this node. If `name` is empty, the node is not clustered.
  struct Cluster {
    std::string name;  // Name of this node.
    std::string address;
    std::string zone;
    bool balances_homes = false;  // New queues get the preferred leader with the fewest queues.
    // When to replace replicas on unavailable nodes.
    absl::Duration replace_after = absl::InfiniteDuration();
    bool serves_in_minority = false;  // The partition mode is not pause_minority.
    bool founds = false;              // This node creates the cluster that others join.
    // The known nodes, used until the catalog contains them.
    std::vector<replication::PeerAddress> peers;
    // Called on the catalog's shard with each new list of members. May be empty.
    std::function<void(const std::vector<replication::PeerAddress>&)> remember;
    // Called when the start is delayed because the catalog has no majority. Operators can then
    // inspect the broker and recover it. Called with null when the start has failed. May be empty.
    std::function<void(Broker*)> waits;
    // Called instead if the node has not received the catalog yet. May be empty.
    std::function<void()> waits_for_catalog{};
    // Called repeatedly during this delay. Returns whether to abort the start. May be empty.
    std::function<bool()> gives_up;
    // Returns whether the cluster has continued without this node. No client can use a queue then,
    // so unused queues are kept. Called on any shard. May be empty.
    std::function<bool()> is_superseded{};
    bool IsEnabled() const { return !name.empty(); }
  };
  Cluster cluster;

  // Timeout for creating the catalog. A single node checks at this interval whether its start can
  // still succeed.
  absl::Duration start_timeout = absl::Minutes(1);

  // Of each node, in bytes: the entries that it has applied last, while a standby or a backup reads
  // them. A reader that is further behind needs snapshots.
  size_t recent_entries_bytes = size_t{64} << 20;
  standby::SenderConfig flows;
  PlantedBug planted_bug = PlantedBug::kNone;  // Set by tests only.
};

}  // namespace warren::broker
