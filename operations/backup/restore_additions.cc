#include "operations/backup/restore_additions.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/text/text.h"
#include "broker/messages/message_position.h"
#include "broker/settings/cluster_name.h"
#include "cluster/catalog/records/federation_name.h"
#include "cluster/catalog/records/limits.h"
#include "cluster/parameters/link_position.h"
#include "cluster/parameters/shovel.h"
#include "cluster/parameters/upstream.h"

namespace warren::operations {
namespace {

using AwaitedKind = cluster::UnfinishedRestore::Route::Kind;

bool IsToQueue(const cluster::Binding& binding) {
  return binding.kind == cluster::DestinationKind::kQueue;
}

// Returns whether a step adds something that is missing. Limits and permissions count only together
// with a new vhost or user, because an operator may have removed them on purpose.
class AdditionFilter {
 public:
  explicit AdditionFilter(const cluster::State* state) : state_(*state) {}

  bool operator()(const cluster::PutVhost& put) {
    return state_.FindVhost(put.name) == nullptr && vhosts_.insert(put.name).second;
  }
  bool operator()(const cluster::PutUser& put) {
    return state_.FindUser(put.name) == nullptr && users_.insert(put.name).second;
  }
  bool operator()(const cluster::SetVhostLimits& put) { return vhosts_.contains(put.vhost); }
  bool operator()(const cluster::PutPermission& put) { return IsNew(put.permission); }
  bool operator()(const cluster::PutTopicPermission& put) { return IsNew(put.permission); }
  bool operator()(const cluster::PutGlobalParameter& put) {
    return !state_.global_parameters().contains(put.parameter.name);
  }
  bool operator()(const cluster::PutParameter& put) {
    const cluster::VhostContent* const vhost = state_.FindVhost(put.parameter.vhost);
    return vhost == nullptr ||
           !vhost->parameters.contains(std::pair(put.parameter.component, put.parameter.name));
  }
  bool operator()(const cluster::PutPolicy& put) {
    const cluster::VhostContent* const vhost = state_.FindVhost(put.policy.vhost);
    return vhost == nullptr || !vhost->Policies(put.kind).contains(put.policy.name);
  }
  bool operator()(const cluster::DeclareExchange& put) {
    return state_.FindExchange(put.vhost, put.name) == nullptr;
  }
  bool operator()(const cluster::DeclareQueue& put) {
    return state_.FindQueue(put.vhost, put.name) == nullptr &&
           queues_.emplace(put.vhost, put.name).second;
  }
  bool operator()(const cluster::AddBinding& put) {
    const cluster::Binding& binding = put.binding;
    if (IsToQueue(binding) && state_.FindQueue(binding.vhost, binding.destination) == nullptr)
      return queues_.contains({binding.vhost, binding.destination});
    const cluster::VhostContent* const vhost = state_.FindVhost(binding.vhost);
    return vhost == nullptr || vhost->bindings.Find(binding) == nullptr;
  }
  template <typename Other>
  bool operator()(const Other&) {
    return false;
  }

 private:
  template <typename Permission>
  bool IsNew(const Permission& each) const {
    return users_.contains(each.user) ||
           (vhosts_.contains(each.vhost) && state_.FindUser(each.user) != nullptr);
  }

