#include "cli/building.h"
#include "cli/preview.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using Policies = admin::v1::PolicyAdmin::Stub;

// Sets the field that selects operator policies instead of policies.
template <typename Request>
void OfOperators(const Call&, Request* request) {
  request->set_kind(admin::v1::POLICY_KIND_OPERATOR);
}

const std::vector<Argument>& PolicyArguments() {
  static const auto* const arguments = new std::vector<Argument>{
      {"name", "the policy's name"},
      {"pattern", "regular expression: names of queues and exchanges that it applies to"},
      {"definition", R"(JSON object, such as {"max-length": 1000})"}};
  return *arguments;
}
const std::vector<Option>& PolicyOptions() {
  static const auto* const options = new std::vector<Option>{
      {"priority", "number", "if several policies match, the highest priority applies; default: 0"},
      {"apply-to", "what",
       "all, queues, classic_queues, quorum_queues, streams or exchanges; default: all"}};
  return *options;
}
const std::vector<std::string_view> kPolicyColumns = {"vhost",    "name",       "pattern",
                                                      "apply-to", "definition", "priority"};

}  // namespace

CommandGroup PolicyCommands() {
  return {"Policies",
          {
              Lists({.name = "list_policies",
                     .help = "List the policies of a virtual host.",
                     .columns = kPolicyColumns},
                    &Policies::ListPolicies),
              Changes({.name = "set_policy",
                       .help = "Create or update a policy. It applies immediately to all queues "
                               "and exchanges whose names match.",
                       .arguments = PolicyArguments(),
                       .options = PolicyOptions(),
                       .done = "policy '{name}' is set in virtual host '{vhost}'",
                       .preview = AsksForPreview(&Previews::PreviewSetPolicy)},
                      &Policies::SetPolicy),
              Changes({.name = "clear_policy",
                       .help = "Delete a policy.",
                       .arguments = {{"name", "the policy's name"}},
                       .done = "policy '{name}' was deleted",
                       .is_harmful = true,
                       .preview = AsksForPreview(&Previews::PreviewClearPolicy)},
                      &Policies::ClearPolicy),
              Lists({.name = "list_operator_policies",
                     .help = "List the operator policies of a virtual host.",
                     .columns = kPolicyColumns},
                    &Policies::ListPolicies, OfOperators<admin::v1::ListPoliciesRequest>),
              Changes({.name = "set_operator_policy",
                       .help = "Create or update an operator policy: limits that policies and "
                               "clients cannot exceed.",
                       .arguments = PolicyArguments(),
                       .options = PolicyOptions(),
                       .done = "operator policy '{name}' is set in virtual host '{vhost}'",
                       .preview = AsksForPreview(&Previews::PreviewSetPolicy,
                                                 OfOperators<admin::v1::SetPolicyRequest>)},
                      &Policies::SetPolicy, OfOperators<admin::v1::SetPolicyRequest>),
              Changes({.name = "clear_operator_policy",
                       .help = "Delete an operator policy.",
                       .arguments = {{"name", "the policy's name"}},
                       .done = "operator policy '{name}' was deleted",
                       .is_harmful = true,
                       .preview = AsksForPreview(&Previews::PreviewClearPolicy,
                                                 OfOperators<admin::v1::ClearPolicyRequest>)},
                      &Policies::ClearPolicy, OfOperators<admin::v1::ClearPolicyRequest>),
          }};
}

}  // namespace warren::cli
