// Routes for limits of virtual hosts and users.
#include "management/routes/limits.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "cluster/catalog/records/limits.h"
#include "management/http/body.h"
#include "management/json/queue_rows.h"
#include "management/list.h"
#include "management/route.h"
#include "operations/definitions/accounts.h"
#include "operations/definitions/quotas.h"

namespace warren::management {
namespace {

using net::HttpResponse;

using operations::LimitsToJson;

template <typename Limits>
void SetLimit(std::string_view name, const json::value& value, Limits* limits, Body* body) {
  const absl::Status set = operations::SetLimit(name, value, cluster::LimitsOf(limits));
  if (absl::IsNotFound(set)) {
    body->Fail(Text(absl::StrCat("Validation failed\n\nUnrecognised terms [{", base::Text(name),
                                 ",", json::serialize(value), "}] in limits\n")));
  } else if (!set.ok()) {
    body->Fail(
        Text(absl::StrCat("Validation failed\n\n", base::Text(name),
                          " should be a number, actually was ", json::serialize(value), "\n")));
  }
}

// Sets the limit in the path to the body's value.
template <typename Limits>
std::optional<HttpResponse> ReadLimit(const Request& request, Limits* limits) {
  Body body(request.http.body);
  const json::value* const value = body.Require("value");
  if (value != nullptr) SetLimit(request.Argument("name"), *value, limits, &body);
  return body.Refusal();
}

// Returns false if there is no such limit.
template <typename Limits>
bool ClearLimit(const std::string& name, Limits* limits) {
  for (const cluster::Limit& limit : cluster::LimitsOf(limits)) {
    if (limit.name != name) continue;
    limit.value->reset();
    return true;
  }
  return false;
}

// ---- Virtual hosts ------------------------------------------------------------------------------

HttpResponse ListVhostLimits(const Context& context, const Request& request) {
  const VisibleVhosts visible(context, request);
  std::vector<json::object> rows;
  for (const auto* const vhost : visible.vhosts()) {
    json::object limits = LimitsToJson(vhost->record().limits);
    const bool is_wanted =
        request.arguments.empty() || request.arguments.front().second == vhost->record().name;
    if (limits.empty() || !is_wanted) continue;
    rows.push_back({{"vhost", Text(vhost->record().name)}, {"value", std::move(limits)}});
  }
  return AnswerList(request, RowsOf(std::move(rows)));
}

json::object QuotaToJson(const broker::QuotaUse& use) {
  return {{"used", use.used ? json::value(*use.used) : json::value()},
          {"limit", use.limit ? json::value(*use.limit) : json::value()},
          {"is_default", use.is_default},
          {"fill", use.fill}};
}

HttpResponse ListVhostQuotas(const Context& context, const Request& request) {
  const VisibleVhosts visible(context, request);
  std::optional<std::string> only;
  if (!request.arguments.empty()) only = request.Argument("vhost");
  std::vector<json::object> rows;
  for (const operations::VhostUse& row : operations::ListVhostUse(context, only)) {
    if (!visible.Has(row.vhost)) continue;
    json::object quotas;
    for (const broker::QuotaUse& use : row.quotas)
      quotas[{use.name.data(), use.name.size()}] = QuotaToJson(use);
    rows.push_back({{"vhost", Text(row.vhost)}, {"quotas", std::move(quotas)}});
  }
  return AnswerList(request, RowsOf(std::move(rows)));
}

cluster::VhostLimits VhostLimitsOf(const Context& context, const std::string& name) {
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const vhost = topology->FindVhost(name);
  return vhost == nullptr ? cluster::VhostLimits() : vhost->record().limits;
}

HttpResponse PutVhostLimit(const Context& context, const Request& request) {
  const std::string& name = request.Argument("vhost");
  cluster::SetVhostLimits set{
      .vhost = name, .limits = VhostLimitsOf(context, name), .only = {request.Argument("name")}};
  if (auto refusal = ReadLimit(request, &set.limits)) return *std::move(refusal);
  const absl::Status status = context.Submit(std::move(set));
  return status.ok() ? Empty(204) : Refused(status);
}

HttpResponse DeleteVhostLimit(const Context& context, const Request& request) {
  const std::string& name = request.Argument("vhost");
  cluster::SetVhostLimits set{
      .vhost = name, .limits = VhostLimitsOf(context, name), .only = {request.Argument("name")}};
  if (!ClearLimit(request.Argument("name"), &set.limits)) return NotFound();
  const absl::Status status = context.Submit(std::move(set));
  return status.ok() ? Empty(204) : Refused(status);
}

// ---- Virtual hosts, as a runtime parameter ------------------------------------------------------

HttpResponse GetLimitsParameter(const Context& context, const Request& request) {
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const vhost = topology->FindVhost(request.Argument("vhost"));
  const std::optional<json::object> parameter =
      vhost == nullptr ? std::nullopt : LimitsParameter(vhost->record());
  return parameter ? AnswerObject(request, *parameter) : NotFound();
}

// Replaces all limits.
HttpResponse PutLimitsParameter(const Context& context, const Request& request) {
  const std::string& name = request.Argument("vhost");
  cluster::SetVhostLimits set{.vhost = name, .limits = {}};
  Body body(request.http.body);
  const json::value* const value = body.Require("value");
  if (value != nullptr && value->is_object()) {
    for (const auto& [field, limit] : value->get_object()) {
      SetLimit({field.data(), field.size()}, limit, &set.limits, &body);
    }
  } else if (value != nullptr && *value != json::value(json::array())) {
    body.Fail(Text("Validation failed\n\nlimits should be an object\n"));
  }
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  const bool is_new = VhostLimitsOf(context, name) == cluster::VhostLimits();
  const absl::Status status = context.Submit(std::move(set));
  return status.ok() ? Empty(is_new ? 201 : 204) : Refused(status);
}

HttpResponse DeleteLimitsParameter(const Context& context, const Request& request) {
  const std::string& name = request.Argument("vhost");
  if (VhostLimitsOf(context, name) == cluster::VhostLimits()) return NotFound();
  const absl::Status status = context.Submit(cluster::SetVhostLimits{.vhost = name, .limits = {}});
  return status.ok() ? Empty(204) : Refused(status);
}

// ---- Users --------------------------------------------------------------------------------------

HttpResponse ListUserLimits(const Context& context, const Request& request) {
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const std::string* const wanted =
      request.arguments.empty() ? nullptr : &request.arguments.front().second;
  if (wanted != nullptr && *wanted != request.caller.principal->identity().NameInCatalog() &&
      !request.MayMonitor()) {
    return NotAuthorised("User not authorised to access object");
  }
  if (wanted != nullptr && topology->FindUser(*wanted) == nullptr) return NotFound();
  std::map<std::string, json::object> by_name;
  topology->ForEachUser([&](const cluster::User& user) {
    if (wanted != nullptr && *wanted != user.name) return;
    json::object limits = LimitsToJson(user.limits);
    if (limits.empty()) return;
    by_name[user.name] = {{"user", Text(user.name)}, {"value", std::move(limits)}};
  });
  std::vector<json::object> rows;
  for (auto& [name, row] : by_name) rows.push_back(std::move(row));
  return AnswerList(request, RowsOf(std::move(rows)));
}

// Returns nullopt if there is no such user.
std::optional<cluster::SetUserLimits> LimitsOfUser(const Context& context, const Request& request) {
  const std::string& name = request.Argument("user");
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const cluster::User* const user = topology->FindUser(name);
  if (user == nullptr) return std::nullopt;
  return cluster::SetUserLimits{
      .user = name, .limits = user->limits, .only = {request.Argument("name")}};
}

HttpResponse NoSuchUser(const Request& request) {
  return BadRequestWith(json::value(json::array{"no_such_user", Text(request.Argument("user"))}));
}

HttpResponse PutUserLimit(const Context& context, const Request& request) {
  std::optional<cluster::SetUserLimits> set = LimitsOfUser(context, request);
  if (!set) return NoSuchUser(request);
  if (auto refusal = ReadLimit(request, &set->limits)) return *std::move(refusal);
  const absl::Status status = context.Submit(*std::move(set));
  return status.ok() ? Empty(204) : Refused(status);
}

HttpResponse DeleteUserLimit(const Context& context, const Request& request) {
  std::optional<cluster::SetUserLimits> set = LimitsOfUser(context, request);
  if (!set) return NotFound();
  if (!ClearLimit(request.Argument("name"), &set->limits)) return NotFound();
  const absl::Status status = context.Submit(*std::move(set));
  return status.ok() ? Empty(204) : Refused(status);
}

}  // namespace

std::optional<json::object> LimitsParameter(const cluster::Vhost& vhost) {
  json::object limits = LimitsToJson(vhost.limits);
  if (limits.empty()) return std::nullopt;
  return json::object{{"vhost", Text(vhost.name)},
                      {"component", "vhost-limits"},
                      {"name", "limits"},
                      {"value", std::move(limits)}};
}

void AddLimitRoutes(Routes* routes) {
  static constexpr char kLimitsParameter[] = "/api/parameters/vhost-limits/{vhost}/limits";
  routes->insert(
      routes->end(),
      {{"GET", "/api/vhost-limits", Access::kManagement, ListVhostLimits,
        "Limits of the virtual hosts that the user may see"},
       {"GET", "/api/vhost-limits/{vhost}", Access::kVhostVisible, ListVhostLimits,
        "Limits of a virtual host"},
       {"PUT", "/api/vhost-limits/{vhost}/{name}", Access::kAdministrator, PutVhostLimit,
        "Sets a limit or quota, such as max-queues: value"},
       {"DELETE", "/api/vhost-limits/{vhost}/{name}", Access::kAdministrator, DeleteVhostLimit,
        "Removes a limit"},
       {"GET", "/api/vhost-quotas", Access::kManagement, ListVhostQuotas,
        "Use and limit of each quota of the virtual hosts that the user may see. Not in RabbitMQ"},
       {"GET", "/api/vhost-quotas/{vhost}", Access::kVhostVisible, ListVhostQuotas,
        "Use and limit of each quota of a virtual host. Not in RabbitMQ"},
       {"GET", kLimitsParameter, Access::kPolicymaker, GetLimitsParameter,
        "Limits of a virtual host, as a parameter"},
       {"PUT", kLimitsParameter, Access::kAdministrator, PutLimitsParameter,
        "Replaces the limits of a virtual host: value"},
       {"DELETE", kLimitsParameter, Access::kAdministrator, DeleteLimitsParameter,
        "Removes all limits of a virtual host"},
       {"GET", "/api/user-limits", Access::kAdministrator, ListUserLimits, "Limits of all users"},
       {"GET", "/api/user-limits/{user}", Access::kManagement, ListUserLimits,
        "Limits of a user. Only monitoring users see the limits of other users"},
       {"PUT", "/api/user-limits/{user}/{name}", Access::kAdministrator, PutUserLimit,
        "Sets max-connections or max-channels: value"},
       {"DELETE", "/api/user-limits/{user}/{name}", Access::kAdministrator, DeleteUserLimit,
        "Removes a limit"}});
}

}  // namespace warren::management
