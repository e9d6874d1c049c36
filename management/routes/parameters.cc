// Routes for runtime parameters of vhosts, and for global ones.
#include "management/routes/parameters.h"

#include <algorithm>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/access/catalog_backend.h"
#include "broker/messages/message_position.h"
#include "broker/settings/cluster_name.h"
#include "cluster/catalog/records/federation_name.h"
#include "cluster/definitions/import.h"
#include "cluster/parameters/component.h"
#include "cluster/parameters/json_text.h"
#include "cluster/parameters/migration.h"
#include "cluster/parameters/upstream.h"
#include "management/http/body.h"
#include "management/json/queue_rows.h"
#include "management/list.h"
#include "management/route.h"
#include "management/routes/limits.h"
#include "operations/clients/access.h"

namespace warren::management {
namespace {

using net::HttpResponse;

bool IsWanted(const Request& request, std::string_view vhost, std::string_view component,
              std::string_view parameter) {
  return std::all_of(request.arguments.begin(), request.arguments.end(), [&](const auto& argument) {
    const auto& [name, value] = argument;
    return value == (name == "vhost" ? vhost : name == "component" ? component : parameter);
  });
}

// Parsed values can need 70 times the memory of their text, so only one row exists at a time.
Rows Parameters(const Context& context, const Request& request) {
  const VisibleVhosts visible(context, request);
  std::vector<std::shared_ptr<const cluster::Parameter>> found;
  context.broker.ReadCatalog([&](const cluster::Catalog& catalog) {
    for (const auto* const vhost : visible.vhosts()) {
      const auto* const content = catalog.state().FindVhost(vhost->record().name);
      if (content == nullptr) continue;
      for (const auto& [key, parameter] : content->parameters) found.push_back(parameter);
    }
  });
  std::erase_if(found, [&](const auto& parameter) {
    return IsHiddenParameter(request, parameter->name) ||
           !IsWanted(request, parameter->vhost, parameter->component, parameter->name);
  });
  std::vector<json::object> limits;
  for (const auto* const vhost : visible.vhosts()) {
    if (!IsWanted(request, vhost->record().name, "vhost-limits", "limits")) continue;
    if (auto row = LimitsParameter(vhost->record())) limits.push_back(*std::move(row));
  }
  // With the password of another user's link, the caller would have all rights of that login.
  const bool sees_all = request.IsAdministrator();
  return {.size = found.size() + limits.size(),
          .make = [found, limits, sees_all, caller = broker::OwnerName(*request.caller.principal)](
                      size_t row, const Columns&) {
            if (row >= found.size()) return limits[row - found.size()];
            json::object shown = ParameterRow(*found[row]);
            if (!sees_all && found[row]->user != caller)
              shown["value"] = cluster::WithoutUriSecretsIn(std::move(shown["value"]));
            return shown;
          }};
}

HttpResponse ListParameters(const Context& context, const Request& request) {
  return AnswerList(request, Parameters(context, request));
}

HttpResponse GetParameter(const Context& context, const Request& request) {
  const Rows found = Parameters(context, request);
  return found.size == 0 ? NotFound() : AnswerObject(request, found.make(0, request.columns()));
}

// The links of a set never exceed the limits of another user's upstream, so a higher value would
// have no effect.
void CheckLimitsOfUpstreams(const broker::Topology& topology, const cluster::Parameter& set,
                            std::vector<std::string>* errors) {
  const broker::VhostView* const vhost = topology.FindVhost(set.vhost);
  const auto elements = cluster::ParseUpstreamSet(set);
  if (vhost == nullptr || !elements.ok()) return;
  std::map<std::string, absl::StatusOr<cluster::UpstreamKeys>> parsed;  // By name.
  for (const cluster::UpstreamSetElement& element : *elements) {
    const auto* const upstream =
        vhost->FindParameter(cluster::kUpstreamComponent, element.upstream);
    if (upstream == nullptr || upstream->user == set.user) continue;
    const auto [known, is_new] = parsed.try_emplace(element.upstream);
    if (is_new) known->second = cluster::ParseUpstream(*upstream);
    const absl::StatusOr<cluster::UpstreamKeys>& keys = known->second;
    if (!keys.ok()) continue;
    const auto check = [&](const char* key, auto value, auto most) {
      if (!most || value <= most) return;
      errors->push_back(absl::StrCat(key, " is ", *value, ", but the upstream \"", element.upstream,
                                     "\" of another user allows at most ", *most));
    };
    check("expires", element.overrides.expires_ms, keys->expires_ms);
    check("message-ttl", element.overrides.message_ttl_ms, keys->message_ttl_ms);
  }
}

// Sets the owner of the parameter. Returns the reasons why the caller may not store this value, one
// per line.
std::string WhyInvalid(const Context& context, const Request& request,
                       cluster::Parameter* parameter, const json::value& value) {
  cluster::ParameterCheck check =
      cluster::CheckNewParameter(parameter->vhost, parameter->component, parameter->name, value);
  const absl::StatusOr<std::string> owner =
      operations::OwnerFor(context, *request.caller.principal);
  parameter->user = owner.value_or(broker::OwnerName(*request.caller.principal));
  // A shovel whose URIs have credentials or hosts does not act for its owner.
  if (!owner.ok() && (parameter->component != "shovel" || !check.own_vhosts.empty())) {
    check.errors.emplace_back(owner.status().message());
  }
  // Shovels and federation can read from any vhost of this cluster, so the caller needs permissions
  // in it.
  for (const std::string& vhost : check.own_vhosts) {
    if (MayEnter(context, request, vhost)) continue;
    check.errors.push_back(absl::StrCat("user \"", request.caller.user,
                                        "\" may not connect to vhost \"", vhost, "\""));
  }
  // If the links stopped with the deletion of an administrator, their upstream queues could expire.
  if (parameter->component.starts_with("federation-upstream") &&
      broker::IsUnrestrictedAdministrator(*context.broker.topology(), parameter->user,
                                          check.own_vhosts))
    parameter->user.clear();
  if (parameter->component == cluster::kUpstreamSetComponent && !parameter->user.empty())
    CheckLimitsOfUpstreams(*context.broker.topology(), *parameter, &check.errors);
  return check.ToText();
}

HttpResponse PutParameter(const Context& context, const Request& request) {
  if (IsHiddenParameter(request, request.Argument("name")))
    return NotAuthorised("Not administrator user");
  Body body(request.http.body);
  const json::value* const value = body.Require("value");
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  cluster::Parameter parameter{.vhost = request.Argument("vhost"),
                               .component = request.Argument("component"),
                               .name = request.Argument("name"),
                               .value_json = json::serialize(*value)};
  const std::string why_invalid = WhyInvalid(context, request, &parameter, *value);
  if (!why_invalid.empty()) {
    return BadRequest(absl::StrCat("Validation failed\n\n", why_invalid, "\n"));
  }
  const bool is_new = Parameters(context, request).size == 0;
  const absl::Status status =
      context.Submit(cluster::PutParameter{.parameter = std::move(parameter)});
  return status.ok() ? Empty(is_new ? 201 : 204) : Refused(status);
}

HttpResponse DeleteParameter(const Context& context, const Request& request) {
  if (Parameters(context, request).size == 0) return NotFound();
  const absl::Status status =
      context.Submit(cluster::DeleteParameter{.vhost = request.Argument("vhost"),
                                              .component = request.Argument("component"),
                                              .name = request.Argument("name")});
  return status.ok() ? Empty(204) : Refused(status);
}

// ---- Global parameters --------------------------------------------------------------------------

json::object ToRow(const cluster::GlobalParameter& parameter) {
  return {{"name", Text(parameter.name)},
          {"value", cluster::ParseStoredJson(parameter.value_json)}};
}

using Globals = std::vector<std::shared_ptr<const cluster::GlobalParameter>>;

// Also returns cluster_name if it is not set, because RabbitMQ always has it.
Globals GlobalParameters(const Context& context, const Request& request) {
  Globals found;
  context.broker.ReadCatalog([&](const cluster::Catalog& catalog) {
    for (const auto& [name, parameter] : catalog.state().global_parameters()) {
      if (!IsHiddenParameter(request, name)) found.push_back(parameter);
    }
  });
  const bool has_name = std::any_of(found.begin(), found.end(), [](const auto& parameter) {
    return parameter->name == broker::kClusterNameParameter;
  });
  if (!has_name) {
    const cluster::GlobalParameter name{
        .name = std::string(broker::kClusterNameParameter),
        .value_json = json::serialize(json::value(Text(context.ClusterName())))};
    found.insert(found.begin(), std::make_shared<const cluster::GlobalParameter>(name));
  }
  return found;
}

std::optional<json::object> FindGlobal(const Context& context, const Request& request) {
  for (const auto& parameter : GlobalParameters(context, request)) {
    if (parameter->name == request.Argument("name")) return ToRow(*parameter);
  }
  return std::nullopt;
}

HttpResponse ListGlobalParameters(const Context& context, const Request& request) {
  const Globals found = GlobalParameters(context, request);
  return AnswerList(request, {.size = found.size(), .make = [&found](size_t row, const Columns&) {
                                return ToRow(*found[row]);
                              }});
}

HttpResponse GetGlobalParameter(const Context& context, const Request& request) {
  const std::optional<json::object> parameter = FindGlobal(context, request);
  return parameter ? AnswerObject(request, *parameter) : NotFound();
}

// The broker's own parameters identify the cluster and its messages, or choose the vhost of MQTT
// clients. So they concern all vhosts.
bool MayChangeGlobal(const Request& request, std::string_view name) {
  const bool is_own = name.starts_with("internal") || name == broker::kHistoryParameter ||
                      name == broker::kClusterNameParameter || name == cluster::kImportedDigest ||
                      cluster::BelongsToMigration(name) || name == "mqtt_default_vhosts" ||
                      name == "mqtt_port_to_vhost_mapping";
  return !is_own || request.IsAdministrator();
}

// Global parameters belong to no vhost, so all policymakers share one limit.
absl::Status CheckRoomForGlobal(const Context& context, const Request& request,
                                const cluster::GlobalParameter& wanted) {
  constexpr size_t kRecordBytes = 512;
  const uint64_t bytes_max = context.broker.core().catalog().default_quota() / 32;
  uint64_t bytes = kRecordBytes + wanted.value_json.size();
  for (const auto& each : GlobalParameters(context, request)) {
    if (each->name != wanted.name) bytes += kRecordBytes + each->value_json.size();
    if (each->name == wanted.name && each->value_json.size() >= wanted.value_json.size())
      return absl::OkStatus();
  }
  if (bytes <= bytes_max || request.IsAdministrator()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the global parameters would have more than ", bytes_max,
                   " bytes; delete some, or let an administrator set this one"));
}

HttpResponse PutGlobalParameter(const Context& context, const Request& request) {
  const std::string& name = request.Argument("name");
  if (!MayChangeGlobal(request, name)) return NotAuthorised("Not administrator user");
  Body body(request.http.body);
  const json::value* const value = body.Require("value");
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  const bool is_new = !FindGlobal(context, request);
  cluster::PutGlobalParameter put{{.name = name, .value_json = json::serialize(*value)}};
  absl::Status status = CheckRoomForGlobal(context, request, put.parameter);
  if (status.ok()) status = context.Submit(std::move(put));
  return status.ok() ? Empty(is_new ? 201 : 204) : Refused(status);
}

HttpResponse DeleteGlobalParameter(const Context& context, const Request& request) {
  const std::string& name = request.Argument("name");
  if (!MayChangeGlobal(request, name)) return NotAuthorised("Not administrator user");
  if (context.broker.topology()->FindGlobalParameter(name) == nullptr) return NotFound();
  const absl::Status status = context.Submit(cluster::DeleteGlobalParameter{.name = name});
  return status.ok() ? Empty(204) : Refused(status);
}

}  // namespace

