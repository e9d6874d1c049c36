// ShardedNode: the interface of a node for code that runs on its shards.
#pragma once

#include <cstdint>
#include <vector>

#include "raft/types.h"
#include "replication/host/shard/shard.h"
#include "replication/liveness/matrix.h"
#include "replication/log/log_store.h"
#include "replication/protocol/types.h"
#include "replication/transport/hello.h"
#include "replication/transport/transport.h"

namespace warren::replication {

// Implemented by replication::Node, whose shards have threads, and by a simulated node, whose
// shards run as events of one thread. No function waits for a shard.
//
// Thread safety: any thread.
class ShardedNode {
 public:
  virtual ~ShardedNode() = default;

  virtual const NodeIdentity& identity() const = 0;
  virtual ShardNo shards() const = 0;
  // Returns the shard that has this node's replica of the group.
  ShardNo ShardOfGroup(GroupId group) const { return ShardOf(group, shards()); }

  // Runs the task on the shard. Tasks for one shard run in the order of posting, never during this
  // call.
  virtual void Post(ShardNo shard, ShardTask task) = 0;

  // Sets the nodes of the cluster, which may include this one. The lease requires a majority of
  // `voters`, or of all nodes if `voters` is empty.
  virtual void SetPeers(std::vector<PeerAddress> peers, std::vector<NodeId> voters) = 0;
  virtual Matrix Reachability() const = 0;
  // Returns the latest protocol version that the peer supports, or 0 if it is not connected.
  virtual uint32_t ProtocolOf(NodeId peer) const = 0;
  // Returns the bytes of entries and answers that wait to be sent to the peer.
  virtual size_t QueuedBytesFor(NodeId peer) const = 0;

  virtual log::DiskSpace GetDiskSpace() const = 0;
  virtual void WantDiskSpace(bool wanted) = 0;
};

}  // namespace warren::replication
