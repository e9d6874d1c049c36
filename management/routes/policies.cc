// Routes for policies and operator policies.
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "broker/ports/reply_status.h"
#include "cluster/catalog/mirroring.h"
#include "cluster/catalog/pattern.h"
#include "cluster/catalog/records/limits.h"
#include "cluster/definitions/table_json.h"
#include "management/http/body.h"
#include "management/json/preview_json.h"
#include "management/json/queue_rows.h"
#include "management/list.h"
#include "management/policy_turns.h"
#include "management/route.h"
#include "operations/definitions/accounts.h"
#include "operations/definitions/policy_notes.h"
#include "operations/definitions/preview.h"

namespace warren::management {
namespace {

using cluster::PolicyKind;
using net::HttpResponse;
using PolicyPointer = std::shared_ptr<const cluster::Policy>;

json::object MakePolicy(const cluster::Policy& policy) {
  return {{"vhost", Text(policy.vhost)},
          {"name", Text(policy.name)},
          {"pattern", Text(policy.pattern)},
          {"apply-to", Text(cluster::ApplyToName(policy.apply_to))},
          {"definition", cluster::TableToJson(policy.definition)},
          {"priority", policy.priority}};
}

// Returns the policies sorted by vhost and name.
std::vector<PolicyPointer> PoliciesIn(const Context& context, PolicyKind kind,
                                      const std::vector<std::string>& vhosts) {
  std::vector<PolicyPointer> policies;
  for (const std::string& vhost : vhosts) {
    const auto found = operations::ListPolicies(context, vhost, kind);
    if (found.ok()) policies.insert(policies.end(), found->begin(), found->end());
  }
  return policies;
}

HttpResponse AnswerPolicies(const Context& context, const Request& request, PolicyKind kind,
                            const std::vector<std::string>& vhosts) {
  const std::vector<PolicyPointer> found = PoliciesIn(context, kind, vhosts);
  return AnswerList(request, {.size = found.size(), .make = [&found](size_t row, const Columns&) {
                                return MakePolicy(*found[row]);
                              }});
}

template <PolicyKind kind>
HttpResponse ListPolicies(const Context& context, const Request& request) {
  std::vector<std::string> vhosts;
  const VisibleVhosts visible(context, request);
  for (const auto* const vhost : visible.vhosts()) {
    vhosts.push_back(vhost->record().name);
  }
  return AnswerPolicies(context, request, kind, vhosts);
}

template <PolicyKind kind>
HttpResponse ListVhostPolicies(const Context& context, const Request& request) {
  return AnswerPolicies(context, request, kind, {request.Argument("vhost")});
}

PolicyPointer FindPolicy(const Context& context, const Request& request, PolicyKind kind) {
  for (PolicyPointer& policy : PoliciesIn(context, kind, {request.Argument("vhost")})) {
    if (policy->name == request.Argument("name")) return std::move(policy);
  }
  return nullptr;
}

template <PolicyKind kind>
HttpResponse GetPolicy(const Context& context, const Request& request) {
  const PolicyPointer policy = FindPolicy(context, request, kind);
  return policy == nullptr ? NotFound() : AnswerObject(request, MakePolicy(*policy));
}

cluster::Policy ReadPolicy(const Request& request, Body* body) {
  cluster::Policy policy;
  policy.vhost = request.Argument("vhost");
  policy.name = request.Argument("name");
  policy.pattern = body->RequireText("pattern");
  if (body->Require("definition") != nullptr) policy.definition = body->Table("definition");
  if (const json::value* const priority = body->Find("priority")) {
    boost::system::error_code error;
    policy.priority = priority->is_int64() ? priority->to_number<int32_t>(error) : 0;
    if (!priority->is_int64() || error) {
      body->Fail(
          Text(absl::StrCat("Validation failed\n\npriority should be a number, actually was ",
                            json::serialize(*priority), "\n")));
    }
  }
  if (body->Find("dry_run") != nullptr)
    body->Fail("dry_run belongs into the query, as ?dry_run=true; nothing was changed");
  const std::string apply_to = body->TextOr("apply-to", "all");
  const auto found = cluster::FindApplyTo(apply_to);
  if (found) {
    policy.apply_to = *found;
  } else {
    body->Fail(Text(absl::StrCat("Validation failed\n\napply-to '", apply_to,
                                 "' unrecognised; should be 'queues', 'classic_queues', "
                                 "'quorum_queues', 'streams', 'exchanges' or 'all'\n")));
  }
  return policy;
}

bool HasDefinitionQuota(const Context& context, const std::string& name) {
  const auto topology = context.broker.topology();
  const broker::VhostView* const vhost = topology->FindVhost(name);
  return vhost != nullptr && cluster::Enforced(vhost->record().limits.max_definition_bytes);
}

// The catalog's shard of each node compares a new pattern with all names, while other vhosts wait.
// A quota bounds that. Without one, this thread tries the pattern first.
absl::Status TryNewPattern(const Context& context, const cluster::Command& command) {
  constexpr uint64_t kStepsMax = 10'000'000;  // For 100,000 names and a pattern with look-ahead.
  const auto* const put = std::get_if<cluster::PutPolicy>(&command);
  const auto topology = context.broker.topology();
  const broker::VhostView* const vhost =
      put == nullptr ? nullptr : topology->FindVhost(put->policy.vhost);
  if (vhost == nullptr) return absl::OkStatus();
  bool is_new = true;
  vhost->ForEachPolicy(put->kind, [&](const cluster::Policy& stored) {
    is_new = is_new && stored.pattern != put->policy.pattern;
  });
  const auto pattern = cluster::Pattern::Compile(put->policy.pattern);
  if (!is_new || !pattern.ok()) return absl::OkStatus();  // The catalog refuses an invalid one.
  cluster::PatternBudget budget(kStepsMax);
  const auto compare = [&](const std::string& name) {
    if (budget.left() > 0) (*pattern)->Compare(name, &budget);
  };
  vhost->ForEachQueue([&](const broker::QueuePointer& queue) { compare(queue->name); });
  vhost->ForEachExchange([&](const broker::ExchangeView& each) { compare(each.record().name); });
  if (budget.left() > 0) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("comparing the pattern of policy '", put->policy.name,
                   "' with the names of vhost '", put->policy.vhost,
                   "' takes too long. Use a pattern that begins with ^ and a fixed text, or let an "
                   "administrator set the policy"));
}

// `success`: the status of the response after a real change.
HttpResponse ChangePolicies(const Context& context, const Request& request,
                            const cluster::Command& command, int success) {
  HttpResponse response = Empty(success);
  std::vector<std::string> notes;
  const std::string& vhost = request.Argument("vhost");
  const bool has_quota = HasDefinitionQuota(context, vhost);
  const bool is_free =
      request.IsAdministrator() || (!has_quota && context.broker.topology()->vhost_count() == 1);
  const auto change = [&] {
    const absl::Status tried =
        is_free || has_quota ? absl::OkStatus() : TryNewPattern(context, command);
    if (!tried.ok()) {
      response = Refused(tried);
    } else if (request.is_dry_run) {
      const absl::StatusOr<api::Preview> preview = operations::PreviewCommand(context, command);
      response = preview.ok() ? AnswerPreview(*preview) : Refused(preview.status());
    } else if (const absl::Status status = context.Submit(command); !status.ok()) {
      response = Refused(status);
    }
    const auto* const put = std::get_if<cluster::PutPolicy>(&command);
    if (put != nullptr && response.status < 300)
      notes = operations::NotesOnPolicy(context, put->policy);
  };
  const absl::Duration credit = has_quota ? absl::ZeroDuration() : PolicyTurns::kCreditWithoutQuota;
  if (is_free) {
    change();
  } else if (!context.policy_turns.Run(vhost, context.is_cancelled, change, credit)) {
    return Refused(absl::UnavailableError("the request was cancelled; nothing was changed"));
  }
  if (response.status >= 300) return response;
  if (!request.is_dry_run) response = context.AwaitPolicies(vhost, std::move(response));
  if (!notes.empty()) response.headers.Add("x-warren-warning", absl::StrJoin(notes, " "));
  return response;
}

// A tenant that excludes and includes its queues in turn would keep the standby incomplete.
bool NeedsAdministrator(const Context& context, const cluster::Policy& policy) {
  const amqp::Value* const is_copied = policy.definition.Find("standby");
  const auto topology = context.broker.topology();
  const broker::VhostView* const vhost = topology->FindVhost(policy.vhost);
  return is_copied != nullptr && is_copied->AsBool() == false && vhost != nullptr &&
         vhost->record().limits != cluster::WithoutQuotas(vhost->record().limits);
}

template <PolicyKind kind>
HttpResponse PutPolicy(const Context& context, const Request& request) {
  Body body(request.http.body);
  cluster::PutPolicy put{.kind = kind, .policy = ReadPolicy(request, &body)};
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  if (const cluster::Refusal refusal = cluster::CheckMirroring(put.policy.definition))
    return Refused(broker::ToStatus(*refusal));
  if (!request.IsAdministrator() && NeedsAdministrator(context, put.policy)) {
    return BadRequest(
        "in a virtual host with quotas, only an administrator can set standby: false; ask for an "
        "operator policy");
  }
  const bool is_new = FindPolicy(context, request, kind) == nullptr;
  return ChangePolicies(context, request, std::move(put), is_new ? 201 : 204);
}

template <PolicyKind kind>
HttpResponse DeletePolicy(const Context& context, const Request& request) {
  if (FindPolicy(context, request, kind) == nullptr) return NotFound();
  cluster::DeletePolicy command{
      .kind = kind, .vhost = request.Argument("vhost"), .name = request.Argument("name")};
  return ChangePolicies(context, request, std::move(command), 204);
}

}  // namespace

