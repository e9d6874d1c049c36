#include "broker/queues/session_handles.h"

#include <algorithm>
#include <utility>

#include "broker/queues/session_handle.h"

namespace warren::broker {

SessionHandles::SessionHandles(const QueueHandleConfig& config, replication::Shard* shard,
                               DeferFn defer, MakeHandleFn make_stream_handle)
    : config_(config),
      context_{.shard = shard,
               .session = config.session,
               .defer = std::move(defer),
               .unreachable_nodes = UnreachableNodes(config.absence_max),
               .leaderless_max = config.leaderless_max,
               .confirms = &confirms_},
      make_stream_handle_(std::move(make_stream_handle)),
      self_(std::make_shared<SessionHandles*>(this)) {}

SessionHandles::~SessionHandles() { *self_ = nullptr; }

std::shared_ptr<QueueHandle> SessionHandles::Open(
    const std::shared_ptr<const cluster::Queue>& queue) {
  Kept& kept = handles_[queue->group];
  if (std::shared_ptr<QueueHandle> held = kept.shared.lock()) return held;
  if (kept.handle != nullptr && kept.handle->IsGone()) Retire(std::move(kept.handle));
  if (kept.handle == nullptr) {
    Counted& counted = traffic_[queue->group];
    counted.queue = queue;
    if (counted.traffic == nullptr) counted.traffic = std::make_shared<QueueTraffic>();
    kept.handle = queue->traits().is_stream
                      ? make_stream_handle_(&context_, queue, counted.traffic)
                      : std::make_unique<SessionHandle>(&context_, queue, counted.traffic);
  }
  kept.idle = 0;
  std::shared_ptr<QueueHandle> handle(kept.handle.get(),
                                      [self = self_, group = queue->group](QueueHandle*) {
                                        if (*self != nullptr) (*self)->OnUnused(group);
                                      });
  kept.shared = handle;
  return handle;
}

void SessionHandles::CatchUp(cluster::GroupId group, CaughtUpFn then) {
  const auto found = handles_.find(group);
  if (found == handles_.end()) return then(CaughtUp::kExecuted);
  found->second.handle->CatchUp(std::move(then));
}

void SessionHandles::SendSettlements(cluster::GroupId group) {
  const auto found = handles_.find(group);
  if (found != handles_.end()) found->second.handle->SendSettlements();
}

void SessionHandles::OnMoved(const std::shared_ptr<const cluster::Queue>& queue) {
  const auto found = handles_.find(queue->group);
  if (found != handles_.end()) found->second.handle->SetQueue(queue);
  for (const auto& handle : retired_) {
    if (handle->queue()->group == queue->group) handle->SetQueue(queue);
  }
}

void SessionHandles::OnDeleted(cluster::GroupId group) {
  const auto found = handles_.find(group);
  if (found != handles_.end()) found->second.handle->OnDeleted();
}

void SessionHandles::OnUnused(replication::GroupId group) {
  const auto found = handles_.find(group);
  if (found == handles_.end()) return;
  found->second.idle = ++last_idle_;
  // Does not use the shard, because handles may outlive it.
  newly_idle_.push_back({.group = group, .number = last_idle_, .since = {}});
}

bool SessionHandles::AreQuiet() const {
  return std::ranges::all_of(handles_, [](const auto& each) {
    return each.second.handle->IsGone() || each.second.handle->IsQuiet();
  });
}

void SessionHandles::Retire(std::unique_ptr<ShardHandle> handle) {
  handle->Close();
  retired_.push_back(std::move(handle));
}

void SessionHandles::LookForAbsences() {
  context_.shard->ForEachNode([this](replication::NodeId node, replication::NodeNews news, auto) {
    context_.unreachable_nodes.Note(node, news == replication::NodeNews::kTrusted,
                                    context_.shard->Now());
  });
  // A queue can be unavailable although all nodes are reachable, because others were removed from
  // the cluster. Sorted, because the order of a hash table differs from run to run.
  std::vector<replication::GroupId> groups;
  for (const auto& [group, kept] : handles_) {
    if (kept.handle->IsUnavailable()) groups.push_back(group);
  }
  std::sort(groups.begin(), groups.end());
  for (const replication::GroupId group : groups) {
    const auto found = handles_.find(group);
    if (found == handles_.end()) continue;
    ShardHandle& handle = *found->second.handle;  // Remains valid when users open other handles.
    handle.GiveUpIfAway();
    handle.RefuseIfLeaderless();
  }
  for (const auto& handle : retired_) handle->GiveUpIfAway();
}

void SessionHandles::AddTo(std::vector<QueueTrafficRow>* rows, Slice* slice, ExistsFn exists) {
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

void SessionHandles::ForgetDeleted(ExistsFn exists) {
  constexpr size_t kSearchedMin = 64;
  if (traffic_.size() < 2 * traffic_kept_ + kSearchedMin) return;
  absl::erase_if(traffic_, [&exists](const auto& each) { return !exists(*each.second.queue); });
  traffic_kept_ = traffic_.size();
}

void SessionHandles::Tick() {
  LookForAbsences();
  confirms_.Release(/*mark=*/0, {});  // A policy may have changed.
  std::erase_if(retired_, [this](const auto& handle) {
    return handle->CanDestroy() && !confirms_.HasAnyOf(*handle);
  });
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
    const auto found = handles_.find(idle.group);
    if (found == handles_.end() || found->second.idle != idle.number) continue;
    // Without its session, a handle would not notice that held messages are lost.
    const ShardHandle& handle = *found->second.handle;
    if (!handle.IsGone() && (!handle.IsQuiet() || confirms_.HasAnyOf(handle))) {
      idle_.push_back({.group = idle.group, .number = idle.number, .since = now});
      continue;
    }
    if (found->second.handle->IsGone()) traffic_.erase(idle.group);
    Retire(std::move(found->second.handle));
    handles_.erase(found);
  }
}

}  // namespace warren::broker
