#include <boost/json/serialize.hpp>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/records/site.h"
#include "cluster/catalog/without_effect.h"
#include "cluster/definitions/sections.h"
#include "cluster/parameters/component.h"

namespace warren::cluster {
namespace {

std::string ToJsonText(const boost::json::value* value) {
  return value == nullptr ? "null" : boost::json::serialize(*value);
}

// Reads the common fields of user and operator policies.
void ReadPolicyFields(ObjectReader& from, Policy* policy) {
  policy->pattern = from.Required("pattern");
  policy->definition = from.Table("definition");
  const std::string apply_to = from.Text("apply-to").value_or("all");
  if (const auto found = FindApplyTo(apply_to)) {
    policy->apply_to = *found;
  } else {
    from.Fault("apply-to", absl::StrCat("'", apply_to, "' is unknown"));
  }
  const int64_t priority = from.Integer("priority").value_or(0);
  if (priority < std::numeric_limits<int32_t>::min() ||
      priority > std::numeric_limits<int32_t>::max()) {
    from.Fault("priority", "is out of range");
    return;
  }
  policy->priority = static_cast<int32_t>(priority);
}

void ReadOperatorPolicy(ObjectReader& value, std::string vhost, std::string name, Import* import) {
  PutPolicy put;
  put.kind = PolicyKind::kOperator;
  put.policy.vhost = std::move(vhost);
  put.policy.name = std::move(name);
  ReadPolicyFields(value, &put.policy);
  AddStep(value, std::move(put), import);
}

// A parameter of a component that interprets its values itself.
void ReadComponentParameter(ObjectReader& from, Parameter parameter, Import* import) {
  const boost::json::value* value = from.Find("value");
  if (value == nullptr) return from.Fault("value", "is missing");
  const ParameterCheck check =
      CheckParameter(parameter.vhost, parameter.component, parameter.name, *value);
  for (const std::string& error : check.errors) from.Fault("value", error);
  parameter.value_json = ToJsonText(value);
  parameter.user = from.Text("user").value_or("");
  if (check.ok()) AddStep(from, PutParameter{std::move(parameter)}, import);
}

}  // namespace

void ReadPolicy(ObjectReader& from, const ImportOptions& options, Import* import) {
  PutPolicy put;
  put.policy.vhost = VhostOf(from, options);
  put.policy.name = from.Required("name");
  ReadPolicyFields(from, &put.policy);
  AddStep(from, std::move(put), import);
}

void ReadParameter(ObjectReader& from, const ImportOptions& options, Import* import) {
  Parameter parameter;
  parameter.vhost = VhostOf(from, options);
  parameter.component = from.Required("component");
  parameter.name = from.Required("name");
  const boost::json::value* value = from.Find("value");
  if (IsComponent(parameter.component)) {
    return ReadComponentParameter(from, std::move(parameter), import);
  }
  if (parameter.component != "operator_policy" && parameter.component != "vhost-limits") {
    import->left_out.push_back(
        {from.path(), absl::StrCat("'", parameter.name, "' in vhost '", parameter.vhost,
                                   "': ", WhyNoParameter(parameter.component))});
    return;
  }
  if (from.Object("value") == nullptr) {
    if (value == nullptr) from.Fault("value", "is missing");
    return;
  }
  ObjectReader fields(*value, from.path() + ".value", &import->faults);
  if (parameter.component == "vhost-limits") {
    ReadVhostLimits(fields, std::move(parameter.vhost), import);
  } else {
    ReadOperatorPolicy(fields, std::move(parameter.vhost), std::move(parameter.name), import);
  }
}

void ReadGlobalParameter(ObjectReader& from, const ImportOptions& /*options*/, Import* import) {
  GlobalParameter parameter;
  parameter.name = from.Required("name");
  parameter.value_json = ToJsonText(from.Find("value"));
  // Earlier versions exported it. With an old value, links would drop new messages as duplicates.
  if (parameter.name == kHistoryParameter) return;
  AddStep(from, PutGlobalParameter{std::move(parameter)}, import);
}

}  // namespace warren::cluster
