// CountExchange: exchanges the numbers of connections between nodes.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "broker/limits/connection_counts.h"
#include "replication/host/shard/shard.h"

namespace warren::broker {

// Tells the other nodes how many connections each vhost and each user has on this node, so that
// their limits apply to the whole cluster.
//
// Changes are sent immediately: a client that connects to one node after the other is refused at
// the limit. Clients that connect to several nodes at the same moment may exceed it by a few, as
// with RabbitMQ. Connections of unreachable nodes do not count.
//
// Thread safety: the catalog's shard only.
class CountExchange {
 public:
  // Both must outlive it.
  CountExchange(replication::Shard* shard, ConnectionCounts* counts)
      : shard_(shard), counts_(counts) {}

  // Call after connections have opened or closed.
  void SendChanges();
  // Call about once a second. Sends all counts to new and returning nodes, and periodically to all
  // nodes, since messages may be lost. Removes the counts of unreachable nodes.
  void Tick();

 private:
  void Send(replication::NodeId node, const base::BytesChain& note);

  replication::Shard* const shard_;
  ConnectionCounts* const counts_;
  // The nodes that have received all counts.
  std::map<replication::NodeId, replication::Incarnation> informed_;
  uint64_t ticks_ = 0;
};

// Processes a message from another node. Returns false if the message is invalid or of another
// kind. Thread safety: any thread.
bool TakeCountNote(replication::NodeId from, const base::Bytes& note, ConnectionCounts* counts);

}  // namespace warren::broker
