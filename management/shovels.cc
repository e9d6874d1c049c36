// The state of shovels. Their definitions are runtime parameters, which parameters.cc changes.
#include "shovel/shovels.h"

#include <set>
#include <utility>

#include "amqp/uri.h"
#include "cluster/parameters/component.h"
#include "cluster/parameters/link_control.h"
#include "cluster/parameters/shovel.h"
#include "management/body.h"
#include "management/cluster_reports.h"
#include "management/list.h"
#include "management/numbers.h"
#include "management/parameters.h"
#include "management/queue_rows.h"
#include "management/route.h"
#include "shovel/shovel_status.h"

namespace warren::management {
namespace {

using net::HttpResponse;
using ShovelKey = std::pair<std::string, std::string>;  // Vhost and name.

std::shared_ptr<const cluster::Parameter> FindDefinition(const Context& context,
                                                         const std::string& vhost,
                                                         const std::string& name) {
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const view = topology->FindVhost(vhost);
  if (view == nullptr) return nullptr;
  return {topology, view->FindParameter(shovel::kComponent, name)};
}
std::shared_ptr<const cluster::Parameter> FindDefinition(const Context& context,
                                                         const Request& request) {
  return FindDefinition(context, request.Argument("vhost"), request.Argument("name"));
}

// Returns the shovels that the user may see; if the path has a vhost, only those of this vhost. As
// in RabbitMQ, administrators and monitoring users need permissions in the vhost of a shovel, too.
// Static shovels have no vhost, and only administrators see them.
std::vector<json::object> Shovels(const Context& context, const Request& request) {
  std::vector<json::object> rows;
  std::set<ShovelKey> found;
  const auto is_wanted = [&](const std::string& vhost) {
    for (const auto& [argument, value] : request.arguments) {
      if (argument == "vhost" && value != vhost) return false;
    }
    return vhost.empty() ? request.IsAdministrator() : MayEnter(context, request, vhost);
  };
  ClusterReport report = Collect(context, {.report = kShovelsReport});
  for (json::value& row : report.rows) {
    json::object& shovel = row.as_object();
    ShovelKey key(TextAt(shovel, "vhost"), TextAt(shovel, "name"));
    if (!is_wanted(key.first)) continue;
    const bool is_static = key.first.empty();
    // A shovel that was deleted may still be running.
    if (!is_static && FindDefinition(context, key.first, key.second) == nullptr) continue;
    found.insert(std::move(key));
    rows.push_back(std::move(shovel));
  }
  // Adds the shovels that no node runs at the moment.
  const VisibleVhosts visible(context, request);
  for (const broker::VhostView* const vhost : visible.vhosts()) {
    if (!is_wanted(vhost->record().name)) continue;
    vhost->ForEachParameter(shovel::kComponent, [&](const cluster::Parameter& definition) {
      if (found.contains(ShovelKey(definition.vhost, definition.name))) return;
      rows.push_back(
          shovel::StartingJson(definition, context.host.facts().name, context.clock.WallNow()));
    });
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
      context.broker.Submit(cluster::DeleteParameter{.vhost = request.Argument("vhost"),
                                                     .component = shovel::kComponent,
                                                     .name = request.Argument("name")});
  return status.ok() ? Empty(204) : Refused(status);
}

HttpResponse RestartShovel(const Context& context, const Request& request) {
  if (FindDefinition(context, request) == nullptr) return NotFound();
  Collect(context, {.report = kRestartLinkReport,
                    .details = {{"component", shovel::kComponent},
                                {"vhost", Text(request.Argument("vhost"))},
                                {"name", Text(request.Argument("name"))}}});
  return Empty(204);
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
                                         .value_json = json::serialize(*value)});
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
