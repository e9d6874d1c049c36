#include "broker/queues/session_links.h"

#include <algorithm>
#include <utility>

namespace warren::broker {

SessionLinks::SessionLinks(const LinksConfig& config, replication::Shard* shard, DeferFn defer)
    : config_(config),
      context_{.shard = shard,
               .session = config.session,
               .defer = std::move(defer),
               .unreachable_nodes = UnreachableNodes(config.absence_max),
               .leaderless_max = config.leaderless_max},
      self_(std::make_shared<SessionLinks*>(this)) {}

SessionLinks::~SessionLinks() { *self_ = nullptr; }

std::shared_ptr<QueueLink> SessionLinks::Open(const std::shared_ptr<const cluster::Queue>& queue) {
  Kept& kept = links_[queue->group];
  if (std::shared_ptr<QueueLink> held = kept.handle.lock()) return held;
  if (kept.link != nullptr && kept.link->IsGone()) Retire(std::move(kept.link));
  if (kept.link == nullptr) {
    Counted& counted = traffic_[queue->group];
    counted.queue = queue;
    if (counted.traffic == nullptr) counted.traffic = std::make_shared<QueueTraffic>();
    kept.link = std::make_unique<SessionLink>(&context_, queue, counted.traffic);
  }
  kept.idle = 0;
  std::shared_ptr<QueueLink> handle(kept.link.get(),
                                    [self = self_, group = queue->group](QueueLink*) {
                                      if (*self != nullptr) (*self)->OnUnused(group);
                                    });
  kept.handle = handle;
  return handle;
}

void SessionLinks::CatchUp(cluster::GroupId group, CaughtUpFn then) {
  const auto found = links_.find(group);
  if (found == links_.end()) return then(CaughtUp::kExecuted);
  found->second.link->CatchUp(std::move(then));
}

void SessionLinks::OnMoved(const std::shared_ptr<const cluster::Queue>& queue) {
  const auto found = links_.find(queue->group);
  if (found != links_.end()) found->second.link->SetQueue(queue);
  for (const auto& link : retired_) {
    if (link->queue()->group == queue->group) link->SetQueue(queue);
  }
}

void SessionLinks::OnDeleted(cluster::GroupId group) {
  const auto found = links_.find(group);
  if (found != links_.end()) found->second.link->OnDeleted();
}

void SessionLinks::OnUnused(replication::GroupId group) {
  const auto found = links_.find(group);
  if (found == links_.end()) return;
  found->second.idle = ++last_idle_;
  // Does not use the shard, because handles may outlive it.
  newly_idle_.push_back({.group = group, .number = last_idle_, .since = {}});
}

void SessionLinks::Retire(std::unique_ptr<SessionLink> link) {
  link->Close();
  retired_.push_back(std::move(link));
}

void SessionLinks::LookForAbsences() {
  context_.shard->ForEachNode([this](replication::NodeId node, replication::NodeNews news, auto) {
    context_.unreachable_nodes.Note(node, news == replication::NodeNews::kTrusted,
                                    context_.shard->Now());
  });
  // A queue can be unavailable although all nodes are reachable, because others were removed from
  // the cluster. Sorted, because the order of a hash table differs from run to run.
  std::vector<replication::GroupId> groups;
  for (const auto& [group, kept] : links_) {
    if (kept.link->IsUnavailable()) groups.push_back(group);
  }
  std::sort(groups.begin(), groups.end());
  for (const replication::GroupId group : groups) {
    const auto found = links_.find(group);
    if (found == links_.end()) continue;
    SessionLink& link = *found->second.link;  // Remains valid when users open other links.
    link.GiveUpIfAway();
    link.RefuseIfLeaderless();
  }
  for (const auto& link : retired_) link->GiveUpIfAway();
}

void SessionLinks::AddTo(std::vector<QueueTrafficRow>* rows, Slice* slice, ExistsFn exists) {
  std::vector<replication::GroupId> deleted;
  slice->Step(traffic_, [&](const Counted& counted) -> size_t {
    if (exists(*counted.queue)) {
      rows->push_back({.queue = counted.queue, .traffic = *counted.traffic});
    } else {
      deleted.push_back(counted.queue->group);
    }
    return 1;
  });
  for (const replication::GroupId group : deleted) traffic_.erase(group);
}

void SessionLinks::Tick() {
  LookForAbsences();
  std::erase_if(retired_, [](const auto& link) { return link->CanDestroy(); });
  const base::MonotonicTime now = context_.shard->Now();
  std::sort(newly_idle_.begin(), newly_idle_.end(),  // Sorted for the same reason.
            [](const Idle& a, const Idle& b) { return a.group < b.group; });
  for (Idle& idle : newly_idle_) {
    idle.since = now;
    idle_.push_back(idle);
  }
  newly_idle_.clear();
  for (size_t left = idle_.size(); left > 0 && now - idle_.front().since >= config_.idle_max;
       --left) {
    const Idle idle = idle_.front();
    idle_.pop_front();
    const auto found = links_.find(idle.group);
    if (found == links_.end() || found->second.idle != idle.number) continue;
    if (!found->second.link->IsGone() && !found->second.link->IsQuiet()) {
      idle_.push_back({.group = idle.group, .number = idle.number, .since = now});
      continue;
    }
    if (found->second.link->IsGone()) traffic_.erase(idle.group);
    Retire(std::move(found->second.link));
    links_.erase(found);
  }
}

}  // namespace warren::broker
