// ClusterSetup: everything that the seed of a run determines: nodes, network, disks, clients and
// faults.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/nodes/setup.h"
#include "chaos/seed_runs/time.h"
#include "queue/config.h"
#include "raft/node_set.h"
#include "replication/session/queue_replica.h"
#include "replication/session/session.h"
#include "replication/transport/transport.h"

namespace warren::node_sim {
class Node;
}

namespace warren::cluster_sim {

using node_sim::Node;
using replication::GroupId;
using replication::NodeId;
using replication::ShardNo;
using replication::StreamClass;
using seed_runs::Duration;
using seed_runs::Milliseconds;
using seed_runs::Seconds;
using seed_runs::Time;

// Kinds of faults. The first ones are those of node_sim::FaultKind.
enum class FaultKind : uint8_t {
  kCrash,         // One or all processes are killed and restarted.
  kPowerLoss,     // A node loses power, immediately or during a write.
  kBlackout,      // All nodes lose power.
  kPause,         // A process is suspended: SIGSTOP, SIGCONT.
  kPartition,     // Some nodes cannot reach the others.
  kOneWay,        // One node cannot reach another one.
  kBreak,         // The streams from one node to another break.
  kSlowLink,      // One direction of a link is slow.
  kTransfer,      // A leader is asked to transfer its leadership.
  kMembers,       // A group moves to other nodes.
  kReplace,       // A node leaves all groups, or is lost with its disk; a new one replaces it.
  kDecay,         // Stored data changes.
  kLostLog,       // A node loses its log, but not its identity.
  kRemoveGroup,   // A queue is deleted.
  kClock,         // A node's wall clock is changed by seconds or months.
  kLateRequests,  // Requests and their answers arrive late, twice, or both.
  kHungDisk,      // A disk completes no write for a while.
};
inline constexpr std::array<std::string_view, 17> kFaultNames = {
    "crash",    "power_loss",   "blackout", "pause",         "partition", "one_way",
    "break",    "slow_link",    "transfer", "members",       "replace",   "decay",
    "lost_log", "remove_group", "clock",    "late_requests", "hung_disk",
};
inline constexpr size_t kFaults = kFaultNames.size();

struct GroupPlan {
  raft::NodeSet members;
  queue::QueueConfig queue;
  // If true, messages are removed only when a client settles them. If false, also by expiry,
  // limits, purges and automatic acknowledgement.
  bool is_strict = true;
};

struct WorkloadSetup {
  uint32_t clients_per_node = 2;
  Duration act_every = Milliseconds(20);  // The interval between a client's actions.
  uint32_t batch_max = 4;
  uint32_t content_max = 300;
  // In bursts, messages have up to this size. 0: there are no such bursts.
  uint32_t large_content_max = 0;
  // The maximum time between a delivery and its acknowledgement.
  Duration think_max = Milliseconds(100);
  Duration session_life = Seconds(4);
  uint32_t backlog_max = 400;  // Publishers wait while more messages of a group are not consumed.
};

struct ClusterSetup : node_sim::NodeSetup {
  uint64_t seed = 0;
  size_t nodes = 3;
  replication::QueueReplicaConfig queues;
  replication::SessionConfig session;
  WorkloadSetup workload;
  std::vector<GroupPlan> groups;

  std::array<Duration, kFaults> every{};  // The average interval of each fault. 0: never.
  Duration chaos = Seconds(10);           // The time with faults.
  // How many times longer than usual the cluster may need for anything. The slowness of network and
  // disks is no fault, and does not end with the faults.
  int64_t slowness = 1;

  Duration Every(FaultKind kind) const { return every[static_cast<size_t>(kind)]; }
  bool Has(FaultKind kind) const { return Every(kind) != Duration(0); }
};

ClusterSetup DrawSetup(uint64_t seed);
// Returns a readable description of the run.
std::string Describe(const ClusterSetup& setup);

}  // namespace warren::cluster_sim
