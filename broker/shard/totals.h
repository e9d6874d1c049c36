// Totals: counts and sizes of a broker, for metrics and operators.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/time/time.h"

#include "broker/limits/alarms.h"
#include "broker/ports/metrics.h"
#include "broker/ports/rows.h"
#include "broker/ports/stream_status.h"
#include "cluster/catalog/records/records.h"
#include "queue/balance.h"
#include "queue/inspection.h"

namespace warren::broker {

// Positions in the Raft log of a group, or the sums of several groups.
struct LogPositions {
  uint64_t term = 0;
  uint64_t written = 0;  // The last entry on this node's disk.
  uint64_t committed = 0;
  uint64_t snapshot = 0;
  // The time that a recent entry took to commit, if this node leads the group. For several groups,
  // the longest time.
  absl::Duration commit_time;

  LogPositions& operator+=(const LogPositions& more) {
    term += more.term;
    written += more.written;
    committed += more.committed;
    snapshot += more.snapshot;
    commit_time = std::max(commit_time, more.commit_time);
    return *this;
  }
};

// The sums of the queues that have their leader on this node. So sums over all nodes count each
// message once.
struct QueueSums {
  uint64_t consumers = 0;
  uint64_t messages = 0;  // See queue::Counts::total().
  uint64_t message_bytes = 0;
  uint64_t ready = 0;
  uint64_t ready_bytes = 0;
  uint64_t unacknowledged = 0;
  uint64_t unacknowledged_bytes = 0;
  uint64_t delayed = 0;
  uint64_t dead_letters = 0;      // Kept until their target queue confirms them.
  absl::Duration oldest_age;      // Of the oldest ready message.
  uint64_t short_of_members = 0;  // Queues with too few members; see MissingMembers().
  uint64_t stream_messages = 0;   // The part of `ready` that streams keep.
  uint64_t stream_segments = 0;
  uint64_t stream_lost_messages = 0;
  uint64_t stream_forgotten_offsets = 0;
  uint64_t stream_forgotten_publishers = 0;
  LogPositions logs;  // Also of the followers on this node.
};

// The sums of all shards at about the same time.
struct Totals {
  Counters counters;
  ProtocolCounters by_protocol;  // The parts of `counters`.
  QueueSums of_queues;
  uint64_t discarded = 0;  // See LossLedger::discarded().

  uint64_t timeout_factor = 1;  // See replication::LivenessConfig::timeout_factor.
  uint64_t elections = 0;       // Won since the start; see replication::GroupPorts::OnElected().
  uint64_t nodes = 1;           // Number of nodes in the cluster.

  uint64_t connections = 0;
  uint64_t channels = 0;
  uint64_t queues = 0;
  uint64_t exchanges = 0;
  uint64_t vhosts = 0;
  uint64_t users = 0;

  uint64_t groups = 0;              // Replicas on this node.
  uint64_t groups_quarantined = 0;  // Those without a queue in the catalog.
  uint64_t handles = 0;

  // Outcomes of merging local definitions after partitions, counted in the healing history.
  uint64_t healed_adopted = 0;
  uint64_t healed_renamed = 0;
  uint64_t healed_discarded = 0;

  Alarms alarms;
  Resources resources;
  AlarmLimits limits;
};

// The counts, the age and the voters are valid only if the queue's leader is on this node
// (`serves`).
struct QueueRow {
  std::shared_ptr<const cluster::Queue> queue;
  queue::Counts counts;
  uint64_t voters = 0;                   // Without the stalled ones.
  std::vector<cluster::NodeId> stalled;  // See replication/host/group/stall_watch.h.
  // For a classic queue: the other voters that work, and that were sent all committed entries.
  std::vector<cluster::NodeId> synchronised{};
  bool serves = false;
  uint64_t memory_bytes = 0;  // The state of the queue; with its messages if it is in memory.
  absl::Duration oldest_age;  // Of the oldest ready message; zero if there is none.
  absl::Duration oldest_unacknowledged_age;  // Since its delivery; zero if there is none.
  // Unset for a stream, and until all nodes support it. `since` is 0 if nothing has happened since.
  std::optional<queue::Balance> balance{};
  absl::Duration idle_for{};  // Since the last entry of its log.
  LogPositions log;
  std::optional<StreamStatus> stream;  // Set if this node has a replica of a stream.
};

// Returns how many members the queue lacks in a cluster with this number of nodes. A member on an
// unavailable node counts as present. A member that is still copying the queue, or that does not
// catch up, counts as missing.
inline uint64_t MissingMembers(const cluster::Queue& queue, uint64_t voters, uint64_t nodes) {
  const uint64_t target = std::min<uint64_t>(queue.target_group_size, nodes);
  return target > voters ? target - voters : 0;
}

// A group that needs a certain node.
struct CriticalGroup {
  enum class Why : uint8_t {
    kLosesMajority,  // The other voters that follow the leader are not a majority.
    kNoLeader,       // Only a leader knows which voters are up to date.
    kNoMajority,     // For the catalog: the node does not reach a majority of the nodes.
  };
  cluster::GroupId group;
  std::shared_ptr<const cluster::Queue> queue;  // Null: the catalog itself.
  Why why = Why::kLosesMajority;
};

// This node's replica of a group that may have no majority after the loss of certain nodes.
struct StrandedMember {
  cluster::GroupId group;
  raft::Index applied_max;  // This and the next: see replication::Group::LogSummary.
  uint64_t given_up = 0;
  raft::EntryId last;     // Of its log.
  bool is_whole = false;  // False: the replica fetches entries, or has failed.
  bool has_failed = false;
  bool is_stranded = false;  // See broker/catalog/stranded.h.
  bool leads = false;
  bool is_amnesiac = false;
  bool is_empty = false;  // It was created by a message, and has received nothing yet.
  std::vector<cluster::NodeId> voters = {};  // Not set unless it is whole.
  std::vector<cluster::NodeId> outgoing_voters = {};
};

}  // namespace warren::broker
