#include "cluster/catalog/removing.h"

#include <memory>
#include <utility>
#include <vector>

#include "replication/protocol/versions.h"

namespace warren::cluster {
namespace {

using Bindings = std::vector<Shared<Binding>>;

void RemoveOnly(const Shared<Binding>& binding, Work& work) {
  work.state.RemoveBinding(binding);
  work.changes.emplace_back(BindingRemoved{binding});
}

// Removes the bindings and returns their sources, which may be unused now.
std::vector<std::string> RemoveAll(const Bindings& bindings, Work& work) {
  std::vector<std::string> sources;
  for (const Shared<Binding>& binding : bindings) {
    RemoveOnly(binding, work);
    if (sources.empty() || sources.back() != binding->source) sources.push_back(binding->source);
  }
  return sources;
}

// Removes the exchange and its bindings. Returns the sources of the incoming ones, which may be
// unused now.
std::vector<std::string> RemoveWithBindings(const Shared<Exchange>& exchange, Work& work) {
  const BindingIndex& index = work.state.FindVhost(exchange->vhost)->bindings;
  RemoveAll(index.FromSource(exchange->name), work);
  std::vector<std::string> sources =
      RemoveAll(index.ToDestination(DestinationKind::kExchange, exchange->name), work);
  work.state.RemoveExchange(*exchange);
  work.changes.emplace_back(ExchangeGone{exchange});
  return sources;
}

// Removes the auto-delete exchanges among `names` that have lost their last binding. Uses a list
// instead of recursion, because clients control the length of exchange chains.
void RemoveUnused(const std::string& vhost, std::vector<std::string> names, Work& work) {
  // The active site decides. It may have bindings of temporary queues.
  if (work.state.site()->role == SiteRole::kStandby) return;
  while (!names.empty()) {
    const std::string name = std::move(names.back());
    names.pop_back();
    const Shared<Exchange>* found = work.state.FindExchange(vhost, name);
    if (found == nullptr || !(*found)->auto_delete) continue;
    if (work.state.FindVhost(vhost)->bindings.HasSource(name)) continue;
    const Shared<Exchange> exchange = *found;
    const std::vector<std::string> more = RemoveWithBindings(exchange, work);
    names.insert(names.end(), more.begin(), more.end());
  }
}

}  // namespace

void Remove(const Shared<Queue>& queue, DataCleanup cleanup, Work& work, DeletionCause cause) {
  const BindingIndex& index = work.state.FindVhost(queue->vhost)->bindings;
  const std::vector<std::string> sources =
      RemoveAll(index.ToDestination(DestinationKind::kQueue, queue->name), work);
  work.state.RemoveQueue(*queue);
  work.changes.emplace_back(QueueGone{queue, cause});
  if (cleanup == DataCleanup::kNeeded) {
    const Tombstone tombstone{
        .group = queue->group, .members = queue->members, .durability = queue->durability()};
    work.state.PutTombstone(tombstone);
    work.changes.emplace_back(GroupToDelete{tombstone});
  }
  RemoveUnused(queue->vhost, sources, work);
}

void Remove(const Shared<Exchange>& exchange, Work& work) {
  const std::vector<std::string> sources = RemoveWithBindings(exchange, work);
  RemoveUnused(exchange->vhost, sources, work);
}

void Remove(const Shared<Binding>& binding, Work& work) {
  RemoveOnly(binding, work);
  RemoveUnused(binding->vhost, {binding->source}, work);
}

void NoteLoss(const Queue& queue, Work& work) {
  if (queue.is_on_disk() && !queue.copy_of &&
      work.state.settings().protocol >= replication::kProtocolUpgradingMachines)
    work.state.AddLostGroup(queue.group);
}

void RemoveVhostOfSetAside(const Queue& removed, Work& work) {
  if (removed.set_aside && work.state.FindVhost(removed.vhost)->queues.empty())
    Apply(DeleteVhost{removed.vhost}, work);  // It stays if an operator has protected it.
}

void Recreate(const Shared<Queue>& queue, NodeId home, Work& work) {
  const BindingIndex& index = work.state.FindVhost(queue->vhost)->bindings;
  const Bindings bindings = index.ToDestination(DestinationKind::kQueue, queue->name);
  RemoveAll(bindings, work);
  work.state.RemoveQueue(*queue);
  work.changes.emplace_back(QueueGone{queue});
  auto empty = std::make_shared<Queue>(*queue);
  empty->group = work.state.TakeGroup();
  empty->members = {home};
  empty->has_moved = false;
  const Shared<Queue> put = std::move(empty);
  work.state.PutQueue(put);
  work.changes.emplace_back(QueuePut{.queue = put, .config_changed = false});
  for (const Shared<Binding>& binding : bindings) {
    work.state.AddBinding(binding);
    work.changes.emplace_back(BindingAdded{binding});
  }
}

void ReportPermissions(const std::string& user, const std::string& vhost, Work& work) {
  PermissionsChanged change{.user = user, .vhost = vhost, .permission = nullptr, .topics = {}};
  if (const VhostContent* content = work.state.FindVhost(vhost)) {
    const auto permission = content->permissions.find(user);
    if (permission != content->permissions.end()) change.permission = permission->second;
    for (auto at = content->topics.lower_bound({user, ""});
         at != content->topics.end() && at->first.first == user; ++at) {
      change.topics.push_back(at->second);
    }
  }
  work.changes.emplace_back(std::move(change));
}

}  // namespace warren::cluster
