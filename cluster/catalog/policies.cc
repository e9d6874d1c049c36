#include "cluster/catalog/policies.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"

#include "cluster/catalog/effective_config.h"
#include "cluster/catalog/mirroring.h"
#include "cluster/catalog/policy_keys.h"
#include "cluster/catalog/unfinished_restore.h"
#include "replication/protocol/versions.h"

namespace warren::cluster {
namespace {

bool AppliesTo(ApplyTo apply_to, QueueType type) {
  switch (apply_to) {
    case ApplyTo::kAll:
    case ApplyTo::kQueues:
      return true;
    case ApplyTo::kClassicQueues:
      return type == QueueType::kClassic;
    case ApplyTo::kQuorumQueues:
      return type == QueueType::kQuorum;
    case ApplyTo::kStreams:
      return type == QueueType::kStream;
    case ApplyTo::kExchanges:
      return false;
  }
  return false;
}

const Policy* Match(const PolicyMap& policies, std::string_view name,
                    absl::FunctionRef<bool(const Policy&)> concerns) {
  const Policy* best = nullptr;
  for (const auto& [policy_name, compiled] : policies) {
    const Policy& policy = *compiled.policy;
    if (best != nullptr && policy.priority <= best->priority) continue;
    if (compiled.pattern == nullptr || !concerns(policy)) continue;
    if (compiled.pattern->Matches(name)) best = &policy;
  }
  return best;
}

StandbyMode StandbyModeOf(const amqp::Table& policy) {
  const amqp::Value* const is_copied = policy.Find("standby");
  if (is_copied != nullptr && is_copied->AsBool() == false) return StandbyMode::kExcluded;
  const amqp::Value* const confirm = policy.Find("standby-confirm");
  const std::string* const mode = confirm == nullptr ? nullptr : confirm->AsString();
  return mode != nullptr && *mode == "both" ? StandbyMode::kBoth : StandbyMode::kLocal;
}

queue::Span StandbyLagMaxOf(const Queue& queue, const amqp::Table& policy) {
  const amqp::Value* const limit = policy.Find("standby-max-lag");
  if (limit == nullptr || !queue.is_on_disk() || queue.standby_mode == StandbyMode::kExcluded)
    return 0;
  return static_cast<queue::Span>(limit->AsInteger().value_or(0)) * queue::kMillisecond;
}

const CompiledPolicy* FindStored(const VhostContent& vhost, Policy wanted) {
  for (const PolicyMap& policies : vhost.policies) {
    const auto found = policies.find(wanted.name);
    if (found == policies.end()) continue;
    wanted.has_old_reach = found->second.policy->has_old_reach;
    if (wanted == *found->second.policy) return &found->second;
  }
  return nullptr;
}

bool Has(const Policy* policy, std::string_view key) {
  return policy != nullptr && policy->definition.Find(key) != nullptr;
}

std::string NameOf(const Policy* policy) { return policy == nullptr ? "" : policy->name; }

}  // namespace

const Policy* MatchQueue(const VhostContent& vhost, PolicyKind kind, std::string_view name,
                         QueueType type) {
  const auto applies = [type](const Policy& policy) {
    return AppliesTo(policy.apply_to, type) && FindUnsupportedKey(type, policy).empty();
  };
  const Policy* const best = Match(vhost.Policies(kind), name, applies);
  if (type != QueueType::kClassic || !Has(best, "queue-leader-locator") || Has(best, "ha-mode"))
    return best;
  // Each RabbitMQ that has mirrors skips such a policy, so it must not hide one for mirrors.
  const Policy* const next = Match(vhost.Policies(kind), name, [&](const Policy& policy) {
    return !Has(&policy, "queue-leader-locator") && applies(policy);
  });
  if (Has(next, "ha-mode")) return next->has_old_reach ? best : next;
  // Nor may a locator alone cost a queue its dead-letter exchange.
  const bool keeps_more =
      best->definition.size() == 1 && Has(next, "dead-letter-exchange") && !Has(next, "expires");
  return keeps_more && !best->has_old_reach ? next : best;
}

const Policy* MatchExchange(const VhostContent& vhost, std::string_view name) {
  return Match(vhost.Policies(PolicyKind::kUser), name, [](const Policy& policy) {
    return policy.apply_to == ApplyTo::kAll || policy.apply_to == ApplyTo::kExchanges;
  });
}

std::vector<std::string> DescribeReach(const VhostContent& vhost, const Policy& wanted) {
  const CompiledPolicy* const stored = FindStored(vhost, wanted);
  if (stored == nullptr || stored->pattern == nullptr) return {};
  const Policy& policy = *stored->policy;
  const std::string& name = policy.name;
  std::vector<std::string> notes;
  for (const QueueType type : {QueueType::kClassic, QueueType::kQuorum, QueueType::kStream}) {
    const std::string_view key = FindUnsupportedKey(type, policy);
    if (key.empty() || !AppliesTo(policy.apply_to, type)) continue;
    size_t count = 0;
    std::string first;
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (queue->type != type || !stored->pattern->Matches(queue_name)) continue;
      if (++count == 1) first = queue_name;
    }
    if (count == 0) continue;
    notes.push_back(absl::StrCat(
        "Policy '", name, "' does not apply to ", std::string(QueueTypeName(type)), " queue '",
        first, "'", count == 1 ? "" : absl::StrCat(" and ", count - 1, " more"),
        ", although its pattern matches: queues of this type skip a whole policy that has '",
        std::string(key), "'. Give them a policy without this key."));
  }
  return notes;
}

