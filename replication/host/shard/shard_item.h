// ShardItem: the events that a shard processes.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "raft/types.h"
#include "replication/host/group/group_ports.h"
#include "replication/liveness/clock_choice.h"
#include "replication/liveness/connectivity.h"
#include "replication/protocol/message.h"
#include "replication/protocol/types.h"
#include "replication/wire/envelope.h"

namespace warren::replication {

class Shard;

struct FromPeer {  // The messages of one frame for this shard.
  NodeId from;
  std::vector<Envelope> messages;
};
struct FromShard {  // From a shard of the same node, to a queue's leader or to a session.
  GroupId group;
  ShardNo shard = 0;
  bool to_leader = true;
  SessionMessage message;
};
struct WritesCompleted {  // Contains a group once for each completed write.
  std::vector<GroupId> groups;
};
// See log::LogListener::OnRetirementNear().
struct RetirementNear {
  std::vector<GroupId> groups;
};
struct SpaceChanged {
  bool short_of_space = false;
};
struct EntriesRead {
  GroupId group;
  ReadTag tag;
  absl::StatusOr<std::vector<raft::Entry>> entries;
};
struct NodeChanged {
  NodeId node;
  NodeNews news = NodeNews::kTrusted;
  Incarnation incarnation;
  bool removed = false;  // With kSuspected: the node was removed from the cluster.
};
struct ReachChanged {
  Connectivity connectivity;
};
struct ClockChanged {
  ClusterClocks clocks;
};
// Any other work: for users of the library, operators and replica placement.
using ShardTask = absl::AnyInvocable<void(Shard&)>;

using ShardItem = std::variant<FromPeer, FromShard, WritesCompleted, RetirementNear, SpaceChanged,
                               EntriesRead, NodeChanged, ReachChanged, ClockChanged, ShardTask>;

// A read for the reader thread, since it may wait for the disk.
struct ReadJob {
  ShardNo shard = 0;
  GroupId group;
  ReadTag tag;
  raft::Index first;  // If `sparse` is false: the range.
  raft::Index last;
  size_t bytes_max = 0;
  bool sparse = false;
  std::vector<raft::Index> indexes;  // If `sparse` is true: the entries.
};

}  // namespace warren::replication