  const cluster::State& state_;
  std::set<std::string> vhosts_;  // New ones.
  std::set<std::string> users_;
  NamesInVhosts queues_;
};

// The bindings of a cluster, together with those that a restore wants.
class RouteGraph {
 public:
  RouteGraph(const cluster::State& state, const std::vector<cluster::Step>& wanted, bool replaces)
      : state_(state), replaces_(replaces) {
    for (const cluster::Step& step : wanted) {
      if (const auto* const declare = std::get_if<cluster::DeclareQueue>(&step))
        wanted_queues_.emplace(declare->vhost, declare->name);
      const auto* const add = std::get_if<cluster::AddBinding>(&step);
      if (add == nullptr) continue;
      const cluster::Binding& binding = add->binding;
      if (IsToQueue(binding)) wanted_queues_.emplace(binding.vhost, binding.destination);
      if (!IsToQueue(binding)) Connect(binding.vhost, binding.source, binding.destination);
    }
    NamesInVhosts sources;
    for (const auto& [name, vhost] : state.vhosts()) {
      for (const auto& [source, exchange] : vhost.exchanges) {
        if (exchange->alternate) Connect(name, source, *exchange->alternate);
      }
      vhost.bindings.ForEach([&](const cluster::Shared<cluster::Binding>& binding) {
        if (!IsToQueue(*binding))
          return Connect(binding->vhost, binding->source, binding->destination);
        const auto* const queue = state.FindQueue(binding->vhost, binding->destination);
        if (queue != nullptr && Serves(**queue)) sources.emplace(binding->vhost, binding->source);
      });
    }
    serving_ = WithConnected(std::move(sources));
  }

  bool HasServingSource(const cluster::Binding& binding) const {
    return serving_.contains({binding.vhost, binding.source});
  }
  bool HasServingQueue(const std::string& vhost) const {
    const cluster::VhostContent* const content = state_.FindVhost(vhost);
    return content != nullptr &&
           std::any_of(content->queues.begin(), content->queues.end(),
                       [this](const auto& each) { return Serves(*each.second); });
  }

  NamesInVhosts WithConnected(NamesInVhosts exchanges) const {
    std::vector<NamesInVhosts::value_type> unvisited(exchanges.begin(), exchanges.end());
    while (!unvisited.empty()) {
      const auto found = neighbours_.find(unvisited.back());
      unvisited.pop_back();
      if (found == neighbours_.end()) continue;
      const std::string& vhost = found->first.first;
      for (const std::string& name : found->second) {
        if (exchanges.emplace(vhost, name).second) unvisited.emplace_back(vhost, name);
      }
    }
    return exchanges;
  }

 private:
  bool Serves(const cluster::Queue& queue) const {
    const bool is_early = !queue.is_durable() || wanted_queues_.contains({queue.vhost, queue.name});
    return !queue.copy_of && !(replaces_ && is_early);
  }
  void Connect(const std::string& vhost, const std::string& one, const std::string& other) {
    neighbours_[{vhost, one}].push_back(other);
    neighbours_[{vhost, other}].push_back(one);
  }

  const cluster::State& state_;
  const bool replaces_;
  NamesInVhosts wanted_queues_;
  std::map<NamesInVhosts::value_type, std::vector<std::string>> neighbours_;
  NamesInVhosts serving_;  // Exchanges.
};

// Binds holding queues instead of the queues that take no messages yet.
class HoldingPlanner {
 public:
  explicit HoldingPlanner(const cluster::State* state) : state_(*state) {}

  void NoteMissing(const cluster::Step& step) {
    if (const auto* const declare = std::get_if<cluster::DeclareQueue>(&step))
      missing_.try_emplace({declare->vhost, declare->name}, *declare);
  }

  // Returns whether the destination is missing or a copy. STAGE_DECLARE adds copies only with data.
  bool IsClosed(const cluster::Binding& binding, admin::v1::RestoreStep::Stage stage) const {
    if (!IsToQueue(binding)) return false;
    if (const auto* const queue = state_.FindQueue(binding.vhost, binding.destination))
      return (*queue)->copy_of.has_value();
    return stage == admin::v1::RestoreStep::STAGE_ANNOUNCE ||
           missing_.at({binding.vhost, binding.destination}).copy_of.has_value();
  }

  bool HasHolder(const cluster::Binding& binding) const {
    const auto* const holder = state_.FindQueue(binding.vhost, ToHolder(binding).destination);
    return IsToQueue(binding) && holder != nullptr &&
           cluster::HeldFor(**holder) == binding.destination;
  }
  bool IsHeld(const cluster::Binding& binding) const {
    return HasHolder(binding) && state_.FindVhost(binding.vhost)->bindings.Find(ToHolder(binding));
  }

