// QueueReconciler: sends the configurations of queues to their groups.
//
// An old configuration can delete messages, so it must never follow a newer one. Its version is the
// index of the catalog's log at which it was read, and a group refuses versions below its own.
#include <algorithm>
#include <span>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "base/back_off.h"
#include "broker/catalog/queue_reconciler.h"
#include "broker/ports/availability.h"

namespace warren::broker {
namespace {

// Doubles with each timeout, and grows with the cluster's timeout factor.
constexpr absl::Duration kConfigureTimeout = absl::Seconds(30);
constexpr int kConfigureGrowthMax = 16;
constexpr size_t kUnconfirmedExamplesMax = 3;

// A version is the catalog's index plus a multiple of this number, the era. The catalog begins a
// new era when a queue shows that the catalog has lost entries. So all senders use the same order.
constexpr uint64_t kVersionsPerEra = uint64_t{1} << 48;
constexpr char kEraParameter[] = "internal_configuration_era";

uint64_t CurrentVersion(const CatalogHost& host) {
  const auto& parameters = host.catalog()->state().global_parameters();
  const auto found = parameters.find(kEraParameter);
  uint64_t era = 0;
  if (found != parameters.end() && !absl::SimpleAtoi(found->second->value_json, &era)) era = 0;
  return era * kVersionsPerEra + host.state_index().value();
}

// Returns whether this node becomes responsible for a queue if the responsible node fails.
bool IsSecondInLine(const std::vector<cluster::NodeId>& members, const replication::Shard& shard) {
  const auto self = std::find(members.begin(), members.end(), shard.self());
  const auto is_trusted = [&shard](cluster::NodeId member) { return shard.Trusts(member); };
  return self != members.end() && std::count_if(members.begin(), self, is_trusted) == 1;
}

}  // namespace

void QueueReconciler::OnConfigChanged(const cluster::Queue& queue) {
  if (queue.copy_of) return;  // A copy gets the configuration of its source.
  const bool has_versions = platform_.shard->protocol() >= replication::kProtocolUpgradingMachines;
  const auto pending = configuring_.find(queue.group);
  // Without versions, the next command must wait, or the pending one could overtake it.
  if (pending != configuring_.end() && has_versions) {
    platform_.shard->GiveUp(pending->second);
    configuring_.erase(pending);
    queues_.EndConfiguring(queue.group);
  }
  unconfirmed_[queue.group] = {.version = CurrentVersion(*platform_.catalog)};
  // The responsible node may be paused or lag, and the old limits delete messages meanwhile.
  const bool helps =
      has_versions && queue.is_replicated() && IsSecondInLine(queue.members, *platform_.shard);
  if (helps || IsResponsibleFor(queue.members)) Configure(queue.group, {});
}

// Returns the queues whose configurations in a snapshot differ from their records.
std::vector<QueueReconciler::QueuePointer> QueueReconciler::FindReconfigured(
    std::span<const cluster::Change> changes) const {
  std::vector<QueuePointer> reconfigured;
  for (const cluster::Change& change : changes) {
    const auto* const put = std::get_if<cluster::QueuePut>(&change);
    const QueuePointer* const before =
        put == nullptr ? nullptr : queues_.FindRecord(put->queue->group);
    if (is_current_ && before != nullptr && (*before)->config != put->queue->config) {
      reconfigured.push_back(put->queue);
    }
  }
  return reconfigured;
}

// A configuration can change and change back while the responsible node is cut off. The group then
// has the right one, but needs its version to refuse the other.
bool QueueReconciler::IsOutdated(const Found& found, const cluster::Queue& queue) const {
  if (!found.config.has_value()) return false;
  const auto change = unconfirmed_.find(found.group);
  return *found.config != queue.config ||
         (change != unconfirmed_.end() && !change->second.is_sent &&
          found.config_version < change->second.version);
}

// Only the answer to a request of its own tells this node that a group has applied a change.
UnconfirmedQueues QueueReconciler::ConfirmConfigurations(std::string_view vhost) {
  const bool has_versions = platform_.shard->protocol() >= replication::kProtocolUpgradingMachines;
  UnconfirmedQueues queues;
  std::vector<GroupId> unsent;
  for (const auto& [group, change] : unconfirmed_) {
    const QueuePointer* const record = queues_.FindRecord(group);
    if (record == nullptr || (*record)->copy_of) continue;
    const cluster::Queue& queue = **record;
    if (!vhost.empty() && queue.vhost != vhost) continue;
    if (!has_versions && !IsResponsibleFor(queue.members)) continue;
    if (++queues.count <= kUnconfirmedExamplesMax) queues.examples.push_back(*record);
    if (!HasReachableMajority(queue, *platform_.shard)) continue;
    ++queues.reachable;
    if (!change.is_sent) unsent.push_back(group);
  }
  for (const GroupId group : unsent) Configure(group, {});
  return queues;
}

void QueueReconciler::Configure(GroupId group, Attempt attempt) {
  const QueuePointer* record = queues_.FindRecord(group);
  if (record == nullptr || (*record)->copy_of) return;
  const uint64_t version = CurrentVersion(*platform_.catalog);
  unconfirmed_.try_emplace(group, ConfigChange{.version = version}).first->second.is_sent = true;
  if (!queues_.BeginConfiguring(group)) return;
  // The record can be older than the catalog. A queue that this node declared alone has only that.
  const QueuePointer* const stored = platform_.catalog->catalog()->state().FindQueue(group);
  const cluster::Queue& queue = stored == nullptr ? **record : **stored;
  const absl::Duration timeout = kConfigureTimeout * platform_.shard->timeout_factor() *
                                 base::Doubled(1, attempt.timeouts, kConfigureGrowthMax);
  queue::QueueConfig config = queue.config;
  if (base::IsPlanted<PlantedBug::kNewTypeLimitsDeliveries>(platform_.planted_bug) &&
      queue.traits().counts_deliveries && !config.delivery_limit)
    config.delivery_limit = queue::QueueConfig().delivery_limit;
  configuring_[group] =
      platform_.shard->Configure(group, queue.members, {config, version}, timeout,
                                 [this, group, attempt, version](const replication::Reply& reply) {
                                   OnConfigured(group, attempt, version, reply);
                                 });
}

// `version` is that of the request.
void QueueReconciler::OnConfigured(GroupId group, Attempt attempt, uint64_t version,
                                   const replication::Reply& reply) {
  configuring_.erase(group);
  const bool has_changed = queues_.EndConfiguring(group);
  if (reply.code != absl::StatusCode::kOk) {  // Repeated, or the queue was deleted.
    logger_.Info("queue.configure_failed", {{"group", group.value()}, {"why", reply.text}});
  }
  const QueuePointer* const record = queues_.FindRecord(group);
  if (record == nullptr) return;
  const cluster::Queue& queue = **record;
  if (const auto* const newer = std::get_if<replication::NewerVersion>(&reply.answer)) {
    return OnNewerVersion(queue, attempt, newer->version);
  }
  const bool is_lost = reply.code == absl::StatusCode::kDeadlineExceeded;
  if (is_lost) ++attempt.timeouts;
  const bool keeps_trying =
      IsResponsibleFor(queue.members) || HasReachableMajority(queue, *platform_.shard);
  if (has_changed || (is_lost && keeps_trying)) {
    return RunSoon([this, group, attempt] { Configure(group, attempt); });
  }
  const auto change = unconfirmed_.find(group);
  const bool is_confirmed = reply.code == absl::StatusCode::kOk && change != unconfirmed_.end() &&
                            change->second.version <= version;
  if (!is_confirmed) return StopSending(group);
  unconfirmed_.erase(change);
}

void QueueReconciler::OnNewerVersion(const cluster::Queue& queue, Attempt attempt,
                                     uint64_t version) {
  const GroupId group = queue.group;
  if (CurrentVersion(*platform_.catalog) >= version) {
    return RunSoon([this, group, attempt] { Configure(group, attempt); });
  }
  if (!IsResponsibleFor(queue.members)) return StopSending(group);
  // This command changes nothing, but the catalog is up to date when it has been executed. Its
  // version can still be lower then, if the catalog has lost entries with its majority.
  platform_.catalog->SubmitHere(
      cluster::ForgetGroups{.groups = {}},
      [this, group, version, attempt](const cluster::Outcome& outcome) {
        const QueuePointer* const record = queues_.FindRecord(group);
        if (record == nullptr || !IsResponsibleFor((*record)->members)) return StopSending(group);
        const bool has_lost = !outcome.error && CurrentVersion(*platform_.catalog) < version;
        has_lost ? BeginEraAfter(version, group, attempt) : Configure(group, attempt);
      });
}

// Configures the group afterwards, unless no era is left.
void QueueReconciler::BeginEraAfter(uint64_t version, GroupId group, Attempt attempt) {
  platform_.catalog->SubmitHere(
      cluster::PutGlobalParameter{
          {.name = kEraParameter, .value_json = absl::StrCat(version / kVersionsPerEra + 1)}},
      [this, group, version, attempt](const cluster::Outcome& outcome) {
        const bool is_last = !outcome.error && CurrentVersion(*platform_.catalog) < version;
        is_last ? StopSending(group) : Configure(group, attempt);
      });
}

void QueueReconciler::StopSending(GroupId group) {
  if (const auto change = unconfirmed_.find(group); change != unconfirmed_.end()) {
    change->second.is_sent = false;
  }
}

}  // namespace warren::broker
