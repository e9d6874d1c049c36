// Routes for health checks: status 200 if the check succeeds, otherwise 503 with the reason.
#include "operations/status/health.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/text/text.h"
#include "broker/local_client.h"
#include "cluster/catalog/pattern.h"
#include "management/json/queue_rows.h"
#include "management/route.h"
#include "operations/queues/mirrors.h"
#include "operations/reporter.h"

namespace warren::management {
namespace {

using net::HttpResponse;

HttpResponse Ok(json::object more = {}) {
  more["status"] = "ok";
  return Json(200, json::value(std::move(more)));
}

HttpResponse Failed(std::string_view reason, json::object more = {}) {
  more["status"] = "failed";
  more["reason"] = Text(reason);
  return Json(503, json::value(std::move(more)));
}

// A check also fails if a missing report hides its result.
HttpResponse Unknown(const Context& context, std::string_view what) {
  const Absence least =
      context.missing->HasAny(Absence::kChanging) ? Absence::kChanging : Absence::kDown;
  return Failed(std::string(context.missing->Check(least, what).message()),
                {{"missing_nodes", Texts(context.missing->Names(least))}});
}

// ---- Alarms -------------------------------------------------------------------------------------

template <typename Alarms>
HttpResponse JudgeAlarms(const Alarms& alarms, const char* where) {
  if (alarms.empty()) return Ok();
  json::array rows;
  for (const api::Alarm& each : alarms)
    rows.push_back(json::object{{"node", Text(each.node())}, {"resource", Text(each.resource())}});
  return Failed(absl::StrCat("There are alarms in effect ", where), {{"alarms", std::move(rows)}});
}

HttpResponse CheckAlarms(const Context& context, const Request&) {
  const std::vector<api::Alarm> alarms = operations::ListAlarms(context);
  if (alarms.empty() && context.missing->HasAny(Absence::kSilent))
    return Unknown(context, "The alarms of some nodes are unknown");
  return JudgeAlarms(alarms, "in the cluster");
}

HttpResponse CheckLocalAlarms(const Context& context, const Request&) {
  return JudgeAlarms(operations::OwnAlarms(context, context.statistics.CurrentTotals().alarms),
                     "on the node");
}

// ---- Listeners ----------------------------------------------------------------------------------

HttpResponse CheckPort(const Context& context, const Request& request) {
  uint32_t port = 0;
  if (!absl::SimpleAtoi(request.Argument("port"), &port)) return BadRequest("Invalid port");
  json::array ports;
  for (const api::Listener& listener : operations::OpenListeners(context)) {
    if (listener.port() == port) return Ok({{"port", port}});
    ports.push_back(listener.port());
  }
  return Failed("No active listener", {{"missing", port}, {"ports", std::move(ports)}});
}

HttpResponse CheckProtocols(const Context& context, const Request& request) {
  json::array missing;
  json::array protocols;
  const std::vector<api::Listener> listeners = operations::OpenListeners(context);
  for (const api::Listener& listener : listeners) protocols.push_back(Text(listener.protocol()));
  const std::vector<std::string> wanted = absl::StrSplit(request.Argument("protocols"), ',');
  for (const std::string& name : wanted) {
    const std::string protocol = operations::ProtocolNamed(name);
    const bool is_there =
        std::any_of(listeners.begin(), listeners.end(),
                    [&](const api::Listener& each) { return each.protocol() == protocol; });
    if (!is_there) missing.push_back(Text(protocol));
  }
  if (missing.empty()) return Ok({{"protocols", std::move(protocols)}});
  return Failed("No active listener",
                {{"missing", std::move(missing)}, {"protocols", std::move(protocols)}});
}

HttpResponse CheckCertificates(const Context& context, const Request& request) {
  const auto expiring = operations::ListExpiringCertificates(context, request.Argument("within"),
                                                             request.Argument("unit"));
  if (!expiring.ok())
    return BadRequest("Time unit not recognised. Supported units: days, weeks, months, years.");
  if (expiring->empty()) return Ok();
  json::array expired;
  for (const api::ExpiringCertificate& each : *expiring) {
    const api::Listener& listener = each.listener();
    json::object row{{"node", Text(listener.node())},
                     {"protocol", Text(listener.protocol())},
                     {"port", listener.port()},
                     {"certfile", Text(listener.certificate())},
                     {"cacertfile", Text(listener.ca_certificate())},
                     {"interface", Text(AddressOf(listener))},
                     {"certfile_expires_on", json::array()},
                     {"cacertfile_expires_on", json::array()}};
    row[each.is_authority() ? "cacertfile_expires_on" : "certfile_expires_on"]
        .get_array()
        .push_back(Text(each.expires().empty() ? "unreadable" : each.expires()));
    expired.push_back(std::move(row));
  }
  return Failed("Certificates expiring", {{"expired", std::move(expired)}});
}

// ---- Queues and vhosts --------------------------------------------------------------------------

HttpResponse CheckNotNeeded(const Context& context, const Request& request,
                            decltype(operations::ListCritical)* list, std::string_view reason) {
  // A single node has no other members that could keep a majority.
  if (context.Nodes().nodes().size() == 1) return Ok({{"reason", "single node cluster"}});
  const std::vector<api::CriticalQueue> critical = list(context, context.Self());
  if (critical.empty()) return Ok();
  json::array queues;
  for (const api::CriticalQueue& each : critical) {
    if (each.vhost().empty() || MaySee(context, request, each.vhost()))
      queues.push_back(ToJson(each));
  }
  return Failed(reason, {{"queues", std::move(queues)}});
}

HttpResponse CheckCritical(const Context& context, const Request& request) {
  return CheckNotNeeded(
      context, request, operations::ListCritical,
      "There are quorum queues that would lose their quorum if the target node is shut down");
}

HttpResponse CheckMirrorSyncCritical(const Context& context, const Request& request) {
  return CheckNotNeeded(context, request, operations::ListCriticalMirrored,
                        "There are classic mirrored queues without online synchronised mirrors");
}

// Fails if a replicated queue with a matching name has no leader. `vhost` empty: all vhosts.
HttpResponse CheckLeaders(const Context& context, const Request& request, std::string_view vhost,
                          const std::string& pattern) {
  const auto compiled = cluster::Pattern::Compile(pattern);
  if (!compiled.ok()) return BadRequest("invalid regular expression");
  const operations::QueueFigures figures(context);
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  json::array queues;
  bool has_unknown = false;
  std::optional<HttpResponse> refusal;
  cluster::PatternBudget budget = cluster::PatternBudget::ForNames(0);
  topology->ForEachVhost([&](const broker::VhostView& view) {
    if (!vhost.empty() && view.record().name != vhost) return;
    // Even the result of a pattern would reveal names.
    if (!MaySee(context, request, view.record().name)) return;
    view.ForEachQueue([&](const broker::QueuePointer& queue) {
      if (!queue->is_replicated() || figures.StateOf(*queue) != nullptr) return;
      const cluster::Pattern::Result result = (*compiled)->Compare(queue->name, &budget);
      if (result == cluster::Pattern::Result::kAborted) {
        refusal = BadRequest("the regular expression takes too long");
      }
      if (result != cluster::Pattern::Result::kMatch) return;
      if (figures.IsUnknown(*queue)) {
        has_unknown = true;
        return;
      }
      queues.push_back(json::object{
          {"name", Text(queue->name)},
          {"readable_name",
           Text(absl::StrCat("queue '", queue->name, "' in vhost '", queue->vhost, "'"))},
          {"virtual_host", Text(queue->vhost)},
          {"type", Text(queue->traits().name)}});
    });
  });
  if (refusal) return *std::move(refusal);
  if (queues.empty())
    return has_unknown ? Unknown(context, "The leaders of some queues are unknown") : Ok();
  return Failed("There are quorum queues without elected leaders", {{"queues", std::move(queues)}});
}

HttpResponse CheckAllLeaders(const Context& context, const Request& request) {
  return CheckLeaders(context, request, "", "");
}
HttpResponse CheckAllLeadersLike(const Context& context, const Request& request) {
  return CheckLeaders(context, request, "", request.Argument("pattern"));
}
HttpResponse CheckVhostLeaders(const Context& context, const Request& request) {
  return CheckLeaders(context, request, request.Argument("vhost"), "");
}
HttpResponse CheckVhostLeadersLike(const Context& context, const Request& request) {
  return CheckLeaders(context, request, request.Argument("vhost"), request.Argument("pattern"));
}

// ---- The node -----------------------------------------------------------------------------------

HttpResponse CheckIsInService(const Context& context, const Request&) {
  const std::string why_not = context.host.WhyNotReady();
  return why_not.empty() ? Ok() : Failed(why_not);
}

// The virtual hosts of a standby work, although it refuses clients.
HttpResponse CheckVirtualHosts(const Context& context, const Request&) {
  const std::string why_not = context.host.WhyNotOperable();
  return why_not.empty() ? Ok() : Failed(why_not);
}

HttpResponse CheckConnectionLimit(const Context& context, const Request&) {
  const auto limit = context.broker.config().limits.connections_max;
  if (!limit || context.broker.connections() < *limit) return Ok();
  return Failed("The node has reached its limit on connections");
}

HttpResponse CheckReadyForClients(const Context& context, const Request& request) {
  HttpResponse in_service = CheckIsInService(context, request);
  return in_service.status == 200 ? CheckConnectionLimit(context, request) : in_service;
}

HttpResponse CheckClusterSize(const Context& context, const Request&) {
  const broker::MemberList members = context.Nodes();
  const auto online = std::count_if(members.nodes().begin(), members.nodes().end(),
                                    [](const auto& node) { return node.is_up; });
  const uint32_t target = context.host.facts().target_nodes;
  if (online >= target) return Ok();
  return Failed(absl::StrCat("target cluster size not reached: ", online, " of ", target,
                             " nodes are online"),
                {{"online", online}, {"target", target}});
}

HttpResponse CheckMetadataStore(const Context& context, const Request&) {
  return context.broker.IsReady() ? Ok() : Failed("The metadata store is not initialized");
}

HttpResponse CheckMetadata(const Context& context, const Request& request) {
  if (context.broker.topology()->vhost_count() == 0) return Failed("The metadata store is empty");
  return CheckMetadataStore(context, request);
}

HttpResponse CheckThreads(const Context& context, const Request&) {
  const std::string why_stuck = operations::WhyThreadsWait(context);
  return why_stuck.empty() ? Ok() : Failed(why_stuck);
}

HttpResponse CheckThisNode(const Context& context, const Request& request) {
  // The report would wait for a stuck event loop.
  if (HttpResponse threads = CheckThreads(context, request); threads.status != 200) return threads;
  const std::string why_not = context.host.WhyNotReady();
  return why_not.empty() ? CheckLocalAlarms(context, request) : Failed(why_not);
}

HttpResponse CheckNamedNode(const Context& context, const Request& request) {
  const broker::MemberList members = context.Nodes();
  const broker::MemberList::Node* const node = members.Find(request.Argument("node"));
  if (node == nullptr) return NotFound();
  const operations::ClusterReport report = context.AskAll(Question::TOTALS);
  for (const reports::Node& each : report.all.nodes()) {
    if (each.name() != node->name) continue;
    return each.why_not_ready().empty() ? JudgeAlarms(each.alarms(), "on the node")
                                        : Failed(each.why_not_ready());
  }
  return Failed(absl::StrCat("The node ", node->name, " is stopped or does not answer"));
}

// Succeeds if the user can open a channel.
HttpResponse TestAliveness(const Context& context, const Request& request) {
  const std::string superseded = context.host.DescribeSecondCluster().why_superseded;
  if (!superseded.empty()) return Failed(superseded);
  if (const std::string why = context.host.WhyNotReady(); !why.empty()) return Failed(why);
  broker::LocalClient client = context.ClientOf(request, request.Argument("vhost"));
  broker::Refusal refusal = client.refusal();
  return refusal ? Failed(WithoutCode(refusal->text)) : Ok();
}

}  // namespace

void AddHealthRoutes(Routes* routes) {
  const auto add = [routes](std::string_view path, Access access, Handler handler,
                            std::string_view summary) {
    routes->push_back({"GET", path, access, handler, summary});
  };
  constexpr Access kUsers = Access::kManagement;
  add("/api/health/checks/alarms", kUsers, CheckAlarms, "No alarm is active in the cluster");
  add("/api/health/checks/local-alarms", kUsers, CheckLocalAlarms,
      "No alarm is active on this node");
  add("/api/health/checks/port-listener/{port}", kUsers, CheckPort, "A listener uses the port");
  add("/api/health/checks/protocol-listener/{protocols}", kUsers, CheckProtocols,
      "Each protocol of a comma-separated list has a listener");
  add("/api/health/checks/certificate-expiration/{within}/{unit}", kUsers, CheckCertificates,
      "No certificate expires within this number of days, weeks, months or years");
  add("/api/health/checks/virtual-hosts", kUsers, CheckVirtualHosts,
      "The node serves all virtual hosts");
  add("/api/health/checks/node-is-quorum-critical", kUsers, CheckCritical,
      "The catalog and all quorum queues and streams keep a majority without this node");
  add("/api/health/checks/node-is-mirror-sync-critical", kUsers, CheckMirrorSyncCritical,
      "All mirrored queues keep a majority of synchronised replicas without this node");
  add("/api/health/checks/quorum-queues-without-elected-leaders/all-vhosts", kUsers,
      CheckAllLeaders, "All quorum queues and streams that the user may see have a leader");
  add("/api/health/checks/quorum-queues-without-elected-leaders/all-vhosts/pattern/{pattern}",
      kUsers, CheckAllLeadersLike,
      "All quorum queues and streams with a matching name have a leader");
  add("/api/health/checks/quorum-queues-without-elected-leaders/vhost/{vhost}",
      Access::kVhostVisible, CheckVhostLeaders,
      "All quorum queues and streams of a virtual host have a leader");
  add("/api/health/checks/quorum-queues-without-elected-leaders/vhost/{vhost}/pattern/{pattern}",
      Access::kVhostVisible, CheckVhostLeadersLike,
      "All quorum queues and streams of a virtual host with a matching name have a leader");
  add("/api/health/checks/metadata-store/initialized", kUsers, CheckMetadataStore,
      "The catalog is available");
  add("/api/health/checks/metadata-store/initialized/with-data", kUsers, CheckMetadata,
      "The catalog is available and not empty");
  add("/api/health/checks/is-in-service", Access::kPublic, CheckIsInService,
      "The node accepts clients and is not in maintenance mode");
  add("/api/health/checks/below-node-connection-limit", Access::kPublic, CheckConnectionLimit,
      "The node has not reached its limit on connections");
  add("/api/health/checks/ready-to-serve-clients", Access::kPublic, CheckReadyForClients,
      "The node accepts clients and has not reached its limit on connections");
  add("/api/health/checks/reached-target-cluster-size", Access::kPublic, CheckClusterSize,
      "As many nodes are running as cluster_formation.target_cluster_size_hint says");
  add("/api/health/checks/threads", kUsers, CheckThreads,
      "The event loops and the thread of the links make progress. Not in RabbitMQ");
  add("/api/healthchecks/node", kUsers, CheckThisNode,
      "This node accepts clients, and has no alarm and no stuck thread");
  add("/api/healthchecks/node/{node}", kUsers, CheckNamedNode,
      "The node runs, accepts clients and has no alarm");
  add("/api/aliveness-test/{vhost}", Access::kVhost, TestAliveness,
      "The node is ready, and a client can open a channel in the virtual host");
}

}  // namespace warren::management
