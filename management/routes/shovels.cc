// The state of shovels. Their definitions are runtime parameters, which parameters.cc changes.
#include "shovel/shovels.h"

#include <boost/json/serialize.hpp>
#include <utility>

#include "amqp/uri.h"
#include "cluster/parameters/component.h"
#include "cluster/parameters/link_control.h"
#include "cluster/parameters/shovel.h"
#include "management/http/body.h"
#include "management/json/queue_rows.h"
#include "management/list.h"
#include "management/route.h"
#include "management/routes/parameters.h"
#include "operations/status/links.h"
#include "shovel/shovel_status.h"

namespace warren::management {
namespace {

using net::HttpResponse;
std::shared_ptr<const cluster::Parameter> FindDefinition(const Context& context,
                                                         const Request& request) {
  if (IsHiddenParameter(request, request.Argument("name"))) return nullptr;
  return operations::FindShovel(context, request.Argument("vhost"), request.Argument("name"));
}

// Returns the shovels that the user may see; if the path has a vhost, only those of this vhost. As
// in RabbitMQ, administrators and monitoring users need permissions in the vhost of a shovel, too.
// Static shovels have no vhost, and only administrators see them.
std::vector<json::object> Shovels(const Context& context, const Request& request) {
  std::vector<json::object> rows;
  const auto is_wanted = [&](const std::string& vhost) {
    for (const auto& [argument, value] : request.arguments) {
      if (argument == "vhost" && value != vhost) return false;
    }
    return vhost.empty() ? request.IsAdministrator() : MayEnter(context, request, vhost);
  };
  const reports::Report report = operations::ListLinks(context, shovel::kComponent);
  for (const reports::Link& link : report.links()) {
    if (IsHiddenParameter(request, link.name())) continue;
    const std::string& vhost = link.shovel().vhost();
    // A shovel that was deleted may still be running.
    const bool exists =
        vhost.empty() || operations::FindShovel(context, vhost, link.name()) != nullptr;
    if (exists && is_wanted(vhost)) rows.push_back(ParseObject(link.description().text()));
  }
  return rows;
}

HttpResponse ListShovels(const Context& context, const Request& request) {
  return AnswerList(request, RowsOf(Shovels(context, request)));
}

// `uris`: a URI or a list of URIs.
void RemoveCredentials(json::value* uris) {
  if (json::array* const list = uris->if_array()) {
    for (json::value& each : *list) RemoveCredentials(&each);
  } else if (const json::string* const uri = uris->if_string()) {
    *uris = Text(amqp::WithoutCredentials({uri->data(), uri->size()}));
  }
}

// Returns the definition, not the state. Monitoring users may not see its passwords.
HttpResponse GetShovel(const Context& context, const Request& request) {
  const std::shared_ptr<const cluster::Parameter> definition = FindDefinition(context, request);
  if (definition == nullptr || !MayEnter(context, request, definition->vhost)) return NotFound();
  json::object row = ParameterRow(*definition);
  json::object& value = row["value"].as_object();
  for (const char* const key : {"src-uri", "dest-uri"}) {
    if (json::value* const uris = value.if_contains(key)) RemoveCredentials(uris);
  }
  return AnswerObject(request, row);
}

HttpResponse DeleteShovel(const Context& context, const Request& request) {
  const std::shared_ptr<const cluster::Parameter> definition = FindDefinition(context, request);
  if (definition == nullptr) return Empty(204);  // As in RabbitMQ, a deletion can be repeated.
  const auto keys = cluster::ParseShovel(*definition);
  if (keys.ok() && keys->is_internal) {
    return Failure(405, "not_allowed", Text("Protected: the shovel is internal"));
  }
  const absl::Status status =
      context.Submit(cluster::DeleteParameter{.vhost = request.Argument("vhost"),
                                              .component = shovel::kComponent,
                                              .name = request.Argument("name")});
  return status.ok() ? Empty(204) : Refused(status);
}

HttpResponse RestartShovel(const Context& context, const Request& request) {
  if (FindDefinition(context, request) == nullptr) return NotFound();
  const auto restarted = operations::RestartLink(context, {.component = shovel::kComponent,
                                                           .vhost = request.Argument("vhost"),
                                                           .name = request.Argument("name")});
  return restarted.ok() ? Empty(204) : Refused(restarted.status());
}

// Pauses a shovel or limits its rate, by changing one key of its definition.
HttpResponse ChangeShovel(const Context& context, const Request& request) {
  const std::shared_ptr<const cluster::Parameter> definition = FindDefinition(context, request);
  const std::string& key = request.Argument("key");
  const bool is_known = key == cluster::kPausedKey || key == cluster::kRateLimitKey;
  if (definition == nullptr || !is_known) return NotFound();
  Body body(request.http.body);
  const json::value* const value = body.Require("value");
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  const absl::Status status =
      context.broker.ChangeParameterKey({.vhost = definition->vhost,
                                         .component = definition->component,
                                         .name = definition->name,
                                         .key = key,
                                         .value_json = json::serialize(*value)},
                                        context.auditor);
  return status.ok() ? Empty(204) : Refused(status);
}

}  // namespace

void AddShovelRoutes(Routes* routes) {
  constexpr Access kMonitoring = Access::kMonitoring;
  constexpr Access kPolicymaker = Access::kPolicymaker;
  routes->insert(
      routes->end(),
      {{"GET", "/api/shovels", kMonitoring, ListShovels, "The state of all shovels"},
       {"GET", "/api/shovels/{vhost}", kMonitoring, ListShovels, "Shovels of a virtual host"},
       {"GET", "/api/shovels/vhost/{vhost}/{name}", kMonitoring, GetShovel,
        "The definition of a shovel, without passwords"},
       {"DELETE", "/api/shovels/vhost/{vhost}/{name}", kPolicymaker, DeleteShovel,
        "Deletes a dynamic shovel, if it exists"},
       {"DELETE", "/api/shovels/vhost/{vhost}/{name}/restart", kPolicymaker, RestartShovel,
        "Restarts a shovel"},
       {"PUT", "/api/shovels/vhost/{vhost}/{name}/{key}", kPolicymaker, ChangeShovel,
        "Sets the key paused (true or false) or rate-limit (messages per second): value"}});
}

}  // namespace warren::management
