#include "cluster/placement/placement.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "base/rng.h"

namespace warren::cluster {

using replication::NodeId;

std::vector<NodeId> PlaceMembers(NodeId home, size_t size, std::vector<Place> places,
                                 uint64_t seed) {
  std::vector<NodeId> members = {home};
  std::map<std::string, size_t> in_zone;
  const auto take = [&](std::vector<Place>::iterator place) {
    if (!place->zone.empty()) ++in_zone[place->zone];
    places.erase(place);
  };
  const auto is_home = [home](const Place& place) { return place.node == home; };
  if (const auto at = std::find_if(places.begin(), places.end(), is_home); at != places.end()) {
    take(at);
  }
  const auto cost = [&](const Place& place) {
    const auto zone = in_zone.find(place.zone);
    return std::tuple(!place.is_open, place.is_stalled, !place.is_named,
                      zone == in_zone.end() ? 0 : zone->second, place.load,
                      base::Rng(seed, place.node.value()).Next(), place.node);
  };
  while (members.size() < size && !places.empty()) {
    const auto best =
        std::min_element(places.begin(), places.end(),
                         [&](const Place& a, const Place& b) { return cost(a) < cost(b); });
    members.push_back(best->node);
    take(best);
  }
  return members;
}

namespace {

// Returns the best open place for another member, other than `except`; null if there is none.
Place* FindPlace(const std::vector<NodeId>& members, NodeId except, std::vector<Place>* places) {
  const auto is_member = [&members](const Place& place) {
    return std::find(members.begin(), members.end(), place.node) != members.end();
  };
  const auto cost = [&](const Place& place) {
    const auto shares_zone = [&](const Place& other) {
      return !place.zone.empty() && other.zone == place.zone && is_member(other);
    };
    return std::tuple(std::count_if(places->begin(), places->end(), shares_zone), place.load,
                      place.node);
  };
  Place* best = nullptr;
  for (Place& place : *places) {
    if (place.node == except || !place.is_open || is_member(place)) continue;
    if (best == nullptr || cost(place) < cost(*best)) best = &place;
  }
  return best;
}

}  // namespace

std::vector<NodeId> ReplaceMember(std::vector<NodeId> members, NodeId lost,
                                  std::vector<Place>* places) {
  std::erase(members, lost);
  if (members.empty()) return {};
  Place* const place = FindPlace(members, lost, places);
  if (place == nullptr) return {};
  ++place->load;
  members.push_back(place->node);
  return members;
}

std::vector<NodeId> AddMembers(std::vector<NodeId> members, size_t size,
                               std::vector<Place>* places) {
  while (members.size() < size) {
    Place* const place = FindPlace(members, NodeId(), places);
    if (place == nullptr) break;
    ++place->load;
    members.push_back(place->node);
  }
  return members;
}

NodeId LeastBusyHome(NodeId usual, const std::vector<Place>& places) {
  const auto cost = [usual](const Place& place) {
    return std::tuple(!place.is_open, place.is_stalled, place.homes, place.node != usual,
                      place.node);
  };
  const auto best =
      std::min_element(places.begin(), places.end(),
                       [&](const Place& a, const Place& b) { return cost(a) < cost(b); });
  return best == places.end() || !best->is_open ? usual : best->node;
}

std::vector<Placement> EvenOutHomes(std::vector<Placement> queues,
                                    const std::vector<NodeId>& nodes) {
  std::map<NodeId, uint64_t> homes;
  for (const NodeId node : nodes) homes[node] = 0;
  for (const Placement& queue : queues) {
    const auto home = homes.find(queue.members.front());
    if (home != homes.end()) ++home->second;
  }
  std::vector<bool> changed(queues.size());
  // Terminates, because each change reduces the difference between two nodes.
  for (bool any = true; any;) {
    any = false;
    for (size_t i = 0; i < queues.size(); ++i) {
      std::vector<NodeId>& members = queues[i].members;
      const auto cost = [&homes](NodeId node) {
        const auto at = homes.find(node);
        return at == homes.end() ? UINT64_MAX : at->second;
      };
      const auto best = std::min_element(members.begin(), members.end(),
                                         [&](NodeId a, NodeId b) { return cost(a) < cost(b); });
      // The change must reduce the imbalance. Nodes that must not be a home have no count.
      if (cost(*best) == UINT64_MAX || cost(*best) + 1 >= cost(members.front())) continue;
      const auto home = homes.find(members.front());
      if (home != homes.end()) --home->second;
      ++homes[*best];
      std::iter_swap(members.begin(), best);
      changed[i] = any = true;
    }
  }
  std::vector<Placement> changes;
  for (size_t i = 0; i < queues.size(); ++i) {
    if (changed[i]) changes.push_back(std::move(queues[i]));
  }
  return changes;
}

}  // namespace warren::cluster
