#include "operations/restore_additions.h"

#include <algorithm>
#include <map>
#include <variant>

#include "broker/messages/message_position.h"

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
      if (!IsToQueue(binding)) Connect(binding);
    }
    NamesInVhosts sources;
    for (const auto& [name, vhost] : state.vhosts()) {
      vhost.bindings.ForEach([&](const cluster::Shared<cluster::Binding>& binding) {
        if (!IsToQueue(*binding)) return Connect(*binding);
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
  void Connect(const cluster::Binding& binding) {
    neighbours_[{binding.vhost, binding.source}].push_back(binding.destination);
    neighbours_[{binding.vhost, binding.destination}].push_back(binding.source);
  }

  const cluster::State& state_;
  const bool replaces_;
  NamesInVhosts wanted_queues_;
  std::map<NamesInVhosts::value_type, std::vector<std::string>> neighbours_;
  NamesInVhosts serving_;  // Exchanges.
};

// The definitions may be older than those that the restore will add. So in a vhost that serves no
// clients, all routes are incomplete.
RestoreAdditions AnnounceRoutes(const cluster::State& state,
                                const std::vector<cluster::Step>& wanted, bool replaces) {
  const RouteGraph graph(state, wanted, replaces);
  AdditionFilter is_missing(&state);
  RestoreAdditions additions;
  NamesInVhosts sources;
  for (const cluster::Step& step : wanted) {
    const auto* const vhost = std::get_if<cluster::PutVhost>(&step);
    if (vhost != nullptr && !graph.HasServingQueue(vhost->name))
      additions.routes.insert({vhost->name});
    if (!std::visit(is_missing, step)) continue;
    if (const auto* const declare = std::get_if<cluster::DeclareQueue>(&step))
      additions.routes.insert({declare->vhost, AwaitedKind::kQueue, declare->name});
    const auto* const add = std::get_if<cluster::AddBinding>(&step);
    if (add == nullptr) continue;
    const cluster::Binding& binding = add->binding;
    // Otherwise the queue keeps the bindings that it has.
    if (replaces || !IsToQueue(binding) || !state.FindQueue(binding.vhost, binding.destination))
      sources.emplace(binding.vhost, binding.source);
  }
  for (const auto& [vhost, name] : graph.WithConnected(std::move(sources)))
    additions.routes.insert({vhost, AwaitedKind::kExchange, name});
  return additions;
}

}  // namespace

RestoreAdditions PlanRestoreAdditions(const cluster::State& state,
                                      std::vector<cluster::Step> wanted,
                                      admin::v1::RestoreStep::Stage stage, bool replaces) {
  // After recover_majority or a promotion, the cluster has another history, but is not new.
  replaces = replaces && !state.global_parameters().contains(broker::kHistoryParameter);
  if (stage == admin::v1::RestoreStep::STAGE_ANNOUNCE)
    return AnnounceRoutes(state, wanted, replaces);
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
  for (cluster::Step& step : wanted) {
    if (!std::visit(is_missing, step)) continue;
    const auto* const add = std::get_if<cluster::AddBinding>(&step);
    if (add != nullptr && with_early_queues.HasServingSource(add->binding))
      additions.in_use.emplace(add->binding.vhost, add->binding.source);
    if (add != nullptr && graph.HasServingSource(add->binding)) {
      additions.deferred.emplace(add->binding.vhost, add->binding.source);
    } else {
      additions.steps.push_back(std::move(step));
    }
  }
  for (const auto& [vhost, name] : graph.WithConnected(additions.deferred))
    additions.routes.insert({vhost, AwaitedKind::kExchange, name});
  return additions;
}

}  // namespace warren::operations
