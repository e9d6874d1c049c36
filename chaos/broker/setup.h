// The setup that a seed selects: nodes, clients and faults.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "broker/ports/planted_bug.h"
#include "broker/settings/config.h"
#include "chaos/nodes/faults.h"
#include "chaos/nodes/setup.h"
#include "cluster/partitions/policy.h"
#include "protocols/mqtt/config.h"
#include "replication/session/queue_replica.h"

namespace warren::broker_sim {

using node_sim::Node;
using replication::NodeId;
using replication::Shard;
using replication::ShardNo;
using seed_runs::Duration;
using seed_runs::Milliseconds;
using seed_runs::Seconds;
using seed_runs::Time;

struct BrokerSetup : node_sim::NodeSetup {
  uint64_t seed = 0;
  size_t nodes = 3;
  replication::QueueReplicaConfig queues;
  broker::BrokerConfig broker;  // The same for all nodes, except for their names.

  broker::mqtt::Config mqtt = {.durable_queue_type = cluster::QueueType::kQuorum};

  cluster::PartitionPolicy partitions;  // cluster_partition_handling.

  Duration client_delay_max = Milliseconds(2);  // Network delay between a client and its node.
  uint32_t publishers = 3;
  uint32_t consumers_per_queue = 1;
  Duration act_every = Milliseconds(30);  // Mean time between two actions of a client.
  Duration connection_life = Seconds(5);  // Time after which a client breaks its connection.

  std::array<Duration, node_sim::kFaults> every{};  // Mean interval of each fault; 0: never.
  Duration move_every{0};        // Mean interval at which an operator moves a queue; 0: never.
  bool has_mirrors = false;      // See MirrorOperator.
  bool has_amqp10 = false;       // See Amqp10User.
  bool has_mqtt = false;         // See mqtt_sim::Devices.
  Duration chaos = Seconds(10);  // Duration of the phase with faults.

  // Whether node_sim::kFrailNode may lose synced data. It must not have a queue's only replica
  // then.
  bool MayLose() const;
  // Whether nodes create definitions while they cannot reach a majority, and merge them later.
  bool DefinesAlone() const { return partitions.mode != cluster::PartitionMode::kPauseMinority; }
};

BrokerSetup DrawSetup(uint64_t seed);
// Returns a readable description of the run.
std::string Describe(const BrokerSetup& setup);

// Queues and exchanges that every run declares at its start.
inline constexpr size_t kQuorumQueues = 3;
inline constexpr size_t kClassicQueues = 2;
inline constexpr char kToAll[] = "to-all";      // Fanout to all these queues.
inline constexpr char kToSome[] = "to-some";    // Fanout to "quorum-0" and kSmallQueue.
inline constexpr char kByKey[] = "by-key";      // Topic; users change its bindings.
inline constexpr char kGuarded[] = "guarded";   // Fanout to "quorum-0"; permissions change.
inline constexpr char kSmallQueue[] = "small";  // Quorum; refuses messages when it is full.

// Part of a queue's name if the merge after a partition has renamed it.
inline constexpr char kHealed[] = ".healed.";

}  // namespace warren::broker_sim
