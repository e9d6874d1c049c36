#include "cluster/catalog/policies.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"

#include "cluster/catalog/applying.h"
#include "cluster/catalog/pattern.h"
#include "cluster/catalog/policy_keys.h"
#include "cluster/catalog/unfinished_restore.h"
#include "replication/protocol/versions.h"

namespace warren::cluster {
namespace {

// Refuses the policies if comparing them with the existing names takes too long.
Refusal CheckPatterns(const VhostContent& content, PolicyKind policies) {
  PatternBudget budget = content.BudgetForAllNames();
  const auto check = [&](const char* kind, const auto& objects) -> Refusal {
    for (const auto& [name, object] : objects) {
      const Policy* const slow = FindSlowPolicy(content, policies, name, &budget);
      if (slow == nullptr) continue;
      return PreconditionFailed(absl::StrCat(
          "Validation failed: comparing the pattern of policy '", slow->name, "' with the name of ",
          ToText({.kind = kind, .name = name, .vhost = slow->vhost}),
          " takes too long. Use fewer policies, or patterns that begin with ^ and a fixed text"));
    }
    return std::nullopt;
  };
  if (Refusal refusal = check("queue", content.queues)) return refusal;
  return check("exchange", content.exchanges);
}

// Whether an object with this name and current policy must be compared with all policies again.
using MayChange = absl::FunctionRef<bool(const std::string& name, const std::string& policy)>;

// Updates the queues whose policies have changed, and reports the changes.
void ResolveQueues(const std::string& vhost, PolicyKind kind, MayChange may_change, Work& work) {
  const VhostContent& content = *work.state.FindVhost(vhost);
  std::vector<QueuePut> changed;
  for (const auto& [name, queue] : content.queues) {
    if (!HeldFor(*queue) &&
        !may_change(name, kind == PolicyKind::kUser ? queue->policy : queue->operator_policy))
      continue;
    Queue resolved = *queue;
    Resolve(content, work.state.settings(), &resolved);
    if (resolved.mirroring != queue->mirroring && resolved.chosen_group_size != 0) {
      resolved.chosen_group_size = 0;  // The policy is the operator's later choice.
      Resolve(content, work.state.settings(), &resolved);
    }
    if (resolved == *queue) continue;
    const bool config_changed = resolved.config != queue->config ||
                                resolved.standby_mode != queue->standby_mode ||
                                resolved.standby_lag_max != queue->standby_lag_max;
    changed.push_back({std::make_shared<const Queue>(std::move(resolved)), config_changed});
  }
  for (QueuePut& change : changed) {
    work.state.PutQueue(change.queue);
    work.changes.emplace_back(std::move(change));
  }
}

void ResolveExchanges(const std::string& vhost, MayChange may_change, Work& work) {
  const VhostContent& content = *work.state.FindVhost(vhost);
  std::vector<Shared<Exchange>> changed;
  for (const auto& [name, exchange] : content.exchanges) {
    if (!may_change(name, exchange->policy)) continue;
    Exchange resolved = *exchange;
    Resolve(content, &resolved);
    if (resolved != *exchange) changed.push_back(std::make_shared<const Exchange>(resolved));
  }
  for (const Shared<Exchange>& exchange : changed) {
    work.state.PutExchange(exchange);
    work.changes.emplace_back(ExchangePut{exchange});
  }
}

// Call after the policy was set or deleted. `before` is its earlier version, or empty. A policy
// can decide which other policy applies to a queue; see MatchQueue().
void ResolveAffected(const Policy& changed, PolicyKind kind, const CompiledPolicy& before,
                     Work& work) {
  const VhostContent& content = *work.state.FindVhost(changed.vhost);
  const auto found = content.Policies(kind).find(changed.name);
  const CompiledPolicy now =
      found == content.Policies(kind).end() ? CompiledPolicy() : found->second;
  const auto may_change = [&](const std::string& name, const std::string& policy) {
    if (policy == changed.name) return true;
    const PolicyMatches::Row row = content.matches.Of(name);
    return row.Matches(now) || row.Matches(before);
  };
  ResolveQueues(changed.vhost, kind, may_change, work);
  if (kind == PolicyKind::kUser) ResolveExchanges(changed.vhost, may_change, work);
}

// Returns whether the queue could now lose a message that it would have kept before.
bool MayLoseMore(const Queue& before, const Queue& after) {
  const queue::QueueConfig& old = before.config;
  const queue::QueueConfig& now = after.config;
  const auto is_lower = [](const auto& a, const auto& b) { return a && (!b || *a < *b); };
  const bool has_limit = now.max_length || now.max_length_bytes;
  return is_lower(now.max_length, old.max_length) ||
         is_lower(now.max_length_bytes, old.max_length_bytes) ||
         is_lower(now.message_ttl, old.message_ttl) || is_lower(now.expires, old.expires) ||
         is_lower(now.delivery_limit, old.delivery_limit) ||
         (now.stream && old.stream && is_lower(now.stream->max_age, old.stream->max_age)) ||
         (has_limit && now.overflow != old.overflow) || now.dead_letter < old.dead_letter ||
         (before.dead_letter.enabled && after.dead_letter != before.dead_letter) ||
         after.standby_mode != before.standby_mode ||
         after.target_group_size < before.target_group_size;
}

// Gives a stored policy the reach that it has in RabbitMQ, unless a queue could lose by that.
void TryNewReach(PolicyKind kind, const Shared<Policy>& old, Work& work) {
  auto renewed = std::make_shared<Policy>(*old);
  renewed->has_old_reach = false;
  const Shared<Policy> made = std::move(renewed);
  work.state.PutPolicy(kind, made);
  const VhostContent& content = *work.state.FindVhost(old->vhost);
  const CompiledPolicy compiled = content.Policies(kind).find(old->name)->second;
  for (const auto& [name, queue] : content.queues) {
    if (!content.matches.Of(name).Matches(compiled)) continue;
    Queue resolved = *queue;
    Resolve(content, work.state.settings(), &resolved);
    if (MayLoseMore(*queue, resolved)) return work.state.PutPolicy(kind, old);
  }
  work.changes.emplace_back(PolicyPut{kind, made});
  ResolveAffected(*made, kind, {}, work);
}

void TryNewReaches(const std::string& vhost, Work& work) {
  for (const PolicyKind kind : {PolicyKind::kUser, PolicyKind::kOperator}) {
    std::vector<Shared<Policy>> old;
    for (const auto& [name, each] : work.state.FindVhost(vhost)->Policies(kind)) {
      if (each.policy->has_old_reach) old.push_back(each.policy);
    }
    for (const Shared<Policy>& policy : old) TryNewReach(kind, policy, work);
  }
}

}  // namespace

Refusal Apply(const PutPolicy& command, Work& work) {
  const VhostContent* content = work.state.FindVhost(command.policy.vhost);
  if (content == nullptr) return NoSuchVhost(command.policy.vhost);
  const uint32_t protocol = work.state.settings().protocol;
  if (Refusal refusal = CheckPolicy(command.kind, command.policy, protocol)) return refusal;
  const PolicyMap& policies = content->Policies(command.kind);
  const auto found = policies.find(command.policy.name);
  const Shared<Policy> before = found == policies.end() ? nullptr : found->second.policy;
  Policy as_old = command.policy;
  as_old.has_old_reach = HasTwoReaches(as_old.definition);
  const Policy& wanted = protocol < replication::kProtocolMirroredQueues ? as_old : command.policy;
  if (before != nullptr && *before == wanted) return std::nullopt;
  // Tools and imports repeat policies all the time, which must not delete messages.
  if (before != nullptr && *before == as_old) {
    TryNewReach(command.kind, before, work);
    return std::nullopt;
  }

  const auto made = std::make_shared<const Policy>(wanted);
  const CompiledPolicy replaced = before == nullptr ? CompiledPolicy() : found->second;
  // Keeps the column of the pattern until the policy is stored.
  const CompiledPolicy learned = work.state.LearnPolicy(made, content->BudgetForAllNames());
  work.state.PutPolicy(command.kind, made);
  if (Refusal refusal = CheckPatterns(*content, command.kind)) {
    work.state.RemovePolicy(command.kind, *made);
    if (before != nullptr) work.state.PutPolicy(command.kind, before);
    return refusal;
  }
  work.changes.emplace_back(PolicyPut{command.kind, made});
  ResolveAffected(*made, command.kind, replaced, work);
  return std::nullopt;
}

Refusal Apply(const DeletePolicy& command, Work& work) {
  const VhostContent* content = work.state.FindVhost(command.vhost);
  if (content == nullptr) return NoSuchVhost(command.vhost);
  const PolicyMap& policies = content->Policies(command.kind);
  const auto found = policies.find(command.name);
  if (found == policies.end()) {
    return NotFound({.kind = "policy", .name = command.name, .vhost = command.vhost});
  }
  const CompiledPolicy deleted = found->second;
  work.state.RemovePolicy(command.kind, *deleted.policy);
  work.changes.emplace_back(PolicyGone{command.kind, deleted.policy});
  ResolveAffected(*deleted.policy, command.kind, deleted, work);
  return std::nullopt;
}

Refusal Apply(const SetClusterSettings& command, Work& work) {
  const ClusterSettings& stored = work.state.settings();
  const bool raises_protocol = command.settings.protocol > stored.protocol;
  ClusterSettings settings = raises_protocol ? stored : command.settings;
  settings.protocol = std::max(command.settings.protocol, stored.protocol);
  if (settings.consumer_timeout.value_or(0) > queue::kSpanMax ||
      settings.consumer_disconnected_timeout > queue::kSpanMax) {
    return PreconditionFailed("the timeout is longer than 100 years");
  }
  if (settings == stored) return std::nullopt;
  const bool renews_policies = stored.protocol < replication::kProtocolMirroredQueues &&
                               settings.protocol >= replication::kProtocolMirroredQueues;
  work.state.SetSettings(settings);
  work.changes.emplace_back(SettingsPut{settings});
  std::vector<std::string> vhosts;
  for (const auto& [name, content] : work.state.vhosts()) vhosts.push_back(name);
  for (const std::string& vhost : vhosts) {
    ResolveQueues(
        vhost, PolicyKind::kUser, [](const auto&, const auto&) { return true; }, work);
    if (renews_policies) TryNewReaches(vhost, work);
  }
  return std::nullopt;
}

}  // namespace warren::cluster
