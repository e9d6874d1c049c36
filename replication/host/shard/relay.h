// Relay: messages between nodes that reach each other only through a third node.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/functional/function_ref.h"

#include "base/bytes_chain.h"
#include "replication/liveness/connectivity.h"
#include "replication/transport/transport.h"
#include "replication/wire/envelope.h"

namespace warren::replication {

// In a partial partition, a node can have a majority and still not reach the leader of a queue. No
// choice of leaders helps if every node misses some other node, as in a ring. So a node that
// reaches both forwards their messages:
//
//     origin --- kRelay{origin, target, message} ---> relay --- the same ---> target
//
// A message is forwarded at most once. Heartbeats are never forwarded, so leases and the matrix
// describe the real network.
//
// The target cannot see the origin's stream break, or the relay drop a message. The relay therefore
// sends it an empty message in the origin's name, which means that messages were lost.
//
// Pure; owned by one shard. Format: docs/formats/envelope.md.
class Relay {
 public:
  using SendFn = absl::FunctionRef<bool(NodeId to, StreamClass stream, base::BytesChain message)>;

  static constexpr size_t kOverheadBytes = kEnvelopeHeaderBytes + 17;

  explicit Relay(NodeId self) : self_(self) {}

  void SetRoutes(std::vector<Route> routes) { routes_ = std::move(routes); }
  const std::vector<Route>& routes() const { return routes_; }
  const Route* FindRoute(NodeId to) const;  // Null if messages to the node are sent directly.

  // Sends the result of Wrap() directly or along its route. Returns false if it was dropped.
  bool Send(NodeId to, StreamClass stream, base::BytesChain message, SendFn send) const;

  struct Arrival {
    NodeId origin;
    std::optional<Envelope> message;  // Empty if messages of the origin were lost.
  };
  // Takes an envelope of the kind kRelay. Returns its content if this node is the target. Forwards
  // it otherwise. Ignores invalid ones.
  std::optional<Arrival> OnEnvelope(const Envelope& envelope, SendFn send);

  // Call when messages from `node` to this node may have been lost.
  void OnLoss(NodeId node);
  // Call regularly. Notices that no stream accepts are kept for the next call.
  void SendLossNotices(SendFn send);

 private:
  using Pair = std::pair<NodeId, NodeId>;  // Origin and target.

  const NodeId self_;
  std::vector<Route> routes_;
  absl::btree_set<Pair> forwarded_;
  absl::btree_set<Pair> lost_;  // The target has not been told yet.
};

}  // namespace warren::replication
