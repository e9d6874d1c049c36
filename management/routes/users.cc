// Routes for users.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/str_cat.h"

#include "cluster/access/password.h"
#include "cluster/catalog/records/limits.h"
#include "management/http/body.h"
#include "management/list.h"
#include "management/route.h"
#include "operations/clients/access.h"
#include "operations/definitions/accounts.h"

namespace warren::management {
namespace {

using net::HttpResponse;
using UserPointer = std::shared_ptr<const cluster::User>;

// Includes the password hash, so only administrators may see the result.
json::object MakeUser(const cluster::User& user) {
  json::array tags;
  for (const std::string& tag : user.tags) tags.push_back(Text(tag));
  return {{"name", Text(user.name)},
          {"password_hash", Text(cluster::ToBase64(user.password))},
          {"hashing_algorithm", Text(cluster::AlgorithmName(user.password.algorithm))},
          {"tags", std::move(tags)},
          {"limits", operations::LimitsToJson(user.limits)}};
}

HttpResponse AnswerUsers(const Request& request, const std::vector<UserPointer>& users) {
  std::vector<json::object> rows;
  for (const UserPointer& user : users) rows.push_back(MakeUser(*user));
  return AnswerList(request, RowsOf(std::move(rows)));
}

HttpResponse ListUsers(const Context& context, const Request& request) {
  return AnswerUsers(request, operations::ListUsers(context));
}

HttpResponse ListUsersWithoutPermissions(const Context& context, const Request& request) {
  std::vector<UserPointer> users = operations::ListUsers(context);
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  std::erase_if(users, [&](const UserPointer& user) {
    bool has_permission = false;
    topology->ForEachVhost([&](const broker::VhostView& vhost) {
      has_permission =
          has_permission || topology->FindPermission(user->name, vhost.record().name) != nullptr;
    });
    return has_permission;
  });
  return AnswerUsers(request, users);
}

HttpResponse GetUser(const Context& context, const Request& request) {
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const cluster::User* const user = topology->FindUser(request.Argument("user"));
  return user == nullptr ? NotFound() : AnswerObject(request, MakeUser(*user));
}

// Returns an empty hash if the request has no password, or an empty one. Then the user cannot log
// in.
cluster::PasswordHash ReadPassword(const Context& context, Body* body) {
  const bool has_hash = body->Has("password_hash");
  if (body->Has("password") && has_hash) {
    body->Fail(Text("both_password_and_password_hash_are_provided"));
    return {};
  }
  api::Password password;
  if (has_hash) {
    password.mutable_hashed()->set_base64(body->RequireText("password_hash"));
    password.mutable_hashed()->set_algorithm(body->TextOr("hashing_algorithm", ""));
  } else {
    password.set_clear(body->TextOr("password", ""));
  }
  absl::StatusOr<cluster::PasswordHash> hash = operations::HashOf(context, password);
  if (hash.ok()) return *std::move(hash);
  if (absl::IsNotFound(hash.status())) {
    body->Fail(json::array{"unknown_hashing_algorithm", Text(password.hashed().algorithm())});
  } else if (absl::IsDataLoss(hash.status())) {
    body->Fail(json::array{"not_base64", Text(password.hashed().base64())});
  } else {
    body->Fail(Text(std::string(hash.status().message())));
  }
  return {};
}

// Reads the field `permissions`: {"VHOST":{"configure":...,"write":...,"read":...}}.
void ReadPermissions(const std::string& user, Body* body, cluster::Batch* batch) {
  const json::value* const permissions = body->Find("permissions");
  if (permissions == nullptr || !permissions->is_object()) return;
  for (const auto& field : permissions->get_object()) {
    Body one(json::serialize(field.value()));
    cluster::Permission permission{.user = user,
                                   .vhost = std::string(field.key().data(), field.key().size()),
                                   .configure = one.RequireText("configure"),
                                   .write = one.RequireText("write"),
                                   .read = one.RequireText("read")};
    if (one.Refusal()) body->Fail(json::array{"invalid_permissions", field.key()});
    batch->steps.emplace_back(cluster::PutPermission{std::move(permission)});
  }
}

// Old clients send the field `administrator` instead of tags.
std::vector<std::string> ReadTags(Body* body) {
  if (const json::value* const tags = body->Find("tags")) return body->Words(*tags);
  const std::optional<bool> is_administrator = body->Flag("administrator");
  if (!is_administrator) body->Fail(Text("tags_not_present"));
  return is_administrator.value_or(false) ? std::vector<std::string>{"administrator"}
                                          : std::vector<std::string>();
}

// Users with the tag `protected` can only be changed by tools on the server.
std::optional<HttpResponse> RefuseProtected(const cluster::User* user) {
  if (user == nullptr || std::count(user->tags.begin(), user->tags.end(), "protected") == 0) {
    return std::nullopt;
  }
  return BadRequest("Protected users cannot be modified via the HTTP API");
}

// Replaces the user. Resets all fields that the request does not contain, including the password.
HttpResponse PutUser(const Context& context, const Request& request) {
  const std::string& name = request.Argument("user");
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  if (auto refusal = RefuseProtected(topology->FindUser(name))) return *std::move(refusal);
  Body body(request.http.body);
  cluster::PutUser put{.name = name, .password = {}, .tags = ReadTags(&body), .limits = {}};
  put.password = ReadPassword(context, &body);
  cluster::Batch batch;
  batch.steps.emplace_back(std::move(put));
  ReadPermissions(name, &body, &batch);
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  const bool is_new = topology->FindUser(name) == nullptr;
  const absl::Status status = context.Submit(std::move(batch));
  return status.ok() ? Empty(is_new ? 201 : 204) : Refused(status);
}

HttpResponse DeleteUser(const Context& context, const Request& request) {
  const std::string& name = request.Argument("user");
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const cluster::User* const user = topology->FindUser(name);
  if (user == nullptr) return NotFound();
  if (auto refusal = RefuseProtected(user)) return *std::move(refusal);
  const absl::Status status = context.Submit(cluster::DeleteUser{.name = name});
  return status.ok() ? Empty(204) : Refused(status);
}

// Deletes all users in the list, or none. Protected users are left out.
HttpResponse DeleteUsers(const Context& context, const Request& request) {
  Body body(request.http.body);
  std::vector<std::string> names;
  const json::value* const users = body.Require("users");
  if (users != nullptr && !users->is_array()) body.Fail(json::array{"not_a_list", *users});
  if (users != nullptr) names = body.Words(*users);
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  cluster::Batch batch;
  for (const std::string& name : names) {
    const cluster::User* const user = topology->FindUser(name);
    if (user == nullptr) {
      return BadRequestWith(json::value(json::array{"no_such_user", Text(name)}));
    }
    if (RefuseProtected(user)) continue;
    batch.steps.emplace_back(cluster::DeleteUser{.name = name});
  }
  if (batch.steps.empty()) return Empty(204);
  const absl::Status status = context.Submit(std::move(batch));
  return status.ok() ? Empty(204) : Refused(status);
}

HttpResponse HashPassword(const Context& context, const Request& request) {
  const auto hash = context.broker.HashPassword(base::Secret(request.Argument("password")));
  if (!hash.ok()) return Refused(hash.status());
  return Json(200, json::value(json::object{{"ok", Text(cluster::ToBase64(*hash))}}));
}

HttpResponse ExplainAccess(const Context& context, const Request& request) {
  Body body(request.http.body);
  operations::api::ExplainAccessRequest asked;
  asked.set_user(body.RequireText("user"));
  asked.set_password(body.TextOr("password", ""));
  asked.set_vhost(body.TextOr("vhost", "/"));
  if (body.Has("queue")) asked.set_queue(body.RequireText("queue"));
  if (body.Has("exchange")) asked.set_exchange(body.RequireText("exchange"));
  if (body.Has("key")) asked.set_key(body.RequireText("key"));
  asked.set_client_id(body.TextOr("client_id", ""));
  asked.set_right(body.TextOr("right", ""));
  asked.set_http(body.Flag("http").value_or(false));
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  const auto steps = operations::ExplainAccess(context, asked);
  if (!steps.ok()) return BadRequest(std::string(steps.status().message()));
  json::array rows;
  for (const operations::api::AccessStep& step : *steps) {
    rows.push_back(json::object{{"backend", Text(step.backend())},
                                {"question", Text(step.question())},
                                {"answer", Text(step.answer())},
                                {"milliseconds", step.milliseconds()},
                                {"reason", Text(step.reason())}});
  }
  return Json(200, json::value(std::move(rows)));
}

HttpResponse ClearAuthCache(const Context& context, const Request&) {
  const absl::Status status = operations::ClearAuthCache(context);
  return status.ok() ? Empty(204) : Refused(status);
}

}  // namespace

void AddUserRoutes(Routes* routes) {
  constexpr Access kAdministrator = Access::kAdministrator;
  routes->insert(
      routes->end(),
      {{"GET", "/api/users", kAdministrator, ListUsers, "All users"},
       {"GET", "/api/users/without-permissions", kAdministrator, ListUsersWithoutPermissions,
        "Users without permissions in any virtual host"},
       {"POST", "/api/users/bulk-delete", kAdministrator, DeleteUsers,
        "Deletes several users: users (a list of names). If one does not exist, none is deleted"},
       {"GET", "/api/users/{user}", kAdministrator, GetUser, "One user"},
       {"PUT", "/api/users/{user}", kAdministrator, PutUser,
        "Creates or replaces a user: tags, and password or password_hash"},
       {"DELETE", "/api/users/{user}", kAdministrator, DeleteUser, "Deletes a user"},
       {"POST", "/api/auth/explain", kAdministrator, ExplainAccess,
        "Warren only: the answers of the authentication backends for user, and optionally "
        "password, vhost, queue or exchange, key, right, http"},
       {"DELETE", "/api/auth/cache", kAdministrator, ClearAuthCache,
        "Warren only: clears the cache of the authentication backends on all nodes"},
       {"GET", "/api/auth/hash_password/{password}", kAdministrator, HashPassword,
        "The hash of a password, to use in definitions"}});
}

}  // namespace warren::management
