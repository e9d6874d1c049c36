#include "cli/backup/restored_definitions.h"

#include <boost/json/serialize.hpp>
#include <type_traits>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "base/clock.h"
#include "base/status_macros.h"
#include "cluster/access/fingerprint.h"
#include "cluster/catalog/records/federation_name.h"
#include "cluster/catalog/standby/copied_definitions.h"
#include "cluster/parameters/component.h"
#include "cluster/parameters/json_text.h"
#include "cluster/parameters/link_control.h"
#include "cluster/parameters/link_position.h"
#include "cluster/parameters/shovel.h"
#include "cluster/parameters/upstream.h"

namespace warren::backup {
namespace {

// Returns the vhost to which a step adds something; null for users and global parameters.
const std::string* VhostOf(const cluster::Step& step) {
  return std::visit(
      []<typename T>(const T& each) -> const std::string* {
        if constexpr (std::is_same_v<T, cluster::PutVhost>) return &each.name;
        if constexpr (std::is_same_v<T, cluster::PutParameter>) return &each.parameter.vhost;
        if constexpr (requires { each.vhost; }) return &each.vhost;
        if constexpr (requires { each.permission; }) return &each.permission.vhost;
        if constexpr (requires { each.policy; }) return &each.policy.vhost;
        if constexpr (requires { each.binding; }) return &each.binding.vhost;
        return nullptr;
      },
      step);
}

const cluster::Binding* QueueBindingIn(const cluster::Step& step) {
  const auto* const add = std::get_if<cluster::AddBinding>(&step);
  const bool is_one = add != nullptr && add->binding.kind == cluster::DestinationKind::kQueue;
  return is_one ? &add->binding : nullptr;
}

// A link that runs would consume from live systems.
absl::Status PauseLink(cluster::Step& step) {
  auto* const put = std::get_if<cluster::PutParameter>(&step);
  if (put == nullptr || (put->parameter.component != cluster::kShovelComponent &&
                         put->parameter.component != cluster::kUpstreamComponent)) {
    return absl::OkStatus();
  }
  const std::string name = absl::StrCat(put->parameter.component, " '", put->parameter.name, "'");
  WARREN_ASSIGN_OR_RETURN(put->parameter,
                          cluster::ChangeKey(put->parameter, cluster::kPausedKey, true), name);
  return absl::OkStatus();
}

// A migration may have moved messages after the backup: see docs/formats/moved-counts.md.
void MarkMovedCountsIncomplete(cluster::Step& step) {
  auto* const put = std::get_if<cluster::PutGlobalParameter>(&step);
  if (put == nullptr || !put->parameter.name.starts_with("warren-migration-moved-")) return;
  boost::json::value record = cluster::ParseStoredJson(put->parameter.value_json);
  if (!record.is_object()) return;
  record.get_object()["state"] = "incomplete";
  put->parameter.value_json = boost::json::serialize(record);
}

bool IsPositionIn(const std::string& vhost, const cluster::GlobalParameter& parameter) {
  if (!parameter.name.starts_with(cluster::kLinkPositionParameterPrefix)) return false;
  const boost::json::value record = cluster::ParseStoredJson(parameter.value_json);
  const boost::json::value* const hash =
      record.is_object() ? record.get_object().if_contains("vhost") : nullptr;
  return hash != nullptr && *hash == boost::json::value(cluster::Fingerprint(vhost));
}

// Returns a new `life` for a restored position. A node that has just deleted a position also
// deletes each later record with the same `life`.
int64_t NewLife() { return absl::ToUnixMicros(base::SystemClock().WallNow()); }

// A stream of Warren may have a later position than the restored destination. The copy is for a
// link that runs already; see links::StoredPositions.
void RewindLinkPosition(const cluster::State& backup, cluster::Step& step, cluster::Batch* copies) {
  auto* const put = std::get_if<cluster::PutGlobalParameter>(&step);
  if (put == nullptr || !put->parameter.name.starts_with(cluster::kLinkPositionParameterPrefix))
    return;
  boost::json::value record = cluster::ParseStoredJson(put->parameter.value_json);
  if (!record.is_object()) return;
  record.get_object()["is_rewound"] = true;
  record.get_object()["life"] = NewLife();
  put->parameter.value_json = boost::json::serialize(record);
  cluster::PutGlobalParameter copy = *put;
  std::string& name = copy.parameter.name;
  if (!record.get_object().contains("since") ||
      absl::StrContains(name, cluster::kRestoredPositionMark))
    return;
  name.insert(name.rfind('_') + 1, cluster::kRestoredPositionMark);
  if (!backup.global_parameters().contains(name)) copies->steps.emplace_back(std::move(copy));
}

}  // namespace

absl::StatusOr<cluster::Batch> ChooseDefinitions(const cluster::State& backup,
                                                 const DefinitionChoice& choice) {
  std::vector<cluster::Step> all =
      cluster::StepsTowards(backup, cluster::State(), [](raft::GroupId) { return false; });
  std::set<std::string> vhosts;
  for (const cluster::DeclareQueue& queue : choice.queues) vhosts.insert(queue.vhost);
  std::vector<cluster::Step> bindings;
  std::set<std::pair<std::string, std::string>> exchanges;
  for (const cluster::Step& step : all) {
    const cluster::Binding* const binding = QueueBindingIn(step);
    if (binding == nullptr || !choice.bound.contains({binding->vhost, binding->destination}))
      continue;
    exchanges.emplace(binding->vhost, binding->source);
    bindings.push_back(step);
  }
  cluster::Batch batch;
  for (cluster::Step& step : all) {
    const std::string* const vhost = VhostOf(step);
    const auto* const exchange = std::get_if<cluster::DeclareExchange>(&step);
    bool is_wanted = !choice.vhost || (vhost != nullptr && *vhost == *choice.vhost);
    // The node only advises these two parameters.
    const auto* const global = std::get_if<cluster::PutGlobalParameter>(&step);
    is_wanted |= global != nullptr && (global->parameter.name == cluster::kLinkIdParameter ||
                                       global->parameter.name == cluster::kFederationNameParameter);
    if (global != nullptr && !is_wanted) is_wanted = IsPositionIn(*choice.vhost, global->parameter);
    if (global != nullptr && cluster::IsLoss(global->parameter.name)) is_wanted = false;
    if (choice.is_of_queues_only) {
      const bool is_of_vhost = std::holds_alternative<cluster::PutVhost>(step) ||
                               std::holds_alternative<cluster::SetVhostLimits>(step);
      is_wanted = exchange != nullptr ? exchanges.contains({exchange->vhost, exchange->name})
                                      : is_of_vhost && vhosts.contains(*vhost);
    }
    if (!is_wanted || QueueBindingIn(step) != nullptr ||
        std::holds_alternative<cluster::DeclareQueue>(step)) {
      continue;
    }
    WARREN_RETURN_IF_ERROR(PauseLink(step));
    MarkMovedCountsIncomplete(step);
    RewindLinkPosition(backup, step, &batch);
    batch.steps.push_back(std::move(step));
  }
  if (choice.time && !choice.is_of_queues_only) {
    const queue::Time now(static_cast<uint64_t>(NewLife()));
    batch.steps.emplace(batch.steps.begin(),
                        cluster::RecordOfLoss(choice.vhost, *choice.time, now));
  }
  for (const std::string& name : vhosts) {  // It may have been deleted after the cut.
    if (backup.FindVhost(name) == nullptr)
      batch.steps.emplace_back(cluster::PutVhost{name, {}, {}, {}, {}, {}});
  }
  batch.steps.insert(batch.steps.end(), choice.queues.begin(), choice.queues.end());
  batch.steps.insert(batch.steps.end(), bindings.begin(), bindings.end());
  return batch;
}

}  // namespace warren::backup
