// Commands about the pair of an active cluster and its standby.
#include "cluster/catalog/records/site.h"

#include <algorithm>
#include <array>
#include <memory>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/strings/str_cat.h"

#include "cluster/catalog/applying.h"
#include "cluster/catalog/policies.h"
#include "cluster/catalog/removing.h"
#include "replication/transport/hello.h"

namespace warren::cluster {
namespace {

void SetSite(Site site, Work& work) {
  const auto made = std::make_shared<const Site>(std::move(site));
  work.state.SetSite(made);
  work.changes.emplace_back(SitePut{made});
}

// Replaces an earlier record of the same copy. Forgets the oldest ones beyond a limit.
void PutReturned(const ReturnedLog& log, Work& work) {
  constexpr size_t kReturnedBytesMax = 512 << 10;
  Site site = *work.state.site();
  std::vector<ReturnedLog>& logs = site.returned;
  const auto found = std::ranges::find(logs, log.copy, &ReturnedLog::copy);
  (found == logs.end() ? logs.emplace_back() : *found) = log;
  constexpr size_t kOverheadBytes = 64;
  auto first = logs.end();
  for (size_t bytes = 0; first != logs.begin() && bytes < kReturnedBytesMax;)
    bytes += kOverheadBytes + (--first)->history.size();
  logs.erase(logs.begin(), first);
  SetSite(std::move(site), work);
}

template <typename T, typename... Kinds>
constexpr bool kIsOneOf = (std::is_same_v<T, Kinds> || ...);

// Returns whether the step concerns only this cluster. Queues are deleted by their groups first, so
// it is too late to refuse that here: see broker::CatalogHost::CannotDelete().
template <typename T>
bool IsLocalStep(const T& step, const State& state) {
  if constexpr (std::is_same_v<T, Batch>) {
    const auto is_local = [&state](const Step& each) {
      return std::visit([&state](const auto& part) { return IsLocalStep(part, state); }, each);
    };
    return std::ranges::all_of(step.steps, is_local) ||
           std::holds_alternative<RecordCut>(step.steps.front());
  } else if constexpr (std::is_same_v<T, PutUser>) {
    return step.name == state.site()->kept_user;
  } else if constexpr (std::is_same_v<T, PutGlobalParameter>) {
    return IsLocalParameter(step.parameter.name);
  } else if constexpr (std::is_same_v<T, DeleteGlobalParameter>) {
    // Nodes of earlier versions refuse it, and all replicas must get the same result.
    return IsLocalParameter(step.name) &&
           state.settings().protocol >= replication::kProtocolMirroredQueues;
  } else {
    return kIsOneOf<T, DeleteQueue, SetClusterSettings, ForgetGroups, DropOwner, PutMember,
                    RemoveMember, PlaceQueue, MarkMember, PutSite, RecordCut, MarkTakenOver,
                    PutSetAside, KeepAsCopy>;
  }
}

}  // namespace

std::string_view SiteRoleName(SiteRole role) {
  constexpr std::array<std::string_view, 6> kNames = {"alone",    "active",  "handing_over",
                                                      "replaced", "standby", "taking_over"};
  return kNames.at(static_cast<size_t>(role));
}

std::string_view SetAsideCauseName(SetAside::Cause cause) {
  constexpr std::array<std::string_view, 6> kNames = {"rewound", "lost",      "missing",
                                                      "differs", "node_lost", "switchover"};
  return kNames.at(static_cast<size_t>(cause));
}

bool IsLocalParameter(std::string_view name) {
  return name.starts_with("internal") || name == "cluster_name" || name == "cluster_tags" ||
         name == kHistoryParameter || name == "imported_definition_hash_value";
}

Refusal CheckRole(const Command& command, const State& state) {
  const Site& site = *state.site();
  if (site.ServesClients()) return std::nullopt;
  // The last dead letters may need a queue to wait in. Clients cannot declare that name.
  const auto* const declaration = std::get_if<DeclareQueue>(&command);
  if (site.role == SiteRole::kHandingOver && declaration != nullptr &&
      declaration->name.starts_with("amq.dead-letters-") &&
      state.settings().protocol >= replication::kProtocolTenants)
    return std::nullopt;
  if (std::visit([&state](const auto& each) { return IsLocalStep(each, state); }, command))
    return std::nullopt;
  return NotTheActiveSite(site);
}

Refusal CheckCopiesAreSupported(const State& state) {
  if (state.settings().protocol >= replication::kProtocolCopies) return std::nullopt;
  return PreconditionFailed("first upgrade all nodes of the cluster");
}

Refusal Apply(const PutSite& command, Work& work) {
  if (Refusal refusal = CheckCopiesAreSupported(work.state)) return refusal;
  const Site& stored = *work.state.site();
  Site site = command.site;
  site.cut = site.origin == stored.origin ? stored.cut : std::nullopt;
  site.source_catalog = site.origin == stored.origin ? stored.source_catalog : "";
  site.returned = stored.returned;
  if (site == stored) return std::nullopt;
  if (site.version != stored.version + 1)
    return amqp::Refuse(amqp::ReplyCode::kResourceLocked,
                        "the site was changed by another request; try again");
  SetSite(std::move(site), work);
  return std::nullopt;
}

Refusal Apply(const RecordCut& command, Work& work) {
  const Site& stored = *work.state.site();
  if (stored.role != SiteRole::kStandby || stored.generation != command.generation)
    return PreconditionFailed("another node follows the active site now, or none");
  const auto round_of = [](const SiteCut& cut) { return std::pair(cut.generation, cut.round); };
  if (!command.cut && command.catalog.empty()) return std::nullopt;
  Site site = stored;
  if (!command.catalog.empty()) site.source_catalog = command.catalog;
  if (command.cut && (!stored.cut || round_of(*stored.cut) < round_of(*command.cut))) {
    site.cut = command.cut;
    site.handed_over.clear();
  } else if (command.cut) {  // A copy was deleted before its cut.
    std::vector<GroupId>& incomplete = site.cut->incomplete;
    absl::btree_set<GroupId> known(incomplete.begin(), incomplete.end());
    for (const GroupId group : command.cut->incomplete) {
      if (known.insert(group).second) incomplete.push_back(group);
    }
  }
  if (site != stored) SetSite(std::move(site), work);
  return std::nullopt;
}

void TakeOutOfCut(absl::FunctionRef<bool(const Queue& copy)> is_doubted, Work& work) {
  const Site& site = *work.state.site();
  if (!site.cut || work.state.settings().protocol < replication::kProtocolUpgradingMachines) return;
  RecordCut command{.generation = site.generation, .cut = site.cut};
  for (const auto& [name, vhost] : work.state.vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (queue->copy_of && queue->copy_of->origin == site.origin && is_doubted(*queue))
        command.cut->incomplete.push_back(queue->copy_of->source);
    }
  }
  Apply(command, work);  // Only a standby accepts it.
}

