#include "cluster/placement/mirrors.h"

#include <algorithm>
#include <utility>

namespace warren::cluster {

using replication::NodeId;

std::vector<NodeId> AddMirrors(std::vector<NodeId> members, const MirrorGoal& goal,
                               const std::vector<Place>& places) {
  for (const NodeId node : goal.named) {
    const auto place = std::ranges::find(places, node, &Place::node);
    if (place != places.end() && place->is_open && std::ranges::count(members, node) == 0)
      members.push_back(node);
  }
  if (members.size() >= goal.size) return members;
  std::vector<Place> loaded = places;
  return AddMembers(std::move(members), goal.size, &loaded);
}

std::vector<NodeId> DropMirrors(std::vector<NodeId> members, const MirrorGoal& goal,
                                const std::vector<NodeId>& ready) {
  const auto prefer = [&members](const std::vector<NodeId>& nodes) {
    std::stable_partition(members.begin(), members.end(),
                          [&nodes](NodeId node) { return std::ranges::count(nodes, node) > 0; });
  };
  if (members.size() > goal.size) {
    prefer(goal.named);
    prefer(ready);
    members.resize(goal.size);
  }
  if (!goal.named.empty()) prefer(goal.named);
  return members;
}

}  // namespace warren::cluster