  // Returns false if another queue has the name of the holding queue.
  bool Hold(const cluster::Binding& binding, std::vector<cluster::Step>* steps) {
    const cluster::Binding held = ToHolder(binding);
    if (!HasHolder(binding)) {
      if (state_.FindQueue(held.vhost, held.destination) != nullptr) return false;
      if (declared_.emplace(held.vhost, held.destination).second)
        steps->emplace_back(HolderOf(binding.vhost, binding.destination));
    }
    if (!IsHeld(binding)) steps->emplace_back(cluster::AddBinding{held});
    return true;
  }

 private:
  static cluster::Binding ToHolder(cluster::Binding binding) {
    binding.destination = cluster::HoldingQueueName(binding.destination);
    return binding;
  }

  // Messages with an expiration can die in it.
  cluster::DeclareQueue HolderOf(const std::string& vhost, const std::string& queue) const {
    cluster::DeclareQueue holder;
    holder.vhost = vhost;
    holder.name = cluster::HoldingQueueName(queue);
    holder.user = cluster::kHoldingUserPrefix + queue;
    holder.arguments.Set("x-queue-type", cluster::QueueTypeName(cluster::QueueType::kQuorum));
    const auto found = missing_.find({vhost, queue});
    if (found == missing_.end()) return holder;
    for (const char* const key : {"x-dead-letter-exchange", "x-dead-letter-routing-key"}) {
      if (const amqp::Value* const value = found->second.arguments.Find(key))
        holder.arguments.Set(key, *value);
    }
    return holder;
  }

