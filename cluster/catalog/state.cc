#include "cluster/catalog/state.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "base/check.h"

namespace warren::cluster {
namespace {

constexpr DefinitionUse::Sign kCounted = DefinitionUse::Sign::kAdded;
constexpr DefinitionUse::Sign kUncounted = DefinitionUse::Sign::kRemoved;

constexpr size_t Slot(PolicyKind kind) { return static_cast<size_t>(kind) - 1; }

// Returns the value for `key`, or null.
template <typename Map, typename Key>
const typename Map::mapped_type* FindIn(const Map& map, const Key& key) {
  const auto at = map.find(key);
  return at == map.end() ? nullptr : &at->second;
}

// Sets the value and returns the previous one; null if there was none.
template <typename Map, typename Key, typename Record>
Record Replace(Map& map, const Key& key, Record record) {
  const auto [at, added] = map.try_emplace(key, record);
  if (added) return nullptr;
  return std::exchange(at->second, std::move(record));
}

// Removes and returns the value. Requires: the key exists.
template <typename Map, typename Key>
typename Map::mapped_type Take(Map& map, const Key& key) {
  const auto at = map.find(key);
  WARREN_CHECK(at != map.end());
  typename Map::mapped_type taken = std::move(at->second);
  map.erase(at);
  return taken;
}

// True for exchanges that every vhost has by default; they are not counted.
bool IsBuiltIn(const Exchange& exchange) {
  return exchange.name.empty() || exchange.name.starts_with("amq.");
}

// Stops at the first slow comparison, for which a command would be refused.
void LearnNames(VhostContent* content, PatternBudget budget) {
  const auto learn = [&](const auto& each) { return content->matches.Learn(each.first, &budget); };
  if (std::all_of(content->queues.begin(), content->queues.end(), learn))
    std::ignore = std::all_of(content->exchanges.begin(), content->exchanges.end(), learn);
}

// Call before a name is added. Its row would be as long as if the deleted policies still existed,
// and no quota counts that.
void CompactMatches(VhostContent* content) {
  constexpr size_t kSpareColumns = 64;
  const size_t most =
      2 * (content->policies[0].size() + content->policies[1].size()) + kSpareColumns;
  const auto is_dense = [most](const PolicyMap& policies) {
    return std::all_of(policies.begin(), policies.end(), [most](const auto& each) {
      return each.second.column < most || each.second.column == SIZE_MAX;
    });
  };
  if (std::ranges::all_of(content->policies, is_dense)) return;
  content->matches = PolicyMatches();
  for (PolicyMap& policies : content->policies) {
    for (auto& [name, each] : policies) each = content->matches.Compile(each.policy);
  }
  LearnNames(content, content->BudgetForAllNames());
  for (const auto& [name, each] : content->Policies(PolicyKind::kUser)) {
    content->use.Count(kUncounted, each, *content);  // It has copies with the old columns.
    content->use.Count(kCounted, each, *content);
  }
}

}  // namespace

State::State() = default;
State::~State() = default;

// ---- Lookups ----------------------------------------------------------------------------------

const VhostContent* State::FindVhost(std::string_view name) const { return FindIn(vhosts_, name); }

const Shared<Queue>* State::FindQueue(std::string_view vhost, std::string_view name) const {
  const VhostContent* content = FindVhost(vhost);
  return content == nullptr ? nullptr : FindIn(content->queues, name);
}

const Shared<Queue>* State::FindQueue(GroupId group) const { return FindIn(groups_, group); }

const Shared<Exchange>* State::FindExchange(std::string_view vhost, std::string_view name) const {
  const VhostContent* content = FindVhost(vhost);
  return content == nullptr ? nullptr : FindIn(content->exchanges, name);
}

const Shared<User>* State::FindUser(std::string_view name) const { return FindIn(users_, name); }

std::vector<GroupId> State::OwnedBy(const ExclusiveOwner& owner) const {
  std::vector<GroupId> groups;
  for (auto at = owned_.lower_bound({owner, GroupId()}); at != owned_.end() && at->first == owner;
       ++at) {
    groups.push_back(at->second);
  }
  return groups;
}

std::vector<Shared<Queue>> SetAsideIn(const State& state) {
  std::vector<Shared<Queue>> copies;
  const VhostContent* const content = state.FindVhost(kSetAsideVhost);
  if (content == nullptr) return copies;
  for (const auto& [name, queue] : content->queues) {
    if (queue->set_aside) copies.push_back(queue);
  }
  return copies;
}

VhostContent& State::Content(std::string_view vhost) {
  const auto at = vhosts_.find(vhost);
  WARREN_CHECK(at != vhosts_.end());
  return at->second;
}

// ---- Queues, exchanges, bindings ----------------------------------------------------------------

GroupId State::TakeGroup() {
  const GroupId group = next_group_;
  SetNextGroup(GroupId(group.value() + 1));
  return group;
}

void State::SetNextGroup(GroupId group) {
  OnRollback([this, before = next_group_] { next_group_ = before; });
  next_group_ = group;
}

void State::AddLostGroup(GroupId group) {
  if (lost_groups_.insert(group).second) OnRollback([this, group] { lost_groups_.erase(group); });
}

std::string_view State::LastHistoryOf(GroupId group) const {
  for (const auto& [deleted, history] : last_histories_) {
    if (deleted == group) return history;
  }
  return {};
}

void State::AddLastHistory(GroupId group, std::string history) {
  constexpr size_t kLastHistoriesMax = 4096;
  if (last_histories_.size() >= kLastHistoriesMax) {
    OnRollback([this, oldest = last_histories_.front()] { last_histories_.push_front(oldest); });
    last_histories_.pop_front();
  }
  OnRollback([this] { last_histories_.pop_back(); });
  last_histories_.emplace_back(group, std::move(history));
}

void State::PutQueue(const Shared<Queue>& queue) {
  groups_.insert_or_assign(queue->group, queue);
  if (queue->owner) owned_.insert({*queue->owner, queue->group});
  VhostContent& content = Content(queue->vhost);
  if (!content.queues.contains(queue->name)) CompactMatches(&content);
  const Shared<Queue> before = Replace(content.queues, queue->name, queue);
  const PolicyMatches::Row row = content.matches.Of(queue->name);
  content.use.Count(kCounted, *queue, row);
  WARREN_CHECK(before == nullptr || before->group == queue->group);
  if (before == nullptr) {
    OnRollback([this, queue] { RemoveQueue(*queue); });
  } else {
    content.use.Count(kUncounted, *before, row);
    OnRollback([this, before] { PutQueue(before); });
  }
}

void State::RemoveQueue(const Queue& queue) {
  VhostContent& content = Content(queue.vhost);
  const Shared<Queue> removed = Take(content.queues, queue.name);
  content.use.Count(kUncounted, *removed, content.matches.Of(removed->name));
  if (!content.exchanges.contains(removed->name)) content.matches.Forget(removed->name);
  groups_.erase(removed->group);
  if (removed->owner) owned_.erase({*removed->owner, removed->group});
  OnRollback([this, removed] { PutQueue(removed); });
}

void State::PutExchange(const Shared<Exchange>& exchange) {
  VhostContent& content = Content(exchange->vhost);
  if (!content.exchanges.contains(exchange->name)) CompactMatches(&content);
  const Shared<Exchange> before = Replace(content.exchanges, exchange->name, exchange);
  const PolicyMatches::Row row = content.matches.Of(exchange->name);
  content.use.Count(kCounted, *exchange, row);
  if (before == nullptr) {
    if (!IsBuiltIn(*exchange)) ++exchanges_;
    OnRollback([this, exchange] { RemoveExchange(*exchange); });
  } else {
    content.use.Count(kUncounted, *before, row);
    OnRollback([this, before] { PutExchange(before); });
  }
}

void State::RemoveExchange(const Exchange& exchange) {
  VhostContent& content = Content(exchange.vhost);
  const Shared<Exchange> removed = Take(content.exchanges, exchange.name);
  content.use.Count(kUncounted, *removed, content.matches.Of(removed->name));
  if (!content.queues.contains(removed->name)) content.matches.Forget(removed->name);
  if (!IsBuiltIn(*removed)) --exchanges_;
  OnRollback([this, removed] { PutExchange(removed); });
}

bool State::AddBinding(const Shared<Binding>& binding) {
  VhostContent& content = Content(binding->vhost);
  if (!content.bindings.Add(binding)) return false;
  content.use.Count(kCounted, *binding);
  OnRollback([this, binding] { RemoveBinding(binding); });
  return true;
}

void State::RemoveBinding(const Shared<Binding>& binding) {
  VhostContent& content = Content(binding->vhost);
  content.use.Count(kUncounted, *binding);
  WARREN_CHECK(content.bindings.Remove(*binding));
  OnRollback([this, binding] { AddBinding(binding); });
}

// ---- Vhosts, users, permissions -----------------------------------------------------------------

void State::PutVhost(const Shared<Vhost>& vhost) {
  const Shared<Vhost> before = std::exchange(vhosts_[vhost->name].vhost, vhost);
  if (before == nullptr) {
    OnRollback([this, name = vhost->name] { RemoveVhost(name); });
  } else {
    OnRollback([this, before] { PutVhost(before); });
  }
}

void State::RemoveVhost(const std::string& name) {
  const VhostContent removed = Take(vhosts_, name);
  WARREN_CHECK(removed.queues.empty() && removed.exchanges.empty() && removed.bindings.size() == 0);
  WARREN_CHECK(removed.permissions.empty() && removed.topics.empty() && removed.parameters.empty());
  WARREN_CHECK(removed.policies[0].empty() && removed.policies[1].empty());
  OnRollback([this, vhost = removed.vhost] { PutVhost(vhost); });
}

void State::PutUser(const Shared<User>& user) {
  const Shared<User> before = Replace(users_, user->name, user);
  if (before == nullptr) {
    OnRollback([this, name = user->name] { RemoveUser(name); });
  } else {
    OnRollback([this, before] { PutUser(before); });
  }
}

void State::RemoveUser(const std::string& name) {
  OnRollback([this, removed = Take(users_, name)] { PutUser(removed); });
}

void State::PutPermission(const Shared<Permission>& permission) {
  const Shared<Permission> before =
      Replace(Content(permission->vhost).permissions, permission->user, permission);
  if (before == nullptr) {
    OnRollback([this, permission] { RemovePermission(permission->vhost, permission->user); });
  } else {
    OnRollback([this, before] { PutPermission(before); });
  }
}

void State::RemovePermission(const std::string& vhost, const std::string& user) {
  OnRollback([this, removed = Take(Content(vhost).permissions, user)] { PutPermission(removed); });
}

void State::PutTopic(const Shared<TopicPermission>& permission) {
  const Shared<TopicPermission> before =
      Replace(Content(permission->vhost).topics, std::pair(permission->user, permission->exchange),
              permission);
  if (before == nullptr) {
    OnRollback([this, permission] { RemoveTopic(*permission); });
  } else {
    OnRollback([this, before] { PutTopic(before); });
  }
}

void State::RemoveTopic(const TopicPermission& permission) {
  const Shared<TopicPermission> removed =
      Take(Content(permission.vhost).topics, std::pair(permission.user, permission.exchange));
  OnRollback([this, removed] { PutTopic(removed); });
}

// ---- Policies, parameters, settings -------------------------------------------------------------

void State::PutPolicy(PolicyKind kind, const Shared<Policy>& policy) {
  VhostContent& content = Content(policy->vhost);
  CompiledPolicy compiled = content.matches.Compile(policy);
  const auto [at, added] = content.policies[Slot(kind)].try_emplace(policy->name);
  const CompiledPolicy before = std::exchange(at->second, std::move(compiled));
  if (kind == PolicyKind::kUser) {
    if (!added) content.use.Count(kUncounted, before, content);
    content.use.Count(kCounted, at->second, content);
  }
  if (added) {
    OnRollback([this, kind, policy] { RemovePolicy(kind, *policy); });
  } else {
    OnRollback([this, kind, before] { PutPolicy(kind, before.policy); });
  }
}

void State::RemovePolicy(PolicyKind kind, const Policy& policy) {
  VhostContent& content = Content(policy.vhost);
  const CompiledPolicy removed = Take(content.policies[Slot(kind)], policy.name);
  if (kind == PolicyKind::kUser) content.use.Count(kUncounted, removed, content);
  OnRollback([this, kind, removed] { PutPolicy(kind, removed.policy); });
}

CompiledPolicy State::LearnPolicy(const Shared<Policy>& policy, PatternBudget budget) {
  VhostContent& content = Content(policy->vhost);
  CompiledPolicy compiled = content.matches.Compile(policy);
  LearnNames(&content, budget);
  return compiled;
}

void State::LearnName(std::string_view vhost, std::string_view name) {
  if (!vhosts_.contains(vhost)) return;
  VhostContent& content = Content(vhost);
  PatternBudget budget = PatternBudget::ForNames(1);
  if (content.queues.contains(name) || content.exchanges.contains(name))
    content.matches.Learn(name, &budget);
}

void State::LearnAll() {
  for (auto& [name, content] : vhosts_) LearnNames(&content, content.BudgetForAllNames());
}

void State::PutParameter(const Shared<Parameter>& parameter) {
  const Shared<Parameter> before =
      Replace(Content(parameter->vhost).parameters,
              std::pair(parameter->component, parameter->name), parameter);
  DefinitionUse& use = Content(parameter->vhost).use;
  use.Count(kCounted, *parameter);
  if (before == nullptr) {
    OnRollback([this, parameter] { RemoveParameter(*parameter); });
  } else {
    use.Count(kUncounted, *before);
    OnRollback([this, before] { PutParameter(before); });
  }
}

void State::RemoveParameter(const Parameter& parameter) {
  const Shared<Parameter> removed =
      Take(Content(parameter.vhost).parameters, std::pair(parameter.component, parameter.name));
  Content(removed->vhost).use.Count(kUncounted, *removed);
  OnRollback([this, removed] { PutParameter(removed); });
}

void State::PutGlobalParameter(const Shared<GlobalParameter>& parameter) {
  const Shared<GlobalParameter> before = Replace(global_parameters_, parameter->name, parameter);
  if (before == nullptr) {
    OnRollback([this, name = parameter->name] { RemoveGlobalParameter(name); });
  } else {
    OnRollback([this, before] { PutGlobalParameter(before); });
  }
}

void State::RemoveGlobalParameter(const std::string& name) {
  OnRollback([this, removed = Take(global_parameters_, name)] { PutGlobalParameter(removed); });
}

void State::PutTombstone(Tombstone tombstone) {
  OnRollback([this, group = tombstone.group] { RemoveTombstone(group); });
  tombstones_.insert_or_assign(tombstone.group, std::move(tombstone));
}

void State::RemoveTombstone(GroupId group) {
  OnRollback([this, removed = Take(tombstones_, group)] { PutTombstone(removed); });
}

void State::PutMember(const Shared<MemberRecord>& member) {
  const Shared<MemberRecord> before = Replace(members_, member->node, member);
  if (before == nullptr) {
    OnRollback([this, node = member->node] { RemoveMember(node); });
  } else {
    OnRollback([this, before] { PutMember(before); });
  }
}

void State::RemoveMember(NodeId node) {
  OnRollback([this, removed = Take(members_, node)] { PutMember(removed); });
}

void State::AddFormerMember(const Shared<MemberRecord>& member) {
  constexpr size_t kFormerMembersMax = 256;
  OnRollback([this, before = former_members_] { former_members_ = before; });
  if (former_members_.size() == kFormerMembersMax) former_members_.erase(former_members_.begin());
  former_members_.push_back(member);
}

void State::SetSite(const Shared<Site>& site) {
  OnRollback([this, before = site_] { site_ = before; });
  site_ = site;
}

void State::SetSettings(ClusterSettings settings) {
  OnRollback([this, before = settings_] { settings_ = before; });
  settings_ = settings;
}

// ---- Transactions -----------------------------------------------------------------------------

void State::Begin() { marks_.push_back(undo_.size()); }

void State::Commit() {
  WARREN_CHECK(!marks_.empty());
  marks_.pop_back();
  if (marks_.empty()) undo_.clear();
}

void State::Rollback() {
  WARREN_CHECK(!marks_.empty());
  // The undo functions must not be recorded again.
  std::vector<size_t> marks = std::exchange(marks_, {});
  for (; undo_.size() > marks.back(); undo_.pop_back()) undo_.back()();
  marks.pop_back();
  marks_ = std::move(marks);
}

template <typename Undo>
void State::OnRollback(Undo undo) {
  if (!marks_.empty()) undo_.push_back(std::move(undo));
}

}  // namespace warren::cluster
