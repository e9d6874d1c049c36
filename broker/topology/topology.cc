#include "broker/topology/topology.h"

#include <algorithm>
#include <type_traits>
#include <utility>
#include <variant>

namespace warren::broker {
namespace {

// Returns the vhost of a changed object.
const std::string& VhostOf(const cluster::QueuePut& change) { return change.queue->vhost; }
const std::string& VhostOf(const cluster::QueueGone& change) { return change.queue->vhost; }
const std::string& VhostOf(const cluster::ExchangePut& change) { return change.exchange->vhost; }
const std::string& VhostOf(const cluster::ExchangeGone& change) { return change.exchange->vhost; }
const std::string& VhostOf(const cluster::BindingAdded& change) { return change.binding->vhost; }
const std::string& VhostOf(const cluster::BindingRemoved& change) { return change.binding->vhost; }
const std::string& VhostOf(const cluster::PolicyPut& change) { return change.policy->vhost; }
const std::string& VhostOf(const cluster::PolicyGone& change) { return change.policy->vhost; }
const std::string& VhostOf(const cluster::ParameterPut& change) { return change.parameter->vhost; }
const std::string& VhostOf(const cluster::ParameterGone& change) { return change.parameter->vhost; }

}  // namespace

std::shared_ptr<const Topology> Topology::Empty() { return std::make_shared<const Topology>(); }

std::shared_ptr<const Topology> Topology::With(std::span<const cluster::Change> changes) const {
  auto next = std::make_shared<Topology>(*this);
  ++next->version_;
  for (const cluster::Change& change : changes) {
    std::visit([&](const auto& it) { next->Apply(it); }, change);
  }
  for (const std::string& name : std::exchange(next->unsealed_, {})) {
    VhostView* vhost = next->EditVhost(name);
    if (vhost != nullptr) vhost->Seal();
  }
  return next;
}

VhostView* Topology::EditVhost(const std::string& name) {
  return vhosts_.Find(name) == nullptr ? nullptr : &vhosts_.Edit(name).Edit();
}

template <typename InVhost>
void Topology::Apply(const InVhost& change) {
  const std::string& name = VhostOf(change);
  VhostView* vhost = EditVhost(name);
  if (vhost == nullptr) return;
  vhost->Apply(change);
  if (vhost->MustSeal() && std::ranges::find(unsealed_, name) == unsealed_.end())
    unsealed_.push_back(name);
}

void Topology::Apply(const cluster::VhostPut& change) {
  vhosts_.Edit(change.vhost->name).Edit().Put(change.vhost);
}

void Topology::Apply(const cluster::VhostGone& change) {
  const std::string& name = change.vhost->name;
  vhosts_.Erase(name);
  std::vector<std::string> granted;
  grants_.ForEach([&](const std::string& user, const Grants& grants) {
    if (grants.Find(name) != nullptr) granted.push_back(user);
  });
  for (const std::string& user : granted) grants_.Edit(user).Erase(name);
}

void Topology::Apply(const cluster::UserPut& change) {
  users_.Edit(change.user->name) = change.user;
}

void Topology::Apply(const cluster::UserGone& change) {
  users_.Erase(change.user->name);
  grants_.Erase(change.user->name);
}

void Topology::Apply(const cluster::PermissionsChanged& change) {
  if (change.permission == nullptr && change.topics.empty()) {
    if (FindGrant(change.user, change.vhost) == nullptr) return;
    Grants& rest = grants_.Edit(change.user);
    rest.Erase(change.vhost);
    if (rest.empty()) grants_.Erase(change.user);
    return;
  }
  grants_.Edit(change.user).Edit(change.vhost) = {.permission = change.permission,
                                                  .topics = base::CopyOnWrite(change.topics)};
}

void Topology::Apply(const cluster::GlobalParameterPut& change) {
  global_.Edit(change.parameter->name) = change.parameter;
  restores_.Erase(change.parameter->name);
  if (auto restore = cluster::ReadUnfinishedRestore(*change.parameter)) {
    restores_.Edit(change.parameter->name) =
        std::make_shared<const cluster::UnfinishedRestore>(*std::move(restore));
  }
}

void Topology::Apply(const cluster::GlobalParameterGone& change) {
  global_.Erase(change.parameter->name);
  restores_.Erase(change.parameter->name);
}

void Topology::Apply(const cluster::SettingsPut& change) { settings_ = change.settings; }

// The topology does not contain these records.
void Topology::Apply(const cluster::MemberPut& change) {
  members_.Edit(change.member->node.value()) = change.member;
}

void Topology::Apply(const cluster::MemberGone& change) {
  members_.Erase(change.member->node.value());
}

void Topology::Apply(const cluster::GroupToDelete&) {}
void Topology::Apply(const cluster::ActingUser&) {}

const cluster::MemberRecord* Topology::FindMember(cluster::NodeId node) const {
  const auto* const member = members_.Find(node.value());
  return member == nullptr ? nullptr : member->get();
}

const VhostView* Topology::FindVhost(std::string_view name) const {
  const base::CopyOnWrite<VhostView>* vhost = vhosts_.Find(name);
  return vhost == nullptr ? nullptr : vhost->get();
}

const cluster::User* Topology::FindUser(std::string_view name) const {
  const std::shared_ptr<const cluster::User>* user = users_.Find(name);
  return user == nullptr ? nullptr : user->get();
}

const Topology::Grant* Topology::FindGrant(std::string_view user, std::string_view vhost) const {
  const Grants* grants = grants_.Find(user);
  return grants == nullptr ? nullptr : grants->Find(vhost);
}

const cluster::Permission* Topology::FindPermission(std::string_view user,
                                                    std::string_view vhost) const {
  const Grant* grant = FindGrant(user, vhost);
  return grant == nullptr ? nullptr : grant->permission.get();
}

const cluster::TopicPermission* Topology::FindTopicPermission(std::string_view user,
                                                              std::string_view vhost,
                                                              std::string_view exchange) const {
  const Grant* grant = FindGrant(user, vhost);
  if (grant == nullptr || !grant->topics) return nullptr;
  for (const std::shared_ptr<const cluster::TopicPermission>& topic : *grant->topics) {
    if (topic->exchange == exchange) return topic.get();
  }
  return nullptr;
}

const cluster::GlobalParameter* Topology::FindGlobalParameter(std::string_view name) const {
  const std::shared_ptr<const cluster::GlobalParameter>* parameter = global_.Find(name);
  return parameter == nullptr ? nullptr : parameter->get();
}

bool Topology::IsCatchingUp(const cluster::Queue& queue) const {
  if (restores_.empty() || restores_.Find(cluster::CatchUpParameterName(queue)) == nullptr)
    return false;
  const VhostView* const vhost = FindVhost(queue.vhost);
  return vhost != nullptr && vhost->FindQueue(cluster::HoldingQueueName(queue.name)) != nullptr;
}

bool Topology::IsRouteEarly(const VhostView& vhost, const ExchangeView& exchange) const {
  using Kind = cluster::UnfinishedRestore::Route::Kind;
  const std::string& name = vhost.record().name;
  bool is_early = false;
  ForEachRestore([&](const cluster::UnfinishedRestore& each) {
    is_early = is_early || (each.routes.contains({name}) &&
                            each.routes.contains({name, Kind::kExchange, exchange.record().name}));
  });
  return is_early;
}

bool Topology::AwaitsRestore(const VhostView& vhost, const ExchangeView& exchange,
                             std::span<const std::string_view> keys) const {
  if (restores_.empty()) return false;
  using Kind = cluster::UnfinishedRestore::Route::Kind;
  const auto is_awaited = [&](Kind kind, std::string_view name) {
    const cluster::UnfinishedRestore::Route route{vhost.record().name, kind, std::string(name)};
    bool is_found = false;
    ForEachRestore([&](const auto& each) { is_found = is_found || each.routes.contains(route); });
    return is_found;
  };
  if (is_awaited(Kind::kWholeVhost, "")) return true;
  if (exchange.kind() == ExchangeKind::kDefault)
    return std::ranges::any_of(keys, [&](auto key) { return is_awaited(Kind::kQueue, key); });
  constexpr int kAlternatesMax = 16;  // They can form a cycle.
  const std::string* name = &exchange.record().name;
  for (int i = 0; i < kAlternatesMax; ++i) {
    if (is_awaited(Kind::kExchange, *name)) return true;
    const ExchangeView* const view = vhost.FindExchange(*name);
    if (view == nullptr || !view->record().alternate) return false;
    name = &*view->record().alternate;
  }
  return false;
}

}  // namespace warren::broker
