// QueueReconciler: sends the configurations of queues to their groups.
//
// An old configuration can delete messages, so it must never follow a newer one. Its version is the
// index of the catalog's log at which it was read, and a group refuses versions below its own.
#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "broker/catalog/queue_reconciler.h"

namespace warren::broker {
namespace {

constexpr absl::Duration kConfigureTimeout = absl::Seconds(30);

// A version is the catalog's index plus a multiple of this number, its era. A queue begins a new
// era when the catalog has lost entries, so that versions keep the order of the catalog's changes.
constexpr uint64_t kVersionsPerEra = uint64_t{1} << 48;

uint64_t IndexOfVersion(uint64_t version) { return version % kVersionsPerEra; }

// Returns whether this node becomes responsible for a queue if the responsible node fails.
bool IsSecondInLine(const std::vector<cluster::NodeId>& members, const replication::Shard& shard) {
  const auto self = std::find(members.begin(), members.end(), shard.self());
  const auto is_trusted = [&shard](cluster::NodeId member) { return shard.Trusts(member); };
  return self != members.end() && std::count_if(members.begin(), self, is_trusted) == 1;
}

}  // namespace

void QueueReconciler::OnConfigChanged(const cluster::Queue& queue) {
  const bool has_versions = platform_.shard->protocol() >= replication::kProtocolUpgradingMachines;
  const auto pending = configuring_.find(queue.group);
  // Without versions, the next command must wait, or the pending one could overtake it.
  if (pending != configuring_.end() && has_versions) {
    platform_.shard->GiveUp(pending->second);
    configuring_.erase(pending);
    queues_.EndConfiguring(queue.group);
  }
  if (IsResponsibleFor(queue.members)) return Configure(queue.group);
  if (!queue.traits().is_replicated) return;
  changed_at_[queue.group] = platform_.catalog->state_index().value();
  // The change is answered even if the responsible node is paused or lags. The old limits would
  // then delete messages that were published after that answer.
  if (has_versions && IsSecondInLine(queue.members, *platform_.shard)) Configure(queue.group);
}

// A configuration can change and change back while the responsible node is cut off. The group then
// has the right one, but needs its version to refuse the other.
bool QueueReconciler::IsOutdated(const Found& found, const cluster::Queue& queue) const {
  if (!found.config.has_value()) return false;
  const auto changed = changed_at_.find(found.group);
  return *found.config != queue.config ||
         (changed != changed_at_.end() && IndexOfVersion(found.config_version) < changed->second);
}

// `version_min` is the first version of an era.
void QueueReconciler::Configure(GroupId group, uint64_t version_min) {
  const QueuePointer* record = queues_.FindRecord(group);
  // A copy gets the configuration of its source.
  if (record == nullptr || (*record)->copy_of || !queues_.BeginConfiguring(group)) return;
  changed_at_.erase(group);
  // The record can be older than the catalog. A queue that this node declared alone has only that.
  const QueuePointer* const stored = platform_.catalog->catalog()->state().FindQueue(group);
  const cluster::Queue& queue = stored == nullptr ? **record : **stored;
  configuring_[group] = platform_.shard->Configure(
      group, queue.members, {queue.config, version_min + platform_.catalog->state_index().value()},
      kConfigureTimeout,
      [this, group](const replication::Reply& reply) { OnConfigured(group, reply); });
}

void QueueReconciler::OnConfigured(GroupId group, const replication::Reply& reply) {
  configuring_.erase(group);
  const bool has_changed = queues_.EndConfiguring(group);
  if (reply.code != absl::StatusCode::kOk) {  // Repeated, or the queue was deleted.
    logger_.Info("queue.configure_failed", {{"group", group.value()}, {"why", reply.text}});
  }
  const auto* const newer = std::get_if<replication::NewerVersion>(&reply.answer);
  if (newer == nullptr) {
    const bool is_lost = reply.code == absl::StatusCode::kDeadlineExceeded;
    if (is_lost || has_changed) RunSoon([this, group] { Configure(group); });
    return;
  }
  const uint64_t index = IndexOfVersion(newer->version);
  const uint64_t era = newer->version - index;
  if (platform_.catalog->state_index().value() >= index) {
    return RunSoon([this, group, era] { Configure(group, era); });
  }
  const QueuePointer* const record = queues_.FindRecord(group);
  if (record == nullptr || !IsResponsibleFor((*record)->members)) return;
  // This command changes nothing, but the catalog is up to date when it has been executed. Its
  // index can still be lower then, if the catalog has lost entries with its majority.
  platform_.catalog->SubmitHere(
      cluster::ForgetGroups{.groups = {}},
      [this, group, index, era](const cluster::Outcome& outcome) {
        const QueuePointer* const queue = queues_.FindRecord(group);
        if (queue == nullptr || !IsResponsibleFor((*queue)->members)) return;
        const bool has_lost = !outcome.error && platform_.catalog->state_index().value() < index;
        Configure(group, has_lost ? era + kVersionsPerEra : era);
      });
}

}  // namespace warren::broker
