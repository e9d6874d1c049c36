// Routes for the cluster's overview.
#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <string>
#include <utility>

#include "base/rabbitmq_version.h"
#include "broker/settings/cluster_name.h"
#include "cluster/parameters/json_text.h"
#include "management/http/body.h"
#include "management/json/exchange_types.h"
#include "management/json/queue_rows.h"
#include "management/json/versions.h"
#include "management/list.h"
#include "management/route.h"
#include "operations/queues/replicas.h"
#include "operations/reporter.h"

namespace warren::management {
namespace {

using net::HttpResponse;

// Returns the global parameter cluster_tags, which operators can set.
json::value ClusterTags(const Context& context) {
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const cluster::GlobalParameter* const tags = topology->FindGlobalParameter("cluster_tags");
  if (tags == nullptr) return json::object();
  json::value value = cluster::ParseStoredJson(tags->value_json);
  return value.is_object() ? value : json::object();
}

// Returns the fields that all users may see.
json::object CommonFields(const Context& context) {
  const operations::NodeFacts& facts = context.host.facts();
  json::object overview;
  overview["management_version"] = base::kRabbitMqVersion;
  PutVersions(&overview);
  overview["product_name"] = "Warren";
  overview["product_version"] = Text(facts.version);
  overview["cluster_name"] = Text(context.ClusterName());
  const std::string why_not_ready = context.host.WhyNotReady();
  if (!why_not_ready.empty()) overview["why_not_ready"] = Text(why_not_ready);
  const std::string why_not_operable = context.host.WhyNotOperable();
  if (!why_not_operable.empty()) overview["why_not_operable"] = Text(why_not_operable);
  const cluster::SiteRole role = context.broker.topology()->site().role;
  if (role != cluster::SiteRole::kAlone) overview["site_role"] = Text(cluster::SiteRoleName(role));
  overview["rates_mode"] = "basic";
  overview["disable_stats"] = !facts.has_statistics;
  overview["enable_queue_totals"] = false;
  overview["require_definition_json_extension"] = false;
  overview["is_op_policy_updating_enabled"] = !facts.locks_operator_policies;
  overview["statistics_db_event_queue"] = 0;
  overview["default_queue_type"] =
      Text(cluster::QueueTypeName(context.broker.config().clients.default_queue_type));
  overview["cluster_tags"] = ClusterTags(context);
  overview["node_tags"] = json::object();
  overview["exchange_types"] =
      ExchangeTypes([&](std::string_view plugin) { return context.host.IsPluginEnabled(plugin); });
  // The ages of samples that charts can show, in seconds.
  overview["sample_retention_policies"] =
      json::object{{"global", json::array{600, 3600, 28'800, 86'400}},
                   {"basic", json::array{600, 3600}},
                   {"detailed", json::array{600}}};
  return overview;
}

struct Sums {
  Counters messages;
  operations::QueueTotals queues;
  uint64_t connections = 0;
  uint64_t channels = 0;
};

// Without monitoring rights, users only see the totals of their vhosts, and their own clients.
Sums OwnSums(const Context& context, const Request& request, const VisibleVhosts& visible) {
  Sums sums;
  const operations::QueueFigures figures = FiguresFor(context, request);
  sums.queues =
      operations::TotalsOfVhosts(figures, context.statistics.CurrentlyExpected(), visible.vhosts());
  for (const broker::VhostView* const vhost : visible.vhosts())
    figures.AddTraffic(*vhost, &sums.messages);
  const auto count_own = [&request](const auto& rows) {
    return static_cast<uint64_t>(std::count_if(rows.begin(), rows.end(), [&](const auto& each) {
      return request.Owns(each.row()) && !each.row().vhost().empty();
    }));
  };
  sums.connections = count_own(context.AskAll(Question::CONNECTIONS).all.connections());
  sums.channels = count_own(context.AskAll(Question::CHANNELS).all.channels());
  return sums;
}

HttpResponse GetOverview(const Context& context, const Request& request) {
  json::object overview = CommonFields(context);
  const VisibleVhosts visible(context, request);
  const operations::ClusterReport totals = context.AskAll(Question::TOTALS, request.sample_ranges);
  Sums sums;
  sums.queues = operations::TotalsOfCluster(totals.all);
  Counters churn;
  json::array listeners;
  json::array contexts;
  std::optional<double> confirm_ms;  // Of the slowest node.
  for (const reports::Node& node : totals.all.nodes()) {
    operations::Add(node.churn(), &churn);
    operations::Add(node.messages(), &sums.messages);
    sums.connections += node.connections();
    sums.channels += node.channels();
    PutListeners(node, &listeners, &contexts);
    if (node.load().has_confirm_latency_ms())
      confirm_ms = std::max(confirm_ms.value_or(0), node.load().confirm_latency_ms());
  }
  if (confirm_ms) overview["confirm_latency_ms"] = *confirm_ms;
  if (request.MayMonitor()) {
    overview["node"] = Text(context.name());
    overview["listeners"] = std::move(listeners);
    overview["contexts"] = std::move(contexts);
  } else {
    sums = OwnSums(context, request, visible);
  }
  uint64_t queues = 0;
  uint64_t exchanges = 0;
  for (const broker::VhostView* const vhost : visible.vhosts()) {
    queues += vhost->queue_count();
    exchanges += vhost->exchange_count();
  }
  const bool knows_clients = !context.missing->HasAny(Absence::kSilent);
  overview["churn_rates"] = knows_clients ? ToJson(churn) : json::object();
  overview["message_stats"] = knows_clients ? ToJson(sums.messages) : json::object();
  overview["queue_totals"] = ToJson(sums.queues);
  json::object objects;
  if (knows_clients) objects = {{"connections", sums.connections}, {"channels", sums.channels}};
  objects["queues"] = queues;
  objects["exchanges"] = exchanges;
  if (sums.queues.consumers) objects["consumers"] = *sums.queues.consumers;
  overview["object_totals"] = std::move(objects);
  if (context.missing->HasAny(Absence::kDown))
    overview["missing_nodes"] = Texts(context.missing->Names(Absence::kDown));
  return AnswerObject(request, overview);
}

HttpResponse GetVersion(const Context&, const Request&) {
  return Json(200, json::value(base::kRabbitMqVersion));
}

HttpResponse GetClusterName(const Context& context, const Request&) {
  return Json(200, json::value(json::object{{"name", Text(context.ClusterName())}}));
}

HttpResponse PutClusterName(const Context& context, const Request& request) {
  Body body(request.http.body);
  const std::string name = body.RequireText("name");
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  if (name.empty() || name.size() > 255) {
    return BadRequest("the cluster name must have 1 to 255 bytes");
  }
  const absl::Status status = context.Submit(broker::NameCluster(name));
  return status.ok() ? Empty(204) : Refused(status);
}

// Returns the names of scripts in RabbitMQ's web UI. Tools use them to detect plugins.
HttpResponse GetExtensions(const Context& context, const Request&) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 5> kScripts = {
      {{"rabbitmq_management", "dispatcher.js"},
       {"rabbitmq_federation_management", "federation.js"},
       {"rabbitmq_shovel_management", "shovel.js"},
       {"rabbitmq_stream_management", "stream.js"},
       {"rabbitmq_tracing", "tracing.js"}}};
  json::array extensions;
  for (const auto& [plugin, script] : kScripts) {
    if (!context.host.IsPluginEnabled(plugin)) continue;
    extensions.push_back(json::object{{"javascript", Text(script)}});
  }
  return Json(200, json::value(std::move(extensions)));
}

// Has no effect, because the statistics cannot be reset.
HttpResponse ResetStatistics(const Context& context, const Request& request) {
  for (const auto& [name, node] : request.arguments) {
    if (context.Nodes().Find(node) == nullptr) return NotFound();
  }
  return Empty(204);
}

HttpResponse GetConfiguration(const Context& context, const Request&) {
  HttpResponse response;
  response.body = context.host.Configuration();
  response.headers.Add("content-type", "text/plain; charset=utf-8");
  return response;
}

HttpResponse Rebalance(const Context& context, const Request&) {
  const absl::Status status = operations::Rebalance(context, {}).status();
  return status.ok() ? Empty(204) : Refused(status);
}

}  // namespace