void AddPolicyRoutes(Routes* routes) {
  constexpr PolicyKind kUser = PolicyKind::kUser;
  constexpr PolicyKind kOperator = PolicyKind::kOperator;
  routes->insert(
      routes->end(),
      {{"GET", "/api/policies", Access::kManagement, ListPolicies<kUser>,
        "Policies that the user may see"},
       {"GET", "/api/policies/{vhost}", Access::kVhostVisible, ListVhostPolicies<kUser>,
        "Policies of a virtual host"},
       {"GET", "/api/policies/{vhost}/{name}", Access::kPolicymaker, GetPolicy<kUser>,
        "One policy"},
       WithDryRun({"PUT", "/api/policies/{vhost}/{name}", Access::kPolicymaker, PutPolicy<kUser>,
                   "Creates or replaces a policy: pattern, definition, priority, apply-to"}),
       WithDryRun({"DELETE", "/api/policies/{vhost}/{name}", Access::kPolicymaker,
                   DeletePolicy<kUser>, "Deletes a policy"}),
       {"GET", "/api/operator-policies", Access::kManagement, ListPolicies<kOperator>,
        "Operator policies that the user may see"},
       {"GET", "/api/operator-policies/{vhost}", Access::kVhostVisible,
        ListVhostPolicies<kOperator>, "Operator policies of a virtual host"},
       {"GET", "/api/operator-policies/{vhost}/{name}", Access::kPolicymaker, GetPolicy<kOperator>,
        "One operator policy"},
       WithDryRun({"PUT", "/api/operator-policies/{vhost}/{name}", Access::kAdministrator,
                   PutPolicy<kOperator>, "Creates or replaces an operator policy"}),
       WithDryRun({"DELETE", "/api/operator-policies/{vhost}/{name}", Access::kAdministrator,
                   DeletePolicy<kOperator>, "Deletes an operator policy"})});
}

}  // namespace warren::management
