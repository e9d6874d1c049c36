#include "cluster/catalog/catalog.h"

#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "cluster/catalog/applying.h"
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

}  // namespace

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
  outcome.error =
      std::visit([&work](const auto& each) { return cluster::Apply(each, work); }, command);
  return outcome;
}

std::optional<Outcome> Catalog::Confirm(const Command& command) {
  // A batch starts its own transaction.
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
  changes->emplace_back(SettingsPut{state_->settings()});
  if (state_->site()->version > 0) changes->emplace_back(SitePut{state_->site()});
  for (const auto& [node, member] : state_->members()) changes->emplace_back(MemberPut{member});
  for (const auto& [name, parameter] : state_->global_parameters()) {
    changes->emplace_back(GlobalParameterPut{parameter});
  }
  for (const auto& [name, user] : state_->users()) changes->emplace_back(UserPut{user});
  for (const auto& [name, content] : state_->vhosts()) DescribeVhost(content, work);
  for (const auto& [group, tombstone] : state_->groups_to_delete()) {
    changes->emplace_back(GroupToDelete{tombstone});
  }
}

}  // namespace warren::cluster