void AddOverviewRoutes(Routes* routes) {
  routes->insert(
      routes->end(),
      {{"GET", "/api/overview", Access::kManagement, GetOverview, "Totals, rates and versions"},
       {"GET", "/api/version", Access::kPublic, GetVersion, "The version of this API"},
       {"GET", "/api/cluster-name", Access::kManagement, GetClusterName, "The cluster's name"},
       {"PUT", "/api/cluster-name", Access::kAdministrator, PutClusterName, "Renames the cluster"},
       {"GET", "/api/extensions", Access::kManagement, GetExtensions,
        "Plugins of RabbitMQ's web UI whose functions are available"},
       {"GET", "/api/config/effective", Access::kAdministrator, GetConfiguration,
        "The node's configuration, with the origin of each value and without secrets",
        "text/plain"},
       {"DELETE", "/api/reset", Access::kAdministrator, ResetStatistics,
        "Has no effect: the statistics cannot be reset"},
       {"DELETE", "/api/reset/{node}", Access::kAdministrator, ResetStatistics,
        "Has no effect: the statistics cannot be reset"},
       {"POST", "/api/rebalance/queues", Access::kAdministrator, Rebalance,
        "Distributes the leaders of quorum queues and streams evenly over the nodes"}});
}

}  // namespace warren::management