  const cluster::State& state_;
  std::map<NamesInVhosts::value_type, cluster::DeclareQueue> missing_;
  NamesInVhosts declared_;
};

// An operator may have removed the limits of an existing vhost on purpose. But a cluster that
// replaces that of the backup begins with a vhost, whose first restore adds those that it lacks.
// Returns false if `put` adds nothing.
bool MergeLimits(const cluster::VhostContent& vhost, bool replaces, cluster::SetVhostLimits* put,
                 std::vector<std::string>* warnings) {
  const bool adds =
      replaces && std::none_of(vhost.queues.begin(), vhost.queues.end(), [](const auto& each) {
        return each.second->user.starts_with("restore ");
      });
  cluster::VhostLimits stored = vhost.vhost->limits;
  const auto own = cluster::LimitsOf(&stored);
  const auto wanted = cluster::LimitsOf(&put->limits);
  std::string added, left_out;
  for (size_t i = 0; i < own.size(); ++i) {
    cluster::LimitValue& value = *wanted[i].value;
    const bool is_added = adds && !*own[i].value;
    if (value && value != *own[i].value) {
      std::string& list = is_added ? added : left_out;
      absl::StrAppend(&list, list.empty() ? "" : ", ", base::Text(wanted[i].name), " ", *value);
    }
    if (!is_added) value = *own[i].value;
  }
  const std::string name = "vhost '" + put->vhost + "'";
  if (!added.empty()) warnings->push_back(name + " has got these limits of the backup: " + added);
  if (!left_out.empty()) {
    warnings->push_back(name + " has not got these limits of the backup: " + left_out +
                        "; set_vhost_limits can set them");
  }
  return !added.empty();
}

std::string NameUsers(std::vector<std::string> users) {
  constexpr size_t kNamedMax = 10;
  const size_t count = users.size();
  users.resize(std::min(count, kNamedMax));
  return absl::StrCat("'", absl::StrJoin(users, "', '"), "'",
                      count > kNamedMax ? absl::StrCat(", and ", count - kNamedMax, " more") : "");
}

// Returns warnings for each vhost in which users will lack permissions that the backup has. Their
// clients would be refused.
std::vector<std::string> WarnOfPermissions(const cluster::State& state,
                                           const std::vector<cluster::Step>& wanted) {
  std::set<std::string> restored;  // Users precede their permissions.
  std::map<std::string, std::vector<std::string>> missing;
  std::map<std::string, std::vector<std::string>> lacking;
  for (const cluster::Step& step : wanted) {
    if (const auto* const user = std::get_if<cluster::PutUser>(&step)) restored.insert(user->name);
    const auto* const put = std::get_if<cluster::PutPermission>(&step);
    if (put == nullptr) continue;
    const cluster::Permission& permission = put->permission;
    const cluster::VhostContent* const vhost = state.FindVhost(permission.vhost);
    if (state.FindUser(permission.user) == nullptr) {
      if (!restored.contains(permission.user)) missing[permission.vhost].push_back(permission.user);
    } else if (vhost != nullptr && !vhost->permissions.contains(permission.user)) {
      lacking[permission.vhost].push_back(permission.user);
    }
  }
  std::vector<std::string> warnings;
  warnings.reserve(missing.size() + lacking.size());
  for (const auto& [vhost, users] : missing) {
    warnings.push_back(absl::StrCat(
        "these users of vhost '", vhost, "' do not exist, and --vhost restores no users: ",
        NameUsers(users), "; add them with their permissions and topic permissions"));
  }
  for (const auto& [vhost, users] : lacking) {
    warnings.push_back(
        absl::StrCat("vhost '", vhost,
                     "' existed, so these users have not got their permissions of the backup: ",
                     NameUsers(users), "; set_permissions can set them"));
  }
  return warnings;
}

// Without its topic permission, a user may use all routing keys of the exchange.
void WarnOfTopicPermissions(const cluster::State& state, const std::vector<cluster::Step>& wanted,
                            std::vector<std::string>* warnings) {
  std::map<std::string, std::set<std::string>> lacking;
  for (const cluster::Step& step : wanted) {
    const auto* const put = std::get_if<cluster::PutTopicPermission>(&step);
    if (put == nullptr || state.FindUser(put->permission.user) == nullptr) continue;
    const cluster::TopicPermission& each = put->permission;
    const cluster::VhostContent* const vhost = state.FindVhost(each.vhost);
    if (vhost != nullptr && !vhost->topics.contains(std::pair(each.user, each.exchange)))
      lacking[each.vhost].insert(each.user);
  }
  for (const auto& [vhost, users] : lacking) {
    warnings->push_back(absl::StrCat("vhost '", vhost, "' existed, so ", users.size(),
                                     " of its users, such as '", *users.begin(),
                                     "', lack topic permissions of the backup, and may use all "
                                     "topics; set_topic_permissions can set them"));
  }
}

// The cluster of the backup may still use what its links have at their sources, so only an operator
// may decide that this one continues with it. Returns the value of `parameter` in the backup, if
// links would otherwise use another one.
std::optional<std::string> RemoveInherited(const char* parameter, const char* own_parameter,
                                           const cluster::State& state,
                                           std::vector<cluster::Step>* wanted) {
  std::optional<std::string> value;
  std::erase_if(*wanted, [&](const cluster::Step& step) {
    const auto* const put = std::get_if<cluster::PutGlobalParameter>(&step);
    if (put == nullptr) return false;
    if (const std::string& name = put->parameter.name; name != parameter) {
      return name == cluster::kFormerNamesParameter ||
             name == cluster::kStaticShovelsPausedParameter;
    }
    value = put->parameter.value_json;
    return true;
  });
  auto own = state.global_parameters().find(parameter);
  if (own == state.global_parameters().end()) own = state.global_parameters().find(own_parameter);
  const bool is_same = own != state.global_parameters().end() && own->second->value_json == value;
  return is_same ? std::nullopt : value;
}

bool DefinesLinks(const cluster::Parameter& parameter) {
  return parameter.component == cluster::kUpstreamComponent ||
         parameter.component == cluster::kShovelComponent;
}

// Removes the parameters with which links continue the work of another cluster, and advises them.
std::vector<std::string> AdviseOnLinks(const cluster::State& state,
                                       std::vector<cluster::Step>* wanted) {
  const auto name = RemoveInherited(cluster::kFederationNameParameter,
                                    broker::kClusterNameParameter, state, wanted);
  const auto id =
      RemoveInherited(cluster::kLinkIdParameter, broker::kClusterIdParameter, state, wanted);
  std::set<std::tuple<std::string, std::string, std::string>> restored;
  bool has_upstreams = false;
  for (const cluster::Step& step : *wanted) {
    const auto* const put = std::get_if<cluster::PutParameter>(&step);
    if (put == nullptr || !DefinesLinks(put->parameter)) continue;
    restored.emplace(put->parameter.vhost, put->parameter.component, put->parameter.name);
    has_upstreams = has_upstreams || put->parameter.component == cluster::kUpstreamComponent;
  }
  bool has_own_links = false;
  bool had_upstreams = false;
  for (const auto& [vhost, content] : state.vhosts()) {
    for (const auto& [key, each] : content.parameters) {
      has_own_links |=
          DefinesLinks(*each) && !restored.contains({vhost, each->component, each->name});
      had_upstreams |= each->component == cluster::kUpstreamComponent;
    }
  }
  const auto command = [](const char* parameter, const std::string& value) {
    return absl::StrCat(". If that cluster is gone, get their messages: before you resume the ",
                        "links, run `warrenctl set_global_parameter ", parameter, " '", value,
                        "'`");
  };
  std::vector<std::string> advice;
  // The name and the id apply to all links, so those of this cluster could lose their backlog.
  if (name && has_upstreams) {
    advice.push_back(absl::StrCat(
        "the exchange links of the backup have upstream queues with the cluster name ", *name,
        command(cluster::kFederationNameParameter, *name),
        had_upstreams ? ". But this cluster already had upstreams. Unless all its federated "
                        "exchanges come from this backup, do this instead: resume the links, and "
                        "when they run, empty the old queues with a shovel and delete them"
                      : ""));
  }
  if (!id || restored.empty()) return advice;
  advice.push_back(
      absl::StrCat("links of the backup that read a stream or an exchange have their backlog under "
                   "the cluster id ",
                   *id,
                   has_own_links ? ". This cluster has links of its own, so keep its id. Links "
                                   "from streams continue at their "
                                   "restored positions; for the others see docs/shovel.md"
                                 : command(cluster::kLinkIdParameter, *id)));
  return advice;
}

// Removes the record of the loss from `wanted`. Unlike other steps, it replaces an earlier record.
std::optional<cluster::PutGlobalParameter> TakeLoss(std::vector<cluster::Step>* wanted) {
  const auto found = std::ranges::find_if(*wanted, [](const cluster::Step& step) {
    const auto* const put = std::get_if<cluster::PutGlobalParameter>(&step);
    return put != nullptr && cluster::IsLoss(put->parameter.name);
  });
  if (found == wanted->end()) return std::nullopt;
  auto loss = std::get<cluster::PutGlobalParameter>(std::move(*found));
  wanted->erase(found);
  return loss;
}

// The definitions may be older than those that the restore will add. So in a vhost that serves no
// clients, all routes are incomplete.
RestoreAdditions AnnounceRoutes(const cluster::State& state,
                                const std::vector<cluster::Step>& wanted, bool replaces,
                                bool holds) {
  const RouteGraph graph(state, wanted, replaces);
  AdditionFilter is_missing(&state);
  HoldingPlanner holders(&state);
  RestoreAdditions additions;
  NamesInVhosts sources;
  for (const cluster::Step& step : wanted) {
    const auto* const vhost = std::get_if<cluster::PutVhost>(&step);
    if (vhost != nullptr && !graph.HasServingQueue(vhost->name))
      additions.routes.insert({vhost->name});
    if (!std::visit(is_missing, step)) continue;
    holders.NoteMissing(step);
    if (const auto* const declare = std::get_if<cluster::DeclareQueue>(&step))
      additions.routes.insert({declare->vhost, AwaitedKind::kQueue, declare->name});
    const auto* const add = std::get_if<cluster::AddBinding>(&step);
    if (add == nullptr) continue;
    const cluster::Binding& binding = add->binding;
    // Otherwise the queue keeps the bindings that it has.
    if (replaces || !IsToQueue(binding) || !state.FindQueue(binding.vhost, binding.destination))
      sources.emplace(binding.vhost, binding.source);
    if (holds && graph.HasServingSource(binding) &&
        state.FindExchange(binding.vhost, binding.source) != nullptr &&
        holders.IsClosed(binding, admin::v1::RestoreStep::STAGE_ANNOUNCE))
      holders.Hold(binding, &additions.steps);
  }
  for (const auto& [vhost, name] : graph.WithConnected(std::move(sources)))
    additions.routes.insert({vhost, AwaitedKind::kExchange, name});
  return additions;
}

}  // namespace

RestoreAdditions PlanRestoreAdditions(const cluster::State& state,
                                      std::vector<cluster::Step> wanted,
                                      admin::v1::RestoreStep::Stage stage,
                                      const admin::v1::RestoreStep::Scope& scope) {
  // After recover_majority or a promotion, the cluster has another history, but is not new.
  const bool replaces =
      scope.replaces_cluster() && !state.global_parameters().contains(broker::kHistoryParameter);
  const std::vector<std::string> advice = AdviseOnLinks(state, &wanted);
  const std::optional<cluster::PutGlobalParameter> loss = TakeLoss(&wanted);
  if (stage == admin::v1::RestoreStep::STAGE_ANNOUNCE)
    return AnnounceRoutes(state, wanted, replaces, scope.holds_messages());
  AdditionFilter is_missing(&state);
  RestoreAdditions additions;
  if (stage != admin::v1::RestoreStep::STAGE_DECLARE) {
    for (cluster::Step& step : wanted) {
      if (std::visit(is_missing, step)) additions.steps.push_back(std::move(step));
    }
    return additions;
  }
  const RouteGraph graph(state, wanted, replaces);
  const RouteGraph with_early_queues(state, wanted, /*replaces=*/false);
  HoldingPlanner holders(&state);
  additions.warnings = WarnOfPermissions(state, wanted);
  WarnOfTopicPermissions(state, wanted, &additions.warnings);
  additions.warnings.insert(additions.warnings.end(), advice.begin(), advice.end());
  for (cluster::Step& step : wanted) {
    auto* const limits = std::get_if<cluster::SetVhostLimits>(&step);
    if (const auto* const vhost = limits == nullptr ? nullptr : state.FindVhost(limits->vhost)) {
      if (MergeLimits(*vhost, replaces, limits, &additions.warnings))
        additions.steps.push_back(std::move(step));
      continue;
    }
    if (!std::visit(is_missing, step)) continue;
    holders.NoteMissing(step);
    const auto* const add = std::get_if<cluster::AddBinding>(&step);
    if (add != nullptr && with_early_queues.HasServingSource(add->binding) &&
        !holders.IsHeld(add->binding))
      additions.in_use.emplace(add->binding.vhost, add->binding.source);
    const bool waits = add != nullptr && graph.HasServingSource(add->binding) &&
                       (!scope.holds_messages() || holders.IsClosed(add->binding, stage) ||
                        holders.IsHeld(add->binding));
    if (!waits) {
      additions.steps.push_back(std::move(step));
    } else if (!scope.holds_messages() || !holders.Hold(add->binding, &additions.steps)) {
      additions.deferred.emplace(add->binding.vhost, add->binding.source);
    }
  }
  // A repeated restore may add the positions that links have used up, but it loses nothing.
  const auto is_global = [](const cluster::Step& step) {
    return std::holds_alternative<cluster::PutGlobalParameter>(step);
  };
  if (loss && !std::ranges::all_of(additions.steps, is_global))
    additions.steps.emplace(additions.steps.begin(), cluster::JoinWithEarlierLoss(*loss, state));
  for (const auto& [vhost, name] : graph.WithConnected(additions.deferred))
    additions.routes.insert({vhost, AwaitedKind::kExchange, name});
  return additions;
}

}  // namespace warren::operations
