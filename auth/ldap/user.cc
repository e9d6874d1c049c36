#include "auth/ldap/user.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "auth/ldap/evaluate.h"
#include "base/status_macros.h"

namespace warren::auth::ldap {
namespace {

using broker::AccessRequest;

// `directory` and `trace` may be null.
absl::StatusOr<bool> Permits(const Rules& rules, const User& user, const AccessRequest& request,
                             Directory* directory, std::string* trace) {
  Evaluation in{.variables = {.username = user.name, .user_dn = user.dn, .vhost = request.vhost},
                .directory = directory,
                .group_base = rules.settings.group_lookup_base,
                .trace = trace};
  if (!request.client_id.empty()) in.variables.client_id = request.client_id;
  if (request.kind == AccessRequest::Kind::kVhost) return Evaluate(rules.vhost, in);
  in.variables.name = request.name;
  in.variables.permission = cluster::RightName(request.right);
  in.variables.is_for_every_key = request.kind == AccessRequest::Kind::kEveryKey;
  if (request.kind == AccessRequest::Kind::kKey) in.variables.routing_key = request.key;
  if (request.kind == AccessRequest::Kind::kKey || in.variables.is_for_every_key) {
    in.variables.resource = "topic";
    return Evaluate(rules.topic, in);
  }
  in.variables.resource = request.kind == AccessRequest::Kind::kQueue ? "queue" : "exchange";
  return Evaluate(rules.resource, in);
}

const char* QueryName(AccessRequest::Kind kind) {
  if (kind == AccessRequest::Kind::kVhost) return "vhost_access: ";
  const bool is_topic = kind == AccessRequest::Kind::kKey || kind == AccessRequest::Kind::kEveryKey;
  return is_topic ? "topic_access: " : "resource_access: ";
}

class PermissionJob final : public Job {
 public:
  PermissionJob(std::shared_ptr<const User> user, const AccessRequest& request, const Pool* pool,
                broker::Principal::AnswerFn done)
      : user_(std::move(user)),
        vhost_(request.vhost),
        name_(request.name),
        key_(request.key),
        client_id_(request.client_id),
        request_{request.kind, request.right, vhost_, name_, key_, client_id_},
        pool_(pool),
        done_(std::move(done)) {}

  absl::Status Run(Connection* connection, const Rules& rules) override {
    trace_.clear();
    const Searcher& searcher = rules.settings.other_bind;
    WARREN_RETURN_IF_ERROR(IsTheUser(searcher)
                               ? connection->BindUser(user_->bind_name, user_->password)
                               : connection->BindSearcher(searcher));
    // Groups may still name a user who was deleted.
    if (user_->has_entry) WARREN_RETURN_IF_ERROR(FindEntry(connection, user_->dn).status());
    const absl::StatusOr<bool> result = Permits(rules, *user_, request_, connection, &trace_);
    is_allowed_ = result.value_or(false);
    return absl::IsNotFound(result.status()) ? absl::OkStatus() : result.status();
  }

  // A missing group and a changed password are refusals: they must revoke earlier permissions.
  void Finish(const absl::Status& status) override {
    std::string reason = absl::StrCat(QueryName(request_.kind),
                                      status.ok() ? absl::string_view(trace_) : status.message());
    pool_->LogDecision(user_->name, reason);
    done_({.is_allowed = is_allowed_,
           .is_error = !status.ok() && !absl::IsUnauthenticated(status),
           .reason = std::move(reason)});
  }

 private:
  const std::shared_ptr<const User> user_;
  const std::string vhost_, name_, key_, client_id_;
  const AccessRequest request_;
  const Pool* const pool_;
  broker::Principal::AnswerFn done_;
  bool is_allowed_ = false;
  std::string trace_;
};

class UserPrincipal final : public broker::Principal {
 public:
  UserPrincipal(User user, std::shared_ptr<Pool> pool)
      : user_(std::make_shared<const User>(std::move(user))), pool_(std::move(pool)) {}

  const std::string& name() const override { return user_->name; }
  const std::string& login_name() const override { return user_->login_name; }
  std::string_view backend() const override { return kBackendName; }
  broker::UserIdentity identity() const override {
    return {std::string(kBackendName), user_->identity};
  }
  std::vector<std::string> Tags(const broker::Topology&) const override { return user_->tags; }
  uint64_t version() const override { return pool_->version(); }

  broker::Decision Decide(const AccessRequest& request, const broker::Topology&,
                          cluster::AccessRules*) const override {
    const absl::StatusOr<bool> result = Permits(*pool_->rules(), *user_, request, nullptr, nullptr);
    if (absl::IsFailedPrecondition(result.status())) return broker::Decision::kPending;
    return result.value_or(false) ? broker::Decision::kAllowed : broker::Decision::kRefused;
  }

  std::string Explain(const AccessRequest& request, const broker::Topology&) const override {
    std::string trace;
    Permits(*pool_->rules(), *user_, request, nullptr, &trace).IgnoreError();
    return QueryName(request.kind) + trace;
  }

  void Ask(const AccessRequest& request, AnswerFn done) const override {
    pool_->Submit(std::make_unique<PermissionJob>(user_, request, pool_.get(), std::move(done)));
  }

 private:
  const std::shared_ptr<const User> user_;
  const std::shared_ptr<Pool> pool_;
};

}  // namespace

absl::StatusOr<std::string> FindEntry(Directory* directory, const std::string& dn) {
  const auto found = directory->Find({.base = dn});
  if (found.ok() && !found->empty()) return found->front().dn;
  if (!found.ok() && !absl::IsNotFound(found.status())) return found.status();
  return absl::UnauthenticatedError(absl::StrCat("there is no entry \"", dn, "\""));
}

broker::PrincipalPointer MakePrincipal(User user, std::shared_ptr<Pool> pool) {
  return std::make_shared<UserPrincipal>(std::move(user), std::move(pool));
}

}  // namespace warren::auth::ldap
