// The records of the catalog. A record is immutable once it is in the catalog: holders of a
// shared_ptr<const T> may read it on any thread.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/packed_table.h"
#include "amqp/table.h"
#include "cluster/catalog/records/site.h"
#include "queue/config.h"
#include "queue/types.h"
#include "replication/protocol/types.h"

namespace warren::cluster {

using replication::Durability;
using replication::GroupId;
using replication::Incarnation;
using replication::NodeId;

// The first id for queues. Lower ids are for groups that are not queues.
inline constexpr GroupId kFirstQueueGroup{1024};
// The first id for queues that nodes create while the catalog is unavailable.
inline constexpr GroupId kFirstProvisionalGroup{uint64_t{1} << 62};
// Returns an id that no other node can assign. `made` is the number of ids that this node has
// assigned in this way before.
constexpr GroupId ProvisionalGroup(NodeId node, uint64_t made) {
  constexpr int kMadeBits = 24;
  // Node ids are random, so a part of the id is sufficient.
  constexpr uint64_t kNodeMask = (uint64_t{1} << (62 - kMadeBits)) - 1;
  return GroupId(kFirstProvisionalGroup.value() | (node.value() & kNodeMask) << kMadeBits |
                 (made & ((uint64_t{1} << kMadeBits) - 1)));
}

enum class QueueType : uint8_t { kClassic = 1, kQuorum = 2, kStream = 3 };

// What a type of queue can do. Code outside the catalog's tables of arguments and policies asks for
// these traits, and does not compare types.
struct QueueTraits {
  std::string_view name;
  // Has replicas on several nodes without a policy. Most code asks Queue::is_replicated().
  bool is_always_replicated = false;
  // Cannot be transient, exclusive, auto-delete or named by the server.
  bool is_always_durable = false;
  // Reports earlier deliveries in headers, and has a delivery limit.
  bool counts_deliveries = false;
  // Otherwise the flag of a consumer is ignored. No consumer of such a queue excludes basic.get.
  bool has_exclusive_consumers = false;
  bool has_channel_prefetch = false;     // Works with a prefetch limit for a whole channel.
  bool declaring_renews_expiry = false;  // See x-expires.
  // A delivery does not remove a message; only the retention does. So there is no backlog to drain,
  // and no message can be taken, purged, returned or moved.
  bool keeps_delivered = false;
  bool has_offsets = false;  // Each consumer chooses its own position, and can store it.
  // Stores and copies messages in chunks, without a state for each one.
  bool stores_chunks = false;
  // Only for choosing an implementation, and for what is called a stream to users.
  bool is_stream = false;
};
inline constexpr QueueTraits kClassicTraits = {.name = "classic",
                                               .has_exclusive_consumers = true,
                                               .has_channel_prefetch = true,
                                               .declaring_renews_expiry = true};
inline constexpr QueueTraits kQuorumTraits = {.name = "quorum",
                                              .is_always_replicated = true,
                                              .is_always_durable = true,
                                              .counts_deliveries = true};
inline constexpr QueueTraits kStreamTraits = {.name = "stream",
                                              .is_always_replicated = true,
                                              .is_always_durable = true,
                                              .keeps_delivered = true,
                                              .has_offsets = true,
                                              .stores_chunks = true,
                                              .is_stream = true};
constexpr const QueueTraits& TraitsOf(QueueType type) {
  if (type == QueueType::kStream) return kStreamTraits;
  return type == QueueType::kQuorum ? kQuorumTraits : kClassicTraits;
}
constexpr std::string_view QueueTypeName(QueueType type) { return TraitsOf(type).name; }
// Returns nullopt for unknown types.
std::optional<QueueType> FindQueueType(std::string_view name);

// Identifies a connection of a node's incarnation.
struct ExclusiveOwner {
  NodeId node;
  Incarnation incarnation;
  uint64_t connection = 0;
  friend auto operator<=>(const ExclusiveOwner&, const ExclusiveOwner&) = default;
};

// The destination of a queue's dead letters. The exchange "" is the default exchange.
struct DeadLetterTarget {
  bool enabled = false;
  std::string exchange;
  std::optional<std::string> routing_key;  // If not set, the message keeps its routing key.
  friend bool operator==(const DeadLetterTarget&, const DeadLetterTarget&) = default;
};

// The queue is still a copy, for a standby or a restore. It serves no clients before its take-over.
struct CopyOf {
  GroupId source;       // The queue's group in the cluster from which it is copied.
  uint64_t origin = 0;  // Site::origin, or a value that identifies the restore.
  friend bool operator==(const CopyOf&, const CopyOf&) = default;
};

// The copy is the queue of the former active site; see docs/decisions/0053. Its group may still
// have to become a copy.
struct KeptQueue {
  uint64_t epoch = 0;        // Of the switchover.
  std::string succession{};  // An encoded standby::Succession.
  friend bool operator==(const KeptQueue&, const KeptQueue&) = default;
};

// The effect of the policy keys standby and standby-confirm on a queue.
enum class StandbyMode : uint8_t {
  kLocal,     // Confirms do not wait for the standby.
  kBoth,      // They do.
  kExcluded,  // The standby gets only the queue's definition.
};

// The effect of the policy keys ha-mode and ha-params on a classic queue; see mirroring.h.
struct Mirroring {
  uint32_t size = 1;                    // The number of members, if the cluster has as many nodes.
  std::vector<std::string> nodes = {};  // The names of the nodes to prefer.
  friend bool operator==(const Mirroring&, const Mirroring&) = default;
};

struct Queue {
  std::string vhost;
  std::string name;
  GroupId group;
  QueueType type = QueueType::kClassic;
  bool durable = true;
  bool auto_delete = false;
  std::optional<ExclusiveOwner> owner;  // If set, the queue is exclusive to this connection.
  amqp::PackedTable arguments;          // As declared, with x-queue-type added.
  std::vector<NodeId> members;          // The intended members; the first one is the home.
  // For in-memory queues: the incarnation of their node. When the node restarts, the queue is lost.
  Incarnation born;
  std::string policy;  // Names of the applicable policies; empty for none.
  std::string operator_policy;
  queue::QueueConfig config;  // Calculated from arguments, policies and defaults.
  DeadLetterTarget dead_letter;
  std::string user;  // The user who declared the queue.
  // The members have changed since the declaration. The group must not be created again after that:
  // new members could form a majority with an empty queue, and messages would be lost.
  bool has_moved = false;
  // The number of members that an operator has chosen by adding or removing some; 0 if none.
  uint32_t chosen_group_size = 0;
  // The intended number of members: chosen by the operator, or else given by arguments and
  // policies. The queue has fewer members if the cluster has fewer nodes, or until members have
  // been added.
  uint32_t target_group_size = 1;
  StandbyMode standby_mode = StandbyMode::kLocal;
  queue::Span standby_lag_max = 0;  // The policy key standby-max-lag; 0: none, or not copied.
  std::optional<CopyOf> copy_of = {};
  std::optional<SetAside> set_aside = {};   // If it is set, `copy_of` has no source and no origin.
  std::optional<KeptQueue> kept = {};       // Only with `copy_of`.
  std::optional<Mirroring> mirroring = {};  // Given by policies, from kProtocolMirroredQueues.
  // The queue is not durable, but has or had replicas, or began as a copy. Both need a log on disk.
  bool uses_disk = false;

