#include "operations/clients/access.h"

#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "auth/backends.h"
#include "base/status_macros.h"
#include "base/text/text.h"

namespace warren::operations {
namespace {

using broker::AccessRequest;

absl::StatusOr<std::vector<AccessRequest>> AccessRequestsOf(
    const api::ExplainAccessRequest& asked) {
  using Kind = AccessRequest::Kind;
  if (asked.has_queue() && asked.has_exchange()) {
    return absl::InvalidArgumentError("give a queue or an exchange, but not both");
  }
  if (asked.has_key() && !asked.has_exchange()) {
    return absl::InvalidArgumentError("a routing key needs an exchange");
  }
  std::vector<AccessRequest> requests = {{.vhost = asked.vhost(), .client_id = asked.client_id()}};
  if (!asked.has_queue() && !asked.has_exchange()) {
    if (asked.right().empty()) return requests;
    return absl::InvalidArgumentError("a right needs a queue or an exchange");
  }
  AccessRequest request{.kind = Kind::kQueue,
                        .vhost = asked.vhost(),
                        .name = asked.queue(),
                        .client_id = asked.client_id()};
  if (asked.has_exchange()) {
    request.kind = Kind::kExchange;
    request.name = asked.exchange();
    if (request.name.empty()) request.name = "amq.default";
  }
  using broker::Right;
  for (const Right right : {Right::kConfigure, Right::kWrite, Right::kRead}) {
    if (!asked.right().empty() && asked.right() != cluster::RightName(right)) continue;
    request.right = right;
    requests.push_back(request);
    if (!asked.has_key() || right == Right::kConfigure) continue;
    requests.push_back(request);
    requests.back().kind = Kind::kKey;
    requests.back().key = asked.key();
  }
  if (requests.size() > 1) return requests;
  return absl::InvalidArgumentError(
      absl::StrCat("the right is '", asked.right(), "'; expected configure, write or read"));
}

std::string QuestionText(const AccessRequest* request) {
  using Kind = AccessRequest::Kind;
  if (request == nullptr) return "log in";
  if (request->kind == Kind::kVhost) {
    return absl::StrCat("enter vhost '", base::Text(request->vhost), "'");
  }
  const std::string text = absl::StrCat(base::Text(cluster::RightName(request->right)),
                                        request->kind == Kind::kQueue ? " queue '" : " exchange '",
                                        base::Text(request->name), "'");
  if (request->kind != Kind::kKey) return text;
  return absl::StrCat(text, " with key '", base::Text(request->key), "'");
}

}  // namespace

absl::StatusOr<std::vector<api::AccessStep>> ExplainAccess(
    const Context& context, const api::ExplainAccessRequest& request) {
  using Kind = broker::Credentials::Kind;
  WARREN_RETURN_IF_ERROR(context.FindVhost(request.vhost()));
  WARREN_ASSIGN_OR_RETURN(const std::vector<AccessRequest> requests, AccessRequestsOf(request));
  const broker::Credentials credentials{
      .kind = request.password().empty() ? Kind::kStoredUser : Kind::kPassword,
      .user = request.user(),
      .secret = base::Secret(request.password()),
      .is_for_http = request.http()};
  std::vector<api::AccessStep> rows;
  for (const auth::Step& step : context.host.backends().Explain(credentials, requests)) {
    api::AccessStep& row = rows.emplace_back();
    row.set_backend(step.backend);
    row.set_question(QuestionText(step.request));
    row.set_answer(step.answer.is_allowed ? "allowed" : step.answer.is_error ? "error" : "refused");
    row.set_milliseconds(std::round(absl::ToDoubleMicroseconds(step.duration) / 10) / 100);
    row.set_reason(step.answer.reason);
  }
  return rows;
}

absl::Status ClearOwnAuthCache(const Context& context, const Question&, Report*) {
  context.host.backends().ClearCache();
  return absl::OkStatus();
}

absl::Status ClearAuthCache(const Context& context) {
  return context.AskAll(Question::CLEAR_AUTH_CACHE)
      .missing.Check(Absence::kDown, "some nodes may still have their cache");
}

absl::StatusOr<std::string> OwnerFor(const Context& context, const broker::Principal& user) {
  std::string owner = broker::OwnerName(user);
  const broker::Login login = context.broker.LogIn(broker::OwnerCredentials(owner), {});
  if (login.principal != nullptr) return owner;
  if (login.is_error) {
    return absl::UnavailableError("the authentication backend has failed; try again later");
  }
  if (user.HasTag(*context.broker.topology(), "administrator")) return "";
  return absl::FailedPreconditionError(absl::StrCat(
      "the backend ", base::Text(user.backend()), " cannot look up the permissions of user '",
      user.name(), "' without credentials, so only an administrator can define this"));
}

}  // namespace warren::operations
