#include "cli/migration/kept_settings.h"

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/migration/json_fields.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;

absl::Status KeepQueueTypes(const OldCluster& old, json::value* definitions) {
  WARREN_ASSIGN_OR_RETURN(const json::array listed, old.List("/api/queues?disable_stats=true"));
  std::map<std::pair<std::string, std::string>, std::string> types;
  for (const json::value& each : listed) {
    types[{TextOf(each, "vhost"), TextOf(each, "name")}] = TextOf(each, "type");
  }
  for (json::value& queue : EditList(*definitions, "queues")) {
    json::value& arguments = EditField(queue, "arguments");
    std::string type = types[{TextOf(queue, "vhost"), TextOf(queue, "name")}];
    if (type.empty()) type = TextOf(arguments, "x-queue-type");  // The queue was just deleted.
    if (type.empty()) type = "classic";
    EditField(arguments, "x-queue-type") = ToJsonString(type);
    if (type == "quorum" && old.IsOlderThan(4, 0))
      EditField(arguments, "x-default-delivery-limit") = -1;
  }
  return absl::OkStatus();
}

absl::Status KeepDefaultTypes(const OldCluster& old, json::value* definitions) {
  WARREN_ASSIGN_OR_RETURN(const json::value overview, old.Get("/api/overview"));
  WARREN_ASSIGN_OR_RETURN(const json::array listed, old.List("/api/vhosts"));
  std::map<std::string, std::string> types;
  for (const json::value& each : listed)
    types[TextOf(each, "name")] = TextOf(each, "default_queue_type");
  for (json::value& vhost : EditList(*definitions, "vhosts")) {
    std::string type = "classic";
    for (const std::string& each :
         {TextOf(overview, "default_queue_type"), types[TextOf(vhost, "name")]}) {
      if (!each.empty() && each != "undefined") type = each;
    }
    EditField(EditField(vhost, "metadata"), "default_queue_type") = ToJsonString(type);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status KeepSettings(const OldCluster& old, json::value* definitions) {
  WARREN_RETURN_IF_ERROR(KeepQueueTypes(old, definitions));
  return KeepDefaultTypes(old, definitions);
}

absl::StatusOr<std::set<std::string>> ReadDefaultPolicies(Node& node) {
  constexpr std::string_view kPrefix = "default_policies.operator.";
  std::set<std::string> names;
  const auto add = [&](const api::Setting& setting) {
    if (!setting.key().starts_with(kPrefix)) return;
    const std::string rest = setting.key().substr(kPrefix.size());
    names.insert(rest.substr(0, rest.find('.')));
  };
  WARREN_RETURN_IF_ERROR(
      node.Read(&api::NodeAdmin::Stub::ListSettings, api::ListSettingsRequest(), add));
  return names;
}

absl::Status ClearDefaultPolicies(Call& call, const json::value& definitions) {
  using Stub = api::PolicyAdmin::Stub;
  WARREN_ASSIGN_OR_RETURN(const std::set<std::string> defaults, ReadDefaultPolicies(call.node()));
  if (defaults.empty()) return absl::OkStatus();
  std::set<std::pair<std::string, std::string>> imported;
  for (const json::value& each : ListOf(definitions, "parameters")) {
    if (TextOf(each, "component") == "operator_policy")
      imported.emplace(TextOf(each, "vhost"), TextOf(each, "name"));
  }
  std::vector<api::Policy> added;
  const auto look = [&](const api::Policy& row) {
    if (defaults.contains(row.name()) && !imported.contains({row.vhost(), row.name()}))
      added.push_back(row);
  };
  for (const json::value& vhost : ListOf(definitions, "vhosts")) {
    api::ListPoliciesRequest request;
    request.set_vhost(TextOf(vhost, "name"));
    request.set_kind(api::POLICY_KIND_OPERATOR);
    WARREN_RETURN_IF_ERROR(call.node().Read(&Stub::ListPolicies, request, look));
  }
  for (const api::Policy& policy : added) {
    api::ClearPolicyRequest request;
    request.set_kind(api::POLICY_KIND_OPERATOR);
    request.set_vhost(policy.vhost());
    request.set_name(policy.name());
    api::Done done;
    WARREN_RETURN_IF_ERROR(call.node().Ask(&Stub::ClearPolicy, request, &done));
    call.output().Remark(
        absl::StrCat(Describe("default operator policy", policy.vhost(), policy.name()),
                     " was cleared, because the old cluster does not have it"));
  }
  return absl::OkStatus();
}

}  // namespace warren::cli