Refusal Apply(const MarkTakenOver& command, Work& work) {
  for (const GroupId group : command.groups) {
    const Shared<Queue>* const found = work.state.FindQueue(group);
    if (found == nullptr || !(*found)->copy_of || (*found)->set_aside) continue;
    auto queue = std::make_shared<Queue>(**found);
    queue->copy_of.reset();
    queue->kept.reset();
    // A replica that is created now would not begin as a copy, unlike the others.
    queue->has_moved = queue->has_moved || queue->members.size() > 1;
    const Shared<Queue> put = std::move(queue);
    work.state.PutQueue(put);
    // The copy had the configuration of its source. Length limits that would drop returned messages
    // follow later; see broker::SiteHost::WatchLimits().
    const bool drops_oldest = put->config.overflow == queue::Overflow::kDropHead &&
                              (put->config.max_length || put->config.max_length_bytes);
    work.changes.emplace_back(
        QueuePut{.queue = put, .config_changed = !drops_oldest || put->traits().is_stream});
  }
  return std::nullopt;
}

Refusal Apply(const KeepAsCopy& command, Work& work) {
  const Site& site = *work.state.site();
  if (work.state.settings().protocol < replication::kProtocolUpgradingMachines)
    return PreconditionFailed("first upgrade all nodes of the cluster");
  if (site.role != SiteRole::kStandby) return PreconditionFailed("the cluster is not a standby");
  const Shared<Queue>* const found = work.state.FindQueue(command.group);
  if (found == nullptr || (*found)->copy_of || !(*found)->is_on_disk()) return std::nullopt;
  auto queue = std::make_shared<Queue>(**found);
  queue->copy_of = CopyOf{.source = command.source, .origin = site.origin};
  queue->kept = KeptQueue{.epoch = site.epoch, .succession = command.succession};
  // A replica that is created now would begin as a copy, unlike the others.
  queue->has_moved = queue->has_moved || queue->members.size() > 1;
  const Shared<Queue> put = std::move(queue);
  work.state.PutQueue(put);
  work.changes.emplace_back(QueuePut{.queue = put, .config_changed = false});
  return std::nullopt;
}

Refusal Apply(const PutSetAside& command, Work& work) {
  constexpr size_t kKeptNameBytesMax = 200;
  if (work.state.settings().protocol < replication::kProtocolUpgradingMachines)
    return PreconditionFailed("first upgrade all nodes of the cluster");
  const Shared<Queue>* const found = work.state.FindQueue(command.group);
  if (found == nullptr || !(*found)->copy_of) return std::nullopt;
  if (command.returned) {
    PutReturned(*command.returned, work);
    return std::nullopt;
  }
  const Shared<Queue> before = *found;
  auto queue = std::make_shared<Queue>(*before);
  if (!before->set_aside) {
    const char* const description = "Copies of queues that were set aside";
    if (Refusal refusal = Apply(PutVhost{kSetAsideVhost, description, {}, {}, {}, {}}, work))
      return refusal;
    Remove(before, DataCleanup::kDone, work);
    queue->vhost = kSetAsideVhost;
    queue->name =
        absl::StrCat(before->name.substr(0, kKeptNameBytesMax), ".", before->group.value());
    while (work.state.FindQueue(kSetAsideVhost, queue->name) != nullptr) queue->name += '+';
    queue->copy_of = CopyOf();
    Resolve(*work.state.FindVhost(kSetAsideVhost), work.state.settings(), queue.get());
  }
  queue->set_aside = command.set_aside;
  const Shared<Queue> put = std::move(queue);
  work.state.PutQueue(put);
  work.changes.emplace_back(QueuePut{.queue = put, .config_changed = false});
  return std::nullopt;
}

}  // namespace warren::cluster