bool IsHiddenParameter(const Request& request, std::string_view name) {
  return !request.IsAdministrator() && (cluster::BelongsToMigration(name) ||
                                        name.starts_with(cluster::kLinkPositionParameterPrefix));
}

json::object ParameterRow(const cluster::Parameter& parameter) {
  json::value value = cluster::ParseStoredJson(parameter.value_json);
  if (cluster::BelongsToMigration(parameter.name))
    value = cluster::WithoutUriSecretsIn(std::move(value));
  return {{"vhost", Text(parameter.vhost)},
          {"component", Text(parameter.component)},
          {"name", Text(parameter.name)},
          {"value", std::move(value)}};
}

void AddParameterRoutes(Routes* routes) {
  constexpr Access kPolicymaker = Access::kPolicymaker;
  routes->insert(routes->end(), {{"GET", "/api/parameters", kPolicymaker, ListParameters,
                                  "Parameters of all components"},
                                 {"GET", "/api/parameters/{component}", kPolicymaker,
                                  ListParameters, "Parameters of a component"},
                                 {"GET", "/api/parameters/{component}/{vhost}", kPolicymaker,
                                  ListParameters, "Parameters of a component in a virtual host"},
                                 {"GET", "/api/parameters/{component}/{vhost}/{name}", kPolicymaker,
                                  GetParameter, "One parameter"},
                                 {"PUT", "/api/parameters/{component}/{vhost}/{name}", kPolicymaker,
                                  PutParameter, "Sets a parameter: value"},
                                 {"DELETE", "/api/parameters/{component}/{vhost}/{name}",
                                  kPolicymaker, DeleteParameter, "Deletes a parameter"},
                                 {"GET", "/api/global-parameters", kPolicymaker,
                                  ListGlobalParameters, "All global parameters"},
                                 {"GET", "/api/global-parameters/{name}", kPolicymaker,
                                  GetGlobalParameter, "One global parameter"},
                                 {"PUT", "/api/global-parameters/{name}", kPolicymaker,
                                  PutGlobalParameter, "Sets a global parameter: value"},
                                 {"DELETE", "/api/global-parameters/{name}", kPolicymaker,
                                  DeleteGlobalParameter, "Deletes a global parameter"}});
}

}  // namespace warren::management
