#include "operations/diagnosis/settings.h"

#include <map>
#include <utility>

#include "cluster/catalog/policies.h"
#include "cluster/catalog/records/mqtt_names.h"
#include "cluster/parameters/json_text.h"

namespace warren::operations {
namespace {

void NoteMatch(const cluster::PolicyMap& policies, const std::string& object,
               const std::string& followed, HiddenPolicy* use) {
  ++use->matches;
  if (followed == use->policy->name) {
    ++use->applies;
    return;
  }
  if (!use->lost_keys.empty()) return;
  const auto winner = policies.find(followed);
  use->object = object;
  use->winner = winner == policies.end() ? nullptr : winner->second.policy;
  for (const auto& [key, value] : use->policy->definition) {
    if (use->winner == nullptr || use->winner->definition.Find(key) == nullptr)
      use->lost_keys.push_back(key);
  }
}

}  // namespace

std::vector<HiddenPolicy> FindHiddenPolicies(const cluster::VhostContent& vhost) {
  constexpr size_t kComparisonsMax = 500'000;
  const cluster::PolicyMap& policies = vhost.Policies(cluster::PolicyKind::kUser);
  if (policies.empty() ||
      policies.size() * (vhost.queues.size() + vhost.exchanges.size()) > kComparisonsMax)
    return {};
  std::vector<HiddenPolicy> uses;
  for (const auto& [name, each] : policies) uses.push_back({.policy = each.policy});
  const auto visit = [&](const auto& object, auto applies_to) {
    const cluster::PolicyMatches::Row row = vhost.matches.Of(object.name);
    auto use = uses.begin();
    for (const auto& [name, each] : policies) {
      if (applies_to(each.policy->apply_to) && row.Matches(each))
        NoteMatch(policies, object.name, object.policy, &*use);
      ++use;
    }
  };
  for (const auto& each : vhost.queues) {
    const cluster::Queue& queue = *each.second;
    if (queue.name.starts_with("amq.dead-letters-") || queue.name == cluster::kMqttStateStream)
      continue;  // These follow no policy.
    visit(queue, [&queue](cluster::ApplyTo to) { return cluster::AppliesTo(to, queue.type); });
  }
  // A policy for all objects is usually meant for queues.
  for (const auto& each : vhost.exchanges) {
    const cluster::Exchange& exchange = *each.second;
    if (exchange.name.empty()) continue;
    visit(exchange, [&](cluster::ApplyTo to) { return to == cluster::ApplyTo::kExchanges; });
    if (exchange.policy.empty()) continue;
    for (HiddenPolicy& use : uses) {
      const cluster::Policy& policy = *use.policy;
      if (policy.name == exchange.policy && policy.apply_to == cluster::ApplyTo::kAll &&
          (policy.definition.Find("alternate-exchange") != nullptr ||
           policy.definition.Find("federation-upstream") != nullptr ||
           policy.definition.Find("federation-upstream-set") != nullptr))
        NoteMatch(policies, exchange.name, exchange.policy, &use);
    }
  }
  std::erase_if(uses,
                [](const auto& use) { return use.matches > 0 && use.applies == use.matches; });
  return uses;
}

std::vector<cluster::IntendedFinding> ListIntendedFindings(const cluster::VhostContent& vhost) {
  std::vector<cluster::IntendedFinding> marks;
  const std::pair<std::string, std::string> first(cluster::kIntendedFindingComponent, "");
  for (auto each = vhost.parameters.lower_bound(first);
       each != vhost.parameters.end() && each->first.first == first.first; ++each) {
    const boost::json::value value = cluster::ParseStoredJson(each->second->value_json);
    cluster::ParameterReader reader(each->second->name, value, cluster::UnknownKeys::kIgnored);
    cluster::IntendedFinding mark = cluster::ReadIntendedFinding(&reader);
    mark.vhost = vhost.vhost->name;
    if (reader.Errors().empty()) marks.push_back(std::move(mark));
  }
  return marks;
}

}  // namespace warren::operations
