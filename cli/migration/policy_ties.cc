#include "cli/migration/policy_ties.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "cli/migration/back_policies.h"
#include "cli/migration/json_fields.h"

namespace warren::cli {
namespace {

namespace json = boost::json;

int64_t PriorityOfPolicy(const json::value& policy) {
  const int64_t* const priority = FieldOf(policy, "priority").if_int64();
  return priority == nullptr ? 0 : *priority;
}

bool AppliesToType(const json::value& policy, const std::string& type) {
  const std::string target = TextOf(policy, "apply-to");
  return target == "all" || target == "queues" || target.starts_with(type);
}

bool HaveEqualLimits(const json::value& one, const json::value& other) {
  const auto is_equal = [&](const char* key) {
    return FieldOf(FieldOf(one, "definition"), key) == FieldOf(FieldOf(other, "definition"), key);
  };
  return is_equal("overflow") && std::ranges::all_of(kDroppingKeys, is_equal);
}

}  // namespace

PolicyTies::PolicyTies(const json::value& definitions) {
  const auto add = [this](const json::value& row, const json::value& fields) {
    auto pattern = cluster::Pattern::Compile(TextOf(fields, "pattern"));
    if (!pattern.ok()) return;
    std::vector<Policy>& all = policies_[TextOf(row, "vhost")][TextOf(row, "component")];
    const auto place =
        std::ranges::upper_bound(all, PriorityOfPolicy(fields), std::greater(),
                                 [](const Policy& each) { return PriorityOfPolicy(*each.fields); });
    all.insert(place,
               {.name = TextOf(row, "name"), .fields = &fields, .pattern = *std::move(pattern)});
  };
  for (const json::value& row : ListOf(definitions, "policies")) add(row, row);
  for (const json::value& row : ListOf(definitions, "parameters")) {
    if (TextOf(row, "component") == "operator_policy") add(row, FieldOf(row, "value"));
  }
}

std::string PolicyTies::Find(const std::string& vhost, const std::string& queue,
                             const std::string& type) const {
  if (!policies_.contains(vhost)) return "";
  for (const auto& [kind, all] : policies_.at(vhost)) {
    const Policy* first = nullptr;
    for (const Policy& each : all) {
      if (!AppliesToType(*each.fields, type) || !each.pattern->Matches(queue)) continue;
      if (first == nullptr) first = &each;
      if (PriorityOfPolicy(*each.fields) < PriorityOfPolicy(*first->fields)) break;
      if (!HaveEqualLimits(*first->fields, *each.fields))
        return absl::StrCat("'", first->name, "' and '", each.name, "'");
    }
  }
  return "";
}

}  // namespace warren::cli
