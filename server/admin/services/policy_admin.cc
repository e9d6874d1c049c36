#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "broker/ports/reply_status.h"
#include "cluster/catalog/mirroring.h"
#include "operations/definitions/accounts.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/change_requests.h"
#include "server/admin/json.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

cluster::PolicyKind ToKind(api::PolicyKind kind) {
  return kind == api::POLICY_KIND_OPERATOR ? cluster::PolicyKind::kOperator
                                           : cluster::PolicyKind::kUser;
}

class PolicyAdmin final : public api::PolicyAdmin::Service {
 public:
  explicit PolicyAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ListPolicies(ServerContext*, const api::ListPoliciesRequest* request,
                            grpc::ServerWriter<api::Policy>* writer) override {
    const auto policies =
        operations::ListPolicies(admin_.context(), request->vhost(), ToKind(request->kind()));
    if (!policies.ok()) return ToGrpc(policies.status());
    return WriteAll(writer, *policies, [](const auto& policy) {
      api::Policy row;
      row.set_vhost(policy->vhost);
      row.set_name(policy->name);
      row.set_pattern(policy->pattern);
      row.set_apply_to(std::string(cluster::ApplyToName(policy->apply_to)));
      WriteTable(policy->definition, row.mutable_definition());
      row.set_priority(policy->priority);
      return row;
    });
  }

  grpc::Status SetPolicy(ServerContext* call, const api::SetPolicyRequest* request,
                         api::Done*) override {
    absl::StatusOr<cluster::PutPolicy> put = CommandOf(*request);
    if (!put.ok()) return ToGrpc(put.status());
    const api::Policy& asked = request->policy();
    grpc::Status status =
        Change(*call, {.event = "policy.set", .vhost = asked.vhost(), .name = asked.name()}, *put);
    if (status.ok()) admin_.WarnAbout(*call, put->policy);
    return status;
  }

  grpc::Status ClearPolicy(ServerContext* call, const api::ClearPolicyRequest* request,
                           api::Done*) override {
    return Change(*call,
                  {.event = "policy.cleared", .vhost = request->vhost(), .name = request->name()},
                  CommandOf(*request));
  }

 private:
  grpc::Status Change(ServerContext& call, const AuditEntry& entry,
                      cluster::Command command) const {
    grpc::Status status = admin_.Change(call, entry, std::move(command));
    if (status.ok()) admin_.AwaitPolicies(call, entry.vhost);
    return status;
  }

  const AdminContext& admin_;
};

}  // namespace

absl::StatusOr<cluster::PutPolicy> CommandOf(const api::SetPolicyRequest& request) {
  const api::Policy& asked = request.policy();
  cluster::PutPolicy put;
  put.kind = ToKind(request.kind());
  put.policy.vhost = asked.vhost();
  put.policy.name = asked.name();
  put.policy.pattern = asked.pattern();
  put.policy.priority = asked.priority();
  const auto apply_to = cluster::FindApplyTo(asked.apply_to().empty() ? "all" : asked.apply_to());
  if (!apply_to) {
    return absl::InvalidArgumentError(
        absl::StrCat("apply-to must be all, queues, classic_queues, quorum_queues, streams "
                     "or exchanges, not '",
                     asked.apply_to(), "'"));
  }
  put.policy.apply_to = *apply_to;
  WARREN_ASSIGN_OR_RETURN(put.policy.definition, ReadTable(asked.definition()));
  if (const cluster::Refusal refusal = cluster::CheckMirroring(put.policy.definition))
    return broker::ToStatus(*refusal);
  return put;
}

cluster::DeletePolicy CommandOf(const api::ClearPolicyRequest& request) {
  return {.kind = ToKind(request.kind()), .vhost = request.vhost(), .name = request.name()};
}

std::unique_ptr<grpc::Service> MakePolicyAdmin(const AdminContext* admin) {
  return std::make_unique<PolicyAdmin>(admin);
}

}  // namespace warren::server