  const QueueTraits& traits() const { return TraitsOf(type); }
  // A policy asks for replicas. The queue may not have them yet.
  bool is_mirrored() const { return mirroring.has_value(); }
  // Stays available while a majority of its members runs.
  bool is_replicated() const { return traits().is_always_replicated || members.size() > 1; }
  // Its members can change.
  bool is_movable() const { return is_replicated() || is_mirrored(); }
  bool is_durable() const { return durable && !owner; }
  // Only these queues are copied to a standby and to backups. It never becomes false again.
  bool is_on_disk() const { return is_durable() || uses_disk; }
  // Is deleted when its only node restarts or cannot be reached.
  bool is_temporary() const {
    return !is_durable() && !is_replicated() && !(uses_disk && (is_mirrored() || copy_of));
  }
  // Where its log is.
  Durability durability() const {
    return is_on_disk() ? Durability::kOnDisk : Durability::kInMemory;
  }
  friend bool operator==(const Queue&, const Queue&) = default;
};

// Why a queue is deleted.
enum class DeletionCause : uint8_t {
  kRequest = 0,
  // The queue is in the memory of a node that the majority cannot reach.
  kNodeDown = 1,    // That node serves no clients without a majority.
  kNodeCutOff = 2,  // That node may still serve the queue.
};

struct Exchange {
  std::string vhost;
  std::string name;  // "" for the default exchange.
  std::string type;
  bool durable = true;
  bool auto_delete = false;
  bool internal = false;
  amqp::PackedTable arguments;
  std::string policy;
  // The alternate exchange, given by the arguments or a policy.
  std::optional<std::string> alternate;
  std::string user;
  friend bool operator==(const Exchange&, const Exchange&) = default;
};

enum class DestinationKind : uint8_t { kQueue = 1, kExchange = 2 };

// The identity of a binding consists of all its fields. In the catalog, arguments are sorted by
// name, so that bindings with the same arguments in a different order are equal.
struct Binding {
  std::string vhost;
  // The name of an exchange. Bindings of the default exchange are implied and not stored.
  std::string source;
  DestinationKind kind = DestinationKind::kQueue;
  std::string destination;
  std::string key;
  amqp::PackedTable arguments;
  friend bool operator==(const Binding&, const Binding&) = default;
};

// Unset or negative: no limit. A negative value is stored, because tools read it back.
using LimitValue = std::optional<int64_t>;
inline std::optional<uint64_t> Enforced(LimitValue limit) {
  return limit.value_or(-1) < 0 ? std::nullopt : std::optional(static_cast<uint64_t>(*limit));
}

struct VhostLimits {
  LimitValue max_connections;
  LimitValue max_queues;
  // The quotas. They require kProtocolTenants. Rates are per second. An unset quota for definitions
  // or memory has a default, which a negative value turns off.
  LimitValue max_stored_bytes{};
  LimitValue max_definition_bytes{};
  LimitValue max_memory_bytes{};
  LimitValue max_message_rate{};
  LimitValue max_byte_rate{};
  LimitValue max_connection_rate{};
  LimitValue max_declaration_rate{};
  friend bool operator==(const VhostLimits&, const VhostLimits&) = default;
};

struct Vhost {
  std::string name;
  std::string description;
  std::vector<std::string> tags;
  // "classic", "quorum", "stream", or "" for the default of the node.
  std::string default_queue_type;
  bool tracing = false;
  bool protected_from_deletion = false;
  VhostLimits limits;
  friend bool operator==(const Vhost&, const Vhost&) = default;
};

enum class HashAlgorithm : uint8_t { kSha256 = 1, kSha512 = 2, kMd5 = 3 };

struct PasswordHash {
  HashAlgorithm algorithm = HashAlgorithm::kSha256;
  // Salt (4 bytes) and digest. If empty, no password is accepted.
  std::string bytes;
  friend bool operator==(const PasswordHash&, const PasswordHash&) = default;
};

struct UserLimits {
  LimitValue max_connections;
  LimitValue max_channels;
  friend bool operator==(const UserLimits&, const UserLimits&) = default;
};

struct User {
  std::string name;
  PasswordHash password;
  std::vector<std::string> tags;  // For example "administrator" or "monitoring".
  UserLimits limits;
  friend bool operator==(const User&, const User&) = default;
};

// Regular expressions for names; see cluster/access/.
struct Permission {
  std::string user;
  std::string vhost;
  std::string configure;
  std::string write;
  std::string read;
  friend bool operator==(const Permission&, const Permission&) = default;
};

// Regular expressions for routing keys of one exchange.
struct TopicPermission {
  std::string user;
  std::string vhost;
  std::string exchange;
  std::string write;
  std::string read;
  friend bool operator==(const TopicPermission&, const TopicPermission&) = default;
};

enum class PolicyKind : uint8_t { kUser = 1, kOperator = 2 };

enum class ApplyTo : uint8_t {
  kAll = 1,
  kQueues = 2,
  kClassicQueues = 3,
  kQuorumQueues = 4,
  kStreams = 5,
  kExchanges = 6,
};
std::string_view ApplyToName(ApplyTo apply_to);  // Returns "all", "queues", "classic_queues", ...
std::optional<ApplyTo> FindApplyTo(std::string_view name);

struct Policy {
  std::string vhost;
  std::string name;
  std::string pattern;
  ApplyTo apply_to = ApplyTo::kAll;
  int32_t priority = 0;
  amqp::Table definition;
  // The policy applies to the types of queues that Warren chose before protocol version 9, and
  // those differ from RabbitMQ's; see docs/decisions/0057.
  bool has_old_reach = false;
  friend bool operator==(const Policy&, const Policy&) = default;
};

// A runtime parameter, for example of a shovel. The catalog does not interpret the value.
struct Parameter {
  std::string vhost;
  std::string component;
  std::string name;
  std::string value_json;
  // The user who set it: links to this cluster have this user's permissions. Empty: an operator
  // with access to the node, whose links have all permissions.
  std::string user{};
  friend bool operator==(const Parameter&, const Parameter&) = default;
};
struct GlobalParameter {
  std::string name;
  std::string value_json;
  friend bool operator==(const GlobalParameter&, const GlobalParameter&) = default;
};

// Settings for all vhosts that must be the same on every node.
struct ClusterSettings {
  std::optional<queue::Span> consumer_timeout = 1800 * queue::kSecond;
  queue::Span consumer_disconnected_timeout = 60 * queue::kSecond;
  std::optional<uint64_t> queues_max = {};  // Of all vhosts together. Unset: no limit.
  std::optional<uint64_t> exchanges_max = {};
  // Version of the protocol between nodes that all of them use. Never decreases.
  uint32_t protocol = 1;
  friend bool operator==(const ClusterSettings&, const ClusterSettings&) = default;
};

// The addresses that a node advertises to clients of the stream protocol.
struct StreamAddresses {
  struct Address {
    std::string host = {};
    uint16_t port = 0;  // 0: the node has no such listener.
    friend bool operator==(const Address&, const Address&) = default;
  };
  Address plain = {};
  Address tls = {};
  friend bool operator==(const StreamAddresses&, const StreamAddresses&) = default;
};

// A node of the cluster.
struct MemberRecord {
  NodeId node;
  std::string name;     // As in its certificate and in listings: "rabbit-0".
  std::string address;  // The address for other nodes, as host:port.
  std::string zone;     // Members of a queue are distributed over zones; empty for none.
  // In maintenance mode: it leads no groups and serves no clients.
  bool drained = false;
  bool low_on_memory = false;
  bool low_on_disk = false;
  StreamAddresses stream_addresses = {};
  // About how many bytes its disk can take before the alarm. Updated only while a policy mirrors
  // queues.
  std::optional<uint64_t> disk_room = {};
  friend bool operator==(const MemberRecord&, const MemberRecord&) = default;
};

// A deleted queue whose members may still have data.
struct Tombstone {
  GroupId group;
  std::vector<NodeId> members;
  Durability durability = Durability::kOnDisk;
  friend bool operator==(const Tombstone&, const Tombstone&) = default;
};

}  // namespace warren::cluster
