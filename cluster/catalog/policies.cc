#include "cluster/catalog/policies.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/effective_config.h"
#include "cluster/catalog/mirroring.h"
#include "cluster/catalog/policy_keys.h"
#include "cluster/catalog/records/mqtt_names.h"
#include "cluster/catalog/unfinished_restore.h"
#include "replication/protocol/versions.h"

namespace warren::cluster {
namespace {

// Policies are visited in alphabetical order, so the first one wins a tie.
bool Precedes(const Policy& policy, const Policy* earlier) {
  return earlier == nullptr || policy.priority > earlier->priority;
}

// The policies that could apply to a queue. Each may be null.
struct Choices {
  std::array<const Policy*, kRabbitMqVersions> by_version = {};
  const Policy* first = nullptr;  // The one of them that precedes the others.
};

Choices ChoicesFor(const VhostContent& vhost, PolicyKind kind, std::string_view name,
                   QueueType type) {
  Choices choices;
  if (vhost.Policies(kind).empty()) return choices;
  const PolicyMatches::Row row = vhost.matches.Of(name);
  for (const auto& [policy_name, compiled] : vhost.Policies(kind)) {
    const Policy& policy = *compiled.policy;
    if (!AppliesTo(policy.apply_to, type)) continue;
    // This version skips the most policies, so its choice has the lowest priority.
    if (!Precedes(policy, choices.by_version[kRabbitMq312])) continue;
    const auto versions = compiled.VersionsFor(type);
    if (versions.none() || !row.Matches(compiled)) continue;
    if (Precedes(policy, choices.first)) choices.first = &policy;
    for (size_t i = 0; i < kRabbitMqVersions; ++i) {
      if (versions[i] && Precedes(policy, choices.by_version[i])) choices.by_version[i] = &policy;
    }
  }
  return choices;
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

// Ranks how well a classic queue keeps its messages under the policy, which may be null. Copies
// come first, because no user has asked for the loss that they prevent.
auto SafetyOf(const Policy* policy, const amqp::Table& arguments) {
  const amqp::Table definition = EffectivePolicy(policy, nullptr);
  const queue::QueueConfig config =
      MakeConfig(QueueType::kClassic, arguments, definition, {}).config;
  const bool has_dead_letters = config.dead_letter != queue::DeadLetterStrategy::kNone;
  const bool overflow_deletes = !has_dead_letters && config.overflow == queue::Overflow::kDropHead;
  const auto deletes_at = [](bool deletes, std::optional<uint64_t> limit) {
    return deletes && limit ? *limit : UINT64_MAX;
  };
  return std::tuple(StandbyModeOf(definition) == StandbyMode::kBoth,
                    MirroringOf(definition).value_or(Mirroring()).size,
                    definition.Find("standby-max-lag") != nullptr,
                    deletes_at(overflow_deletes, config.max_length),
                    deletes_at(overflow_deletes, config.max_length_bytes),
                    deletes_at(!has_dead_letters, config.message_ttl),
                    deletes_at(true, config.expires), has_dead_letters);
}

std::string NameOf(const Policy* policy) { return policy == nullptr ? "" : policy->name; }

// Returns the policy that the queue skips, if that is `compiled` or `compiled` applies instead.
const Policy* FindSkipped(const VhostContent& vhost, PolicyKind kind,
                          const CompiledPolicy& compiled, const Queue& queue) {
  const Policy& policy = *compiled.policy;
  if (!AppliesTo(policy.apply_to, queue.type)) return nullptr;
  if (compiled.VersionsFor(queue.type).none()) return &policy;
  if (queue.type != QueueType::kClassic || HeldFor(queue)) return nullptr;
  const std::string& applied = kind == PolicyKind::kUser ? queue.policy : queue.operator_policy;
  const Policy* const first = ChoicesFor(vhost, kind, queue.name, queue.type).first;
  return NameOf(first) != applied && (first == &policy || applied == policy.name) ? first : nullptr;
}

std::string DescribeSkip(const Policy& policy, QueueType type,
                         const std::vector<std::string_view>& queues) {
  const PolicyReach reach = ReachOf(type, policy);
  return absl::StrCat(
      "Policy '", policy.name, "' does not apply to ", std::string(QueueTypeName(type)), " queue '",
      std::string(queues.front()), "'",
      queues.size() == 1 ? "" : absl::StrCat(" and ", queues.size() - 1, " more"),
      ", although its pattern matches: queues of this type skip a whole policy that has '",
      std::string(reach.key), "'",
      reach.versions.any() ? " if they keep more messages that way" : "",
      ". Give them a policy without this key.");
}

std::vector<std::string> DescribeSkips(const VhostContent& vhost, PolicyKind kind,
                                       const CompiledPolicy& stored) {
  std::map<std::pair<QueueType, std::string>, std::vector<std::string_view>> skipping;
  for (const auto& [name, queue] : vhost.queues) {
    if (!vhost.matches.Of(name).Matches(stored)) continue;
    if (const Policy* const skipped = FindSkipped(vhost, kind, stored, *queue))
      skipping[{queue->type, skipped->name}].emplace_back(name);
  }
  std::vector<std::string> notes;
  notes.reserve(skipping.size());
  for (const auto& [key, queues] : skipping) {
    notes.push_back(
        DescribeSkip(*vhost.Policies(kind).find(key.second)->second.policy, key.first, queues));
  }
  return notes;
}

}  // namespace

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

const Policy* MatchQueue(const VhostContent& vhost, PolicyKind kind, std::string_view name,
                         QueueType type, const amqp::Table& arguments) {
  const Choices choices = ChoicesFor(vhost, kind, name, type);
  // A client must not escape an operator's limit by its choice of arguments.
  const amqp::Table none;
  const amqp::Table& counted = kind == PolicyKind::kUser ? arguments : none;
  const Policy* best = choices.first;
  for (const Policy* const other : choices.by_version) {
    if (other != best && SafetyOf(other, counted) > SafetyOf(best, counted)) best = other;
  }
  return best;
}

const Policy* MatchExchange(const VhostContent& vhost, std::string_view name) {
  const Policy* best = nullptr;
  const PolicyMatches::Row row = vhost.matches.Of(name);
  for (const auto& [policy_name, compiled] : vhost.Policies(PolicyKind::kUser)) {
    const Policy& policy = *compiled.policy;
    if (policy.apply_to != ApplyTo::kAll && policy.apply_to != ApplyTo::kExchanges) continue;
    if (Precedes(policy, best) && row.Matches(compiled)) best = &policy;
  }
  return best;
}

std::vector<std::string> DescribeReach(const VhostContent& vhost, const Policy& wanted) {
  for (const PolicyKind kind : {PolicyKind::kUser, PolicyKind::kOperator}) {
    const auto found = vhost.Policies(kind).find(wanted.name);
    if (found == vhost.Policies(kind).end() || found->second.pattern == nullptr) continue;
    Policy stored = *found->second.policy;
    stored.has_old_reach = wanted.has_old_reach;
    if (stored == wanted) return DescribeSkips(vhost, kind, found->second);
  }
  return {};
}

const Policy* FindSlowPolicy(const VhostContent& vhost, PolicyKind kind, std::string_view name,
                             PatternBudget* budget) {
  const uint64_t allowed = std::min<uint64_t>(budget->left(), 12'000 + 32 * name.size());
  PatternBudget of_name(allowed);
  const PolicyMatches::Row row = vhost.matches.Of(name);
  for (const auto& [policy_name, compiled] : vhost.Policies(kind)) {
    if (row.Compare(compiled, &of_name) == Pattern::Result::kAborted) return compiled.policy.get();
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
  const amqp::Table arguments = queue->arguments.Unpack();
  // Dead letters that wait for a quota keep the guarantees of their source, which are in the
  // arguments. A policy for all other queues must not weaken them.
  const bool is_waiting = name.starts_with("amq.dead-letters-");
  const bool is_mqtt_state = queue->name == kMqttStateStream;
  const bool is_exempt = is_waiting || is_mqtt_state || (queue->owner && IsMqttRelay(name));
  const auto match = [&](PolicyKind kind) {
    return is_exempt ? nullptr : MatchQueue(vhost, kind, name, queue->type, arguments);
  };
  const Policy* policy = match(PolicyKind::kUser);
  const Policy* operator_policy = match(PolicyKind::kOperator);
  queue->policy = NameOf(policy);
  queue->operator_policy = NameOf(operator_policy);
  amqp::Table merged = EffectivePolicy(policy, operator_policy);
  if (held_for) {
    for (const char* const key : {"expires", "message-ttl", "max-length", "max-length-bytes"})
      merged.Erase(key);
  }
  if (is_waiting && arguments.Find("x-dead-letters-local") != nullptr) merged.Set("standby", false);
  const EffectiveConfig effective = MakeConfig(queue->type, arguments, merged, settings);
  queue->config = effective.config;
  if (is_mqtt_state && queue->config.stream) queue->config.stream->has_floor = true;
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
