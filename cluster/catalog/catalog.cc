#include "cluster/catalog/catalog.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/applying.h"
#include "cluster/catalog/pattern.h"
#include "cluster/catalog/removing.h"

namespace warren::cluster {
namespace {

void DescribeVhost(const VhostContent& content, Work& work) {
  std::vector<Change>& changes = work.changes;
  changes.emplace_back(VhostPut{content.vhost});
  for (const auto& [key, parameter] : content.parameters) {
    changes.emplace_back(ParameterPut{parameter});
  }
  for (const PolicyKind kind : {PolicyKind::kUser, PolicyKind::kOperator}) {
    for (const auto& [name, compiled] : content.Policies(kind)) {
      changes.emplace_back(PolicyPut{kind, compiled.policy});
    }
  }
  for (const auto& [name, exchange] : content.exchanges) {
    changes.emplace_back(ExchangePut{exchange});
  }
  for (const auto& [name, queue] : content.queues) {
    changes.emplace_back(QueuePut{.queue = queue, .config_changed = false});
  }
  content.bindings.ForEach(
      [&changes](const Shared<Binding>& binding) { changes.emplace_back(BindingAdded{binding}); });
  std::set<std::string> users;
  for (const auto& [user, permission] : content.permissions) users.insert(user);
  for (const auto& [key, topic] : content.topics) users.insert(key.first);
  for (const std::string& user : users) ReportPermissions(user, content.vhost->name, work);
}

void DescribeCluster(const State& state, std::vector<Change>* changes) {
  changes->emplace_back(SettingsPut{state.settings()});
  if (state.site()->version > 0) changes->emplace_back(SitePut{state.site()});
  for (const auto& [node, member] : state.members()) changes->emplace_back(MemberPut{member});
}

// The only batch of a client creates a super stream, and begins with its exchange.
const DeclareExchange* DeclaredExchange(const Command& command) {
  const auto* const batch = std::get_if<Batch>(&command);
  return batch != nullptr && !batch->steps.empty()
             ? std::get_if<DeclareExchange>(&batch->steps.front())
             : std::get_if<DeclareExchange>(&command);
}

void LearnNewNames(std::span<const Change> changes, State* state) {
  for (const Change& change : changes) {
    if (const auto* const queue = std::get_if<QueuePut>(&change)) {
      state->LearnName(queue->queue->vhost, queue->queue->name);
    } else if (const auto* const exchange = std::get_if<ExchangePut>(&change)) {
      state->LearnName(exchange->exchange->vhost, exchange->exchange->name);
    }
  }
}

constexpr uint64_t kStepsOfCall = 2;  // PCRE2 often answers without a step.

// Returns whether the budget suffices for a comparison with each pattern.
bool CanCompare(const std::vector<const CompiledPolicy*>& policies, const PolicyMatches::Row& row,
                PatternBudget* budget) {
  return std::ranges::all_of(policies, [&](const CompiledPolicy* compiled) {
    return budget->Spend(kStepsOfCall) &&
           row.Compare(*compiled, budget) != Pattern::Result::kAborted;
  });
}

constexpr uint64_t kDefaultSteps = 50'000'000;  // For 50,000 names and ten ordinary patterns.
constexpr size_t kNamesAhead = 1000;  // Otherwise the first names alone take several budgets.

// Returns the steps for a new name in a vhost without a quota. `names` includes that name.
uint64_t DefaultStepsOfName(std::string_view name, size_t names, size_t patterns) {
  constexpr size_t kUsualSteps = 64;  // Some vhosts have a policy for each queue.
  constexpr size_t kStepsOfByte = 16;
  constexpr uint64_t kSharesOfLongName = 4;
  const uint64_t share = kDefaultSteps / (names + kNamesAhead);
  const uint64_t usual = PatternBudget::ForNames(names).left() / names + kUsualSteps * patterns;
  return std::max(std::min(share, usual),
                  std::min<uint64_t>(kSharesOfLongName * share, kStepsOfByte * name.size()));
}

// Returns the user policies with valid patterns, except for the one named `replaced`.
std::vector<const CompiledPolicy*> ComparedPolicies(const VhostContent& vhost,
                                                    std::string_view replaced = {}) {
  std::vector<const CompiledPolicy*> policies;
  for (const auto& [name, each] : vhost.Policies(PolicyKind::kUser)) {
    if (name != replaced && each.pattern != nullptr) policies.push_back(&each);
  }
  return policies;
}

// The n-th name gets about 1/n of the steps, which needs no state, and bounds the sum by a small
// multiple. `quota_steps` is nullopt for the default.
bool NameFitsSteps(const VhostContent& vhost, const Command& command,
                   std::optional<uint64_t> quota_steps) {
  const auto* const queue = std::get_if<DeclareQueue>(&command);
  const auto* const exchange = DeclaredExchange(command);
  const std::string* added = nullptr;
  if (queue != nullptr && !vhost.queues.contains(queue->name)) added = &queue->name;
  if (exchange != nullptr && !vhost.exchanges.contains(exchange->name)) added = &exchange->name;
  if (added == nullptr) return true;
  const std::vector<const CompiledPolicy*> policies = ComparedPolicies(vhost);
  const size_t names = vhost.queues.size() + vhost.exchanges.size() + 1;
  PatternBudget budget(quota_steps ? *quota_steps / (names + kNamesAhead)
                                   : DefaultStepsOfName(*added, names, policies.size()));
  return CanCompare(policies, vhost.matches.Of(*added), &budget);
}

// Keep `learned` until the policy is stored.
bool PolicyFitsSteps(State& state, const Policy& policy, std::optional<uint64_t> quota_steps,
                     CompiledPolicy* learned) {
  const VhostContent& vhost = *state.FindVhost(policy.vhost);
  const PolicyMap& stored = vhost.Policies(PolicyKind::kUser);
  const auto replaced = stored.find(policy.name);
  if (replaced != stored.end() && replaced->second.policy->pattern == policy.pattern) return true;
  std::vector<const CompiledPolicy*> policies = ComparedPolicies(vhost, policy.name);
  policies.push_back(learned);
  // Applying the command checks this bound anyway.
  const size_t names = vhost.queues.size() + vhost.exchanges.size() + 1;
  const uint64_t most =
      PatternBudget::ForNames(names).left() + kStepsOfCall * policies.size() * names;
  if (!quota_steps && most <= kDefaultSteps) return true;
  PatternBudget budget(quota_steps.value_or(kDefaultSteps));
  *learned = state.LearnPolicy(std::make_shared<const Policy>(policy), budget);
  if (learned->pattern == nullptr) return true;  // The command is refused for that.
  const auto fits = [&](const auto& each) {
    return CanCompare(policies, vhost.matches.Of(each.first), &budget);
  };
  return std::all_of(vhost.queues.begin(), vhost.queues.end(), fits) &&
         std::all_of(vhost.exchanges.begin(), vhost.exchanges.end(), fits);
}

// Comparisons stop the catalog's shard on each node: a new pattern meets all names, and all
// patterns do so after a start. So both new patterns and new names are limited.
// The default is more generous, because ordinary vhosts can be large. It only protects other
// vhosts.
Refusal CheckPatternSteps(State& state, const VhostContent& vhost, const Command& command,
                          CompiledPolicy* learned) {
  constexpr uint64_t kQuotaPerStep = 32;
  constexpr uint64_t kStepsMin = 2'000'000;
  std::optional<uint64_t> steps = Enforced(vhost.vhost->limits.max_definition_bytes);
  if (!steps && state.vhosts().size() == 1) return std::nullopt;
  if (steps) steps = std::max(*steps / kQuotaPerStep, kStepsMin);
  const auto* const put = std::get_if<PutPolicy>(&command);
  if (put != nullptr ? PolicyFitsSteps(state, put->policy, steps, learned)
                     : NameFitsSteps(vhost, command, steps))
    return std::nullopt;
  return PreconditionFailed(absl::StrCat(
      "comparing the policies with the names takes too long for max-definition-bytes. Use fewer "
      "policies, or patterns that begin with ^ and a fixed text, in vhost '",
      vhost.vhost->name, "'"));
}

// Queues copy parts of their policy before the quota is checked, and lists repeat it for each.
Refusal CheckSizeOfPolicy(const Command& command) {
  constexpr size_t kDefinitionBytesMax = 8 << 10;
  const auto* const put = std::get_if<PutPolicy>(&command);
  if (put == nullptr || amqp::EncodeTable(put->policy.definition).size() <= kDefinitionBytesMax)
    return std::nullopt;
  return PreconditionFailed(absl::StrCat("the definition of policy '", put->policy.name,
                                         "' has more than ", kDefinitionBytesMax, " bytes"));
}

}  // namespace

const std::string* ChargedVhost(const Command& command) {
  if (const auto* const queue = std::get_if<DeclareQueue>(&command))
    return queue->if_exists == IfExists::kCompare ? &queue->vhost : nullptr;
  if (const auto* const exchange = DeclaredExchange(command))
    return exchange->if_exists == IfExists::kCompare ? &exchange->vhost : nullptr;
  if (const auto* const add = std::get_if<AddBinding>(&command)) return &add->binding.vhost;
  if (const auto* const put = std::get_if<PutPolicy>(&command))
    return put->kind == PolicyKind::kUser ? &put->policy.vhost : nullptr;
  // A command with `expected_json` pauses a link, or limits its rate.
  const auto* const put = std::get_if<PutParameter>(&command);
  return put != nullptr && !put->expected_json ? &put->parameter.vhost : nullptr;
}

// Undoes all steps, and removes their changes from the result, if one is refused.
Refusal Apply(const Batch& batch, Work& work) {
  const size_t told = work.changes.size();
  work.state.Begin();
  for (size_t step = 0; step < batch.steps.size(); ++step) {
    Outcome ignored;
    Work part{.state = work.state, .changes = work.changes, .outcome = ignored};
    Refusal refusal =
        std::visit([&part](const auto& each) { return Apply(each, part); }, batch.steps[step]);
    if (!refusal) continue;
    work.state.Rollback();
    work.changes.erase(work.changes.begin() + static_cast<ptrdiff_t>(told), work.changes.end());
    work.outcome.step = step;
    return refusal;
  }
  work.state.Commit();
  return std::nullopt;
}

Catalog::Catalog() : state_(std::make_unique<State>()) {
  PutVhost vhost;
  vhost.name = "/";
  vhost.description = "Default virtual host";
  std::vector<Change> nobody_asks;
  Apply(vhost, &nobody_asks);
}

Catalog::Catalog(std::unique_ptr<State> state) : state_(std::move(state)) {}

Catalog::Catalog(Catalog&&) noexcept = default;
Catalog& Catalog::operator=(Catalog&&) noexcept = default;
Catalog::~Catalog() = default;

Outcome Catalog::Apply(const Command& command, std::vector<Change>* changes) {
  Outcome outcome;
  Work work{.state = *state_, .changes = *changes, .outcome = outcome};
  outcome.error = CheckRole(command, *state_);
  if (outcome.error) return outcome;
  const size_t told = changes->size();
  outcome.error =
      std::visit([&work](const auto& each) { return cluster::Apply(each, work); }, command);
  LearnNewNames(std::span(*changes).subspan(told), state_.get());
  return outcome;
}

Outcome Catalog::ApplyWithinQuota(const Command& command, uint64_t default_bytes,
                                  std::vector<Change>* changes) {
  const std::string* const name = ChargedVhost(command);
  const VhostContent* const vhost = name == nullptr ? nullptr : state_->FindVhost(*name);
  const std::optional<uint64_t> quota =
      vhost == nullptr ? std::nullopt : DefinitionQuota(*vhost->vhost, default_bytes);
  if (!quota) return Apply(command, changes);
  Outcome refused;
  refused.error = CheckSizeOfPolicy(command);
  CompiledPolicy learned;
  if (!refused.error) refused.error = CheckPatternSteps(*state_, *vhost, command, &learned);
  if (refused.error) return refused;
  const uint64_t before = vhost->DefinitionBytes();
  const size_t told = changes->size();
  state_->Begin();
  Outcome outcome = Apply(command, changes);
  const VhostContent* const changed = state_->FindVhost(*name);
  const uint64_t after = changed == nullptr ? 0 : changed->DefinitionBytes();
  if (after <= std::max(before, *quota)) {
    state_->Commit();
    return outcome;
  }
  state_->Rollback();
  changes->erase(changes->begin() + static_cast<ptrdiff_t>(told), changes->end());
  refused.error = PreconditionFailed(
      absl::StrCat("max-definition-bytes (", *quota,
                   ") is reached: delete definitions or raise the limit. Vhost '", *name, "' uses ",
                   before, " bytes, and this change needs ", after - before, " more"));
  return refused;
}

std::optional<Outcome> Catalog::Confirm(const Command& command) {
  if (std::holds_alternative<Batch>(command)) return std::nullopt;
  std::vector<Change> changes;
  state_->Begin();
  Outcome outcome = Apply(command, &changes);
  state_->Rollback();
  if (outcome.error || !changes.empty()) return std::nullopt;
  return outcome;
}

void Catalog::Describe(std::vector<Change>* changes) const {
  Outcome none;
  Work work{.state = *state_, .changes = *changes, .outcome = none};
  DescribeCluster(*state_, changes);
  for (const auto& [name, parameter] : state_->global_parameters()) {
    changes->emplace_back(GlobalParameterPut{parameter});
  }
  for (const auto& [name, user] : state_->users()) changes->emplace_back(UserPut{user});
  for (const auto& [name, content] : state_->vhosts()) DescribeVhost(content, work);
  for (const auto& [group, tombstone] : state_->groups_to_delete()) {
    changes->emplace_back(GroupToDelete{tombstone});
  }
}

void Catalog::DescribeOnly(const std::string& vhost, std::vector<Change>* changes) const {
  Outcome none;
  Work work{.state = *state_, .changes = *changes, .outcome = none};
  DescribeCluster(*state_, changes);
  if (const VhostContent* const content = state_->FindVhost(vhost)) DescribeVhost(*content, work);
}

}  // namespace warren::cluster