const Policy* FindSlowPolicy(const VhostContent& vhost, PolicyKind kind, std::string_view name,
                             PatternBudget* budget) {
  const uint64_t allowed = std::min<uint64_t>(budget->left(), 12'000 + 32 * name.size());
  PatternBudget of_name(allowed);
  for (const auto& [policy_name, compiled] : vhost.Policies(kind)) {
    if (compiled.pattern != nullptr &&
        compiled.pattern->Compare(name, &of_name) == Pattern::Result::kAborted) {
      return compiled.policy.get();
    }
  }
  budget->Spend(allowed - of_name.left());
  return nullptr;
}

Refusal CheckComparable(const VhostContent& vhost, const Subject& subject) {
  PatternBudget budget = PatternBudget::ForNames(1);
  const Policy* slow = FindSlowPolicy(vhost, PolicyKind::kUser, subject.name, &budget);
  if (slow == nullptr) slow = FindSlowPolicy(vhost, PolicyKind::kOperator, subject.name, &budget);
  if (slow == nullptr) return std::nullopt;
  return PreconditionFailed(absl::StrCat("cannot declare ", ToText(subject),
                                         ": comparing its name with the pattern of policy '",
                                         slow->name, "' takes too long"));
}

amqp::Table EffectivePolicy(const Policy* policy, const Policy* operator_policy) {
  amqp::Table merged = policy == nullptr ? amqp::Table() : policy->definition;
  if (operator_policy == nullptr) return merged;
  for (const auto& [name, value] : operator_policy->definition) {
    const amqp::Value* other = merged.Find(name);
    merged.Set(name, other == nullptr ? value : StricterSetting(name, value, *other));
  }
  return merged;
}

void Resolve(const VhostContent& vhost, const ClusterSettings& settings, Queue* queue) {
  // A holding queue has the policies of its queue, without the keys that would drop its messages.
  const std::optional<std::string> held_for =
      settings.protocol >= replication::kProtocolMirroredQueues ? HeldFor(*queue) : std::nullopt;
  const std::string& name = held_for ? *held_for : queue->name;
  const Policy* policy = MatchQueue(vhost, PolicyKind::kUser, name, queue->type);
  const Policy* operator_policy = MatchQueue(vhost, PolicyKind::kOperator, name, queue->type);
  queue->policy = NameOf(policy);
  queue->operator_policy = NameOf(operator_policy);
  const amqp::Table arguments = queue->arguments.Unpack();
  amqp::Table merged = EffectivePolicy(policy, operator_policy);
  if (held_for) {
    for (const char* const key : {"expires", "message-ttl", "max-length", "max-length-bytes"})
      merged.Erase(key);
  }
  const EffectiveConfig effective = MakeConfig(queue->type, arguments, merged, settings);
  queue->config = effective.config;
  queue->dead_letter = effective.dead_letter;
  const bool must_be_at_both = operator_policy != nullptr &&
                               StandbyModeOf(operator_policy->definition) == StandbyMode::kBoth;
  queue->standby_mode = must_be_at_both ? StandbyMode::kBoth : StandbyModeOf(merged);
  queue->standby_lag_max = StandbyLagMaxOf(*queue, merged);
  const bool is_classic = !queue->traits().is_always_replicated;
  const bool may_mirror =
      is_classic && !queue->owner && settings.protocol >= replication::kProtocolMirroredQueues;
  queue->mirroring = may_mirror ? MirroringOf(merged) : std::nullopt;
  if (is_classic && !queue->mirroring) {
    queue->target_group_size = 1;
  } else if (queue->chosen_group_size != 0) {
    queue->target_group_size = queue->chosen_group_size;
  } else {
    queue->target_group_size = is_classic ? queue->mirroring->size : GroupSizeOf(arguments, merged);
  }
}

void Resolve(const VhostContent& vhost, Exchange* exchange) {
  // The default exchange has neither a policy nor an alternate exchange.
  if (exchange->name.empty()) return;
  const Policy* policy = MatchExchange(vhost, exchange->name);
  exchange->policy = NameOf(policy);
  std::optional<amqp::Value> alternate = exchange->arguments.Find("alternate-exchange");
  if (!alternate && policy != nullptr) {
    const amqp::Value* value = policy->definition.Find("alternate-exchange");
    if (value != nullptr) alternate = *value;
  }
  exchange->alternate.reset();
  if (alternate && alternate->AsString() != nullptr) exchange->alternate = *alternate->AsString();
}

}  // namespace warren::cluster
