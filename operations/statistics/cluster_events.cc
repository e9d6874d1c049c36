#include "operations/statistics/cluster_events.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "broker/member_list.h"
#include "cluster/catalog/catalog.h"

namespace warren::operations {
namespace {

// All policies by kind, vhost and name. A policy that is changed gets a new pointer.
using PoliciesByName =
    std::map<std::tuple<cluster::PolicyKind, std::string, std::string>, const cluster::Policy*>;

PoliciesByName PoliciesOf(const broker::Topology& topology) {
  PoliciesByName policies;
  topology.ForEachVhost([&](const broker::VhostView& vhost) {
    for (const auto kind : {cluster::PolicyKind::kUser, cluster::PolicyKind::kOperator}) {
      vhost.ForEachPolicy(kind, [&](const cluster::Policy& policy) {
        policies[{kind, policy.vhost, policy.name}] = &policy;
      });
    }
  });
  return policies;
}

void FindPolicyEvents(const ClusterState& before, const ClusterState& now,
                      std::vector<ClusterEvent>* events) {
  if (before.topology == now.topology) return;
  const PoliciesByName old = PoliciesOf(*before.topology);
  const PoliciesByName current = PoliciesOf(*now.topology);
  const auto add = [&](const char* kind, const cluster::Policy& policy) {
    events->push_back(
        {.time = now.sample->time, .kind = kind, .subject = policy.name, .vhost = policy.vhost});
  };
  for (const auto& [name, policy] : current) {
    const auto found = old.find(name);
    if (found == old.end() || found->second != policy) add("policy_set", *policy);
  }
  for (const auto& [name, policy] : old) {
    if (!current.contains(name)) add("policy_deleted", *policy);
  }
}

}  // namespace

std::vector<ClusterEvent> FindEvents(const ClusterState& before, const ClusterState& now) {
  std::vector<ClusterEvent> events;
  const absl::Time time = now.sample->time;
  const auto add_if_changed = [&](bool was, bool is, const char* begins, const char* ends) {
    if (was != is) events.push_back({.time = time, .kind = is ? begins : ends});
  };
  const broker::Alarms& old_alarms = before.sample->totals.alarms;
  const broker::Alarms& alarms = now.sample->totals.alarms;
  add_if_changed(old_alarms.memory, alarms.memory, "memory_alarm", "memory_alarm_cleared");
  add_if_changed(old_alarms.disk, alarms.disk, "disk_alarm", "disk_alarm_cleared");
  add_if_changed(before.is_drained, now.is_drained, "drained", "undrained");
  for (const auto& [name, is_reachable] : now.peers) {
    const auto found = before.peers.find(name);
    const bool was_reachable = found != before.peers.end() && found->second;
    if (was_reachable == is_reachable) continue;
    events.push_back(
        {.time = time, .kind = is_reachable ? "reachable" : "unreachable", .subject = name});
  }
  const auto& led = before.sample->queues;
  const auto elected =
      std::count_if(now.sample->queues.begin(), now.sample->queues.end(), [&](const auto& queue) {
        return queue.first < before.next_group && !led.contains(queue.first);
      });
  if (elected > 0) {
    events.push_back({.time = time, .kind = "elected", .count = static_cast<uint64_t>(elected)});
  }
  FindPolicyEvents(before, now, &events);
  return events;
}

void ClusterEvents::Observe(std::shared_ptr<const Sample> sample) {
  ClusterState now{.sample = std::move(sample), .topology = broker_.topology(), .next_group = {}};
  const cluster::NodeId self = broker_.node().identity().node;
  const broker::MemberList nodes(self, node_name_, broker_.ListMembers());
  for (const broker::MemberList::Node& node : nodes.nodes()) {
    if (node.record.node == self) {
      now.is_drained = node.record.drained;
    } else {
      now.peers[node.name] = node.is_up;
    }
  }
  broker_.ReadCatalog(
      [&now](const cluster::Catalog& catalog) { now.next_group = catalog.state().next_group(); });
  const absl::MutexLock lock(&mutex_);
  if (last_) {
    for (ClusterEvent& event : FindEvents(*last_, now)) events_.push_back(std::move(event));
  } else {
    events_.push_back({.time = now.sample->time, .kind = "started"});
  }
  while (events_.size() > kEventsMax) events_.pop_front();
  std::map<std::string, absl::Time> since;
  for (const auto& [name, is_reachable] : now.peers) {
    const bool is_same = peers_since_.contains(name) && last_->peers.at(name) == is_reachable;
    since[name] = is_same ? peers_since_[name] : now.sample->time;
  }
  peers_since_.swap(since);
  last_ = std::move(now);
}

absl::Time ClusterEvents::Since(const std::string& node, bool is_reachable, absl::Time now) const {
  const absl::MutexLock lock(&mutex_);
  if (!last_) return absl::InfinitePast();
  const auto found = last_->peers.find(node);
  return found != last_->peers.end() && found->second == is_reachable ? peers_since_.at(node) : now;
}

std::vector<ClusterEvent> ClusterEvents::List() const {
  const absl::MutexLock lock(&mutex_);
  return {events_.begin(), events_.end()};
}

}  // namespace warren::operations
