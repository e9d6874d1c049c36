// Chooses the nodes for the members of a queue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "replication/protocol/types.h"

namespace warren::cluster {

struct Place {
  replication::NodeId node;
  std::string zone;         // Empty if the node has no zone.
  uint64_t load = 0;        // Number of queue members on the node.
  uint64_t homes = 0;       // Number of queues whose home is this node.
  bool is_open = true;      // The node is up and accepts new members.
  bool is_stalled = false;  // Its disk hangs. It comes after the other open nodes.
  bool is_named = false;    // By the queue's policy. PlaceMembers() prefers it to any zone.
};

// Returns `home` and further nodes until there are `size`. Prefers zones without a member, then the
// node with the lowest load; `seed` decides between equal nodes. Selects nodes that are not open
// only if there are too few others; their replicas start when they return. Returns fewer nodes if
// there are not enough. Deterministic.
std::vector<replication::NodeId> PlaceMembers(replication::NodeId home, size_t size,
                                              std::vector<Place> places, uint64_t seed);

// Returns the members with another open node in place of `lost`, selected by zone and load as
// above, and updates the load in `places`. The home does not change unless it is `lost`. Returns an
// empty list if there is no suitable node or no other member.
std::vector<replication::NodeId> ReplaceMember(std::vector<replication::NodeId> members,
                                               replication::NodeId lost,
                                               std::vector<Place>* places);

// Adds members by the same rules until there are `size` or no open node is left.
std::vector<replication::NodeId> AddMembers(std::vector<replication::NodeId> members, size_t size,
                                            std::vector<Place>* places);

// Returns the open node that is the home of the fewest queues, preferably `usual` if several have
// equally few. Returns `usual` if no node is open.
replication::NodeId LeastBusyHome(replication::NodeId usual, const std::vector<Place>& places);

// The members of a queue, with the home first.
struct Placement {
  replication::GroupId group;
  std::vector<replication::NodeId> members;
  friend bool operator==(const Placement&, const Placement&) = default;
};
// Distributes the homes of `queues` over `nodes` as evenly as their members allow. Returns only the
// changed placements, which have the same members in another order.
std::vector<Placement> EvenOutHomes(std::vector<Placement> queues,
                                    const std::vector<replication::NodeId>& nodes);

}  // namespace warren::cluster
