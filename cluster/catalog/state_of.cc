#include "cluster/catalog/state_of.h"

#include <utility>

namespace warren::cluster {
namespace {

// Handles the kinds of changes that occur in a description; these never delete anything.
class StateBuilder {
 public:
  explicit StateBuilder(State* state) : state_(*state) {}

  void operator()(const SettingsPut& put) const { state_.SetSettings(put.settings); }
  void operator()(const SitePut& put) const { state_.SetSite(put.site); }
  void operator()(const MemberPut& put) const { state_.PutMember(put.member); }
  void operator()(const GlobalParameterPut& put) const { state_.PutGlobalParameter(put.parameter); }
  void operator()(const UserPut& put) const { state_.PutUser(put.user); }
  void operator()(const VhostPut& put) const { state_.PutVhost(put.vhost); }
  void operator()(const QueuePut& put) const {
    state_.PutQueue(put.queue);
    if (put.queue->group >= kFirstProvisionalGroup) return;
    const GroupId next(put.queue->group.value() + 1);
    if (state_.next_group() < next) state_.SetNextGroup(next);
  }
  void operator()(const ExchangePut& put) const { state_.PutExchange(put.exchange); }
  void operator()(const BindingAdded& added) const { state_.AddBinding(added.binding); }
  void operator()(const PolicyPut& put) const { state_.PutPolicy(put.kind, put.policy); }
  void operator()(const ParameterPut& put) const { state_.PutParameter(put.parameter); }
  void operator()(const PermissionsChanged& changed) const {
    if (changed.permission != nullptr) state_.PutPermission(changed.permission);
    for (const auto& topic : changed.topics) state_.PutTopic(topic);
  }
  template <typename Other>
  void operator()(const Other&) const {}

 private:
  State& state_;
};

}  // namespace

std::unique_ptr<State> StateOf(std::span<const Change> description) {
  auto state = std::make_unique<State>();
  const StateBuilder builder(state.get());
  for (const Change& change : description) std::visit(builder, change);
  return state;
}

}  // namespace warren::cluster
