// NodeOwner: the simulation that simulated nodes belong to.
#pragma once

#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "chaos/nodes/setup.h"
#include "replication/host/shard/shard.h"
#include "replication/protocol/state_machine.h"

namespace warren::node_sim {

class Node;

// Called by a node, in this order in each of its lives:
//
//   OnProcessBegins, MakeMachine..., OnStarted, (OnPass, MakeMachine)..., OnProcessEnds, OnGone
class NodeOwner {
 public:
  virtual ~NodeOwner() = default;

  // Returns the nodes that a process knows when it starts; may include itself.
  virtual std::vector<NodeId> Peers() const = 0;
  // Returns the kinds of groups besides queues.
  virtual std::map<replication::GroupKind, replication::GroupTraits> OtherKinds() const {
    return {};
  }
  virtual std::unique_ptr<replication::StateMachine> MakeMachine(Node& node,
                                                                 replication::GroupKind kind,
                                                                 replication::Group* group) = 0;

  virtual void OnProcessBegins(Node& /*node*/) {}  // The node has neither shards nor groups yet.
  virtual void OnStarted(Node& /*node*/) {}        // The groups are recovered.
  // Called at the end of each pass. New work for the shard leads to another pass.
  virtual void OnPass(Node& /*node*/, replication::Shard& /*shard*/) {}
  virtual void OnProcessEnds(Node& /*node*/) {}  // The shards still exist.
  virtual void OnGone(Node& /*node*/) {}         // The shards are destroyed.
  // The process refuses to start with the data on its disk.
  virtual void OnCannotOpen(Node& /*node*/) {}
  // Returns whether an injected fault explains an ERROR in the node's log.
  virtual bool Explains(const Node& /*node*/, std::string_view /*event*/) const { return false; }
};

}  // namespace warren::node_sim
