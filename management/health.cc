// Routes for health checks: status 200 if the check succeeds, otherwise 503 with the reason.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/text.h"
#include "cluster/catalog/pattern.h"
#include "management/cluster_reports.h"
#include "management/local_client.h"
#include "management/numbers.h"
#include "management/queue_rows.h"
#include "management/route.h"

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

// ---- Alarms -------------------------------------------------------------------------------------

json::array AlarmsIn(const json::array& totals) {
  json::array alarms;
  for (const json::value& row : totals) {
    for (const auto& alarm : ObjectAt(row.get_object(), "alarms")) {
      if (alarm.value() != json::value(true)) continue;
      alarms.push_back(json::object{{"node", Text(TextAt(row.get_object(), "node"))},
                                    {"resource", alarm.key()}});
    }
  }
  return alarms;
}

HttpResponse CheckAlarms(const Context& context, const Request&) {
  json::array alarms = AlarmsIn(Collect(context, {.report = kTotalsReport}).rows);
  if (alarms.empty()) return Ok();
  return Failed("There are alarms in effect in the cluster", {{"alarms", std::move(alarms)}});
}

HttpResponse CheckLocalAlarms(const Context& context, const Request&) {
  json::array alarms = AlarmsIn(context.reporter.Report({.report = kTotalsReport}));
  if (alarms.empty()) return Ok();
  return Failed("There are alarms in effect on the node", {{"alarms", std::move(alarms)}});
}

// ---- Listeners ----------------------------------------------------------------------------------

HttpResponse CheckPort(const Context& context, const Request& request) {
  int port = 0;
  if (!absl::SimpleAtoi(request.Argument("port"), &port)) return BadRequest("Invalid port");
  json::array ports;
  for (const ListenerFacts& listener : context.host.Listeners()) {
    if (listener.port == port) return Ok({{"port", port}});
    ports.push_back(listener.port);
  }
  return Failed("No active listener", {{"missing", port}, {"ports", std::move(ports)}});
}

// Returns the name of the protocol in ListenerFacts. Some protocols have several names.
std::string ProtocolNamed(std::string_view name) {
  std::string lower = absl::AsciiStrToLower(base::Text(name));
  std::string plain = lower;
  std::erase_if(plain, [](char c) { return c == '-' || c == '_' || c == '.'; });
  const auto is_one_of = [&plain](std::initializer_list<const char*> names) {
    return std::count(names.begin(), names.end(), plain) > 0;
  };
  if (is_one_of({"amqp091", "amqp10"})) return "amqp";
  if (is_one_of({"amqps"})) return "amqp/ssl";
  if (is_one_of({"http1", "http11", "httpapi", "management", "managementui", "ui"})) return "http";
  if (is_one_of({"cli", "distribution"})) return "clustering";
  if (is_one_of({"prometheus"})) return "http/prometheus";
  return lower;
}

HttpResponse CheckProtocols(const Context& context, const Request& request) {
  json::array missing;
  json::array protocols;
  const std::vector<ListenerFacts> listeners = context.host.Listeners();
  for (const ListenerFacts& listener : listeners) protocols.push_back(Text(listener.protocol));
  const std::vector<std::string> wanted = absl::StrSplit(request.Argument("protocols"), ',');
  for (const std::string& name : wanted) {
    const std::string protocol = ProtocolNamed(name);
    const bool is_there =
        std::any_of(listeners.begin(), listeners.end(),
                    [&](const ListenerFacts& each) { return each.protocol == protocol; });
    if (!is_there) missing.push_back(Text(protocol));
  }
  if (missing.empty()) return Ok({{"protocols", std::move(protocols)}});
  return Failed("No active listener",
                {{"missing", std::move(missing)}, {"protocols", std::move(protocols)}});
}

std::optional<absl::Duration> SpanOf(const std::string& count, const std::string& unit) {
  int64_t number = 0;
  if (!absl::SimpleAtoi(count, &number) || number < 0 || number > 100'000) return std::nullopt;
  const absl::Duration day = absl::Hours(24);
  if (unit == "days") return number * day;
  if (unit == "weeks") return number * 7 * day;
  if (unit == "months") return number * 30 * day;
  if (unit == "years") return number * 365 * day;
  return std::nullopt;
}

HttpResponse CheckCertificates(const Context& context, const Request& request) {
  const auto within = SpanOf(request.Argument("within"), request.Argument("unit"));
  if (!within) {
    return BadRequest("Time unit not recognised. Supported units: days, weeks, months, years.");
  }
  const absl::Time limit = context.clock.WallNow() + *within;
  const auto text = [](absl::Time time) {
    return Text(absl::FormatTime("%Y-%m-%d %H:%M:%S", time, absl::UTCTimeZone()));
  };
  json::array expired;
  for (const CertificateFacts& each : context.host.Certificates()) {
    const bool authority_expires = each.authority_expires && *each.authority_expires < limit;
    if (each.expires >= limit && !authority_expires) continue;
    json::object row{{"node", Text(context.host.facts().name)},
                     {"protocol", Text(each.listener.protocol)},
                     {"interface", Text(each.listener.ip_address)},
                     {"port", each.listener.port},
                     {"certfile", Text(each.file)},
                     {"cacertfile", Text(each.authority_file)}};
    row["certfile_expires_on"] =
        each.expires < limit ? json::array{text(each.expires)} : json::array();
    row["cacertfile_expires_on"] =
        authority_expires ? json::array{text(*each.authority_expires)} : json::array();
    expired.push_back(std::move(row));
  }
  if (expired.empty()) return Ok();
  return Failed("Certificates expiring", {{"expired", std::move(expired)}});
}

// ---- Queues and vhosts --------------------------------------------------------------------------

HttpResponse CheckCritical(const Context& context, const Request& request) {
  // A single node has no other members that could keep a majority.
  if (context.Nodes().nodes().size() == 1) return Ok({{"reason", "single node cluster"}});
  const auto critical = context.host.ListCritical(context.host.facts().name);
  if (!critical.ok()) return Failed(std::string(critical.status().message()));
  if (critical->empty()) return Ok();
  json::array queues;
  for (const Host::Critical& each : *critical) {
    if (each.vhost.empty() || MaySee(context, request, each.vhost)) {
      queues.push_back(DescribeCritical(each));
    }
  }
  return Failed(
      "There are quorum queues that would lose their quorum if the target node is shut down",
      {{"queues", std::move(queues)}});
}

// Fails if a quorum queue with a matching name has no leader. `vhost` empty: all vhosts.
HttpResponse CheckLeaders(const Context& context, const Request& request, std::string_view vhost,
                          const std::string& pattern) {
  const auto compiled = cluster::Pattern::Compile(pattern);
  if (!compiled.ok()) return BadRequest("invalid regular expression");
  const QueueReports reports(context, request);
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  json::array queues;
  std::optional<HttpResponse> refusal;
  cluster::PatternBudget budget = cluster::PatternBudget::ForNames(0);
  topology->ForEachVhost([&](const broker::VhostView& view) {
    if (!vhost.empty() && view.record().name != vhost) return;
    // Even the result of a pattern would reveal names.
    if (!MaySee(context, request, view.record().name)) return;
    view.ForEachQueue([&](const broker::QueuePointer& queue) {
      if (queue->type != cluster::QueueType::kQuorum || reports.Find(*queue) != nullptr) return;
      const cluster::Pattern::Result result = (*compiled)->Compare(queue->name, &budget);
      if (result == cluster::Pattern::Result::kAborted) {
        refusal = BadRequest("the regular expression takes too long");
      }
      if (result != cluster::Pattern::Result::kMatch) return;
      queues.push_back(json::object{
          {"name", Text(queue->name)},
          {"readable_name",
           Text(absl::StrCat("queue '", queue->name, "' in vhost '", queue->vhost, "'"))},
          {"virtual_host", Text(queue->vhost)},
          {"type", "quorum"}});
    });
  });
  if (refusal) return *std::move(refusal);
  if (queues.empty()) return Ok();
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

// Used for checks of faults that cannot occur in Warren. For example, a vhost cannot be down while
// the node runs.
HttpResponse AlwaysSucceed(const Context&, const Request&) { return Ok(); }

// ---- The node -----------------------------------------------------------------------------------

HttpResponse CheckIsInService(const Context& context, const Request&) {
  const std::string why_not = context.host.WhyNotReady();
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

// `totals`: a node's row in the totals report.
HttpResponse CheckTotals(const json::value& totals) {
  const std::string why_not = TextAt(totals.get_object(), "why_not_ready");
  if (!why_not.empty()) return Failed(why_not);
  json::array alarms = AlarmsIn(json::array(1, totals));
  if (alarms.empty()) return Ok();
  return Failed("There are alarms in effect on the node", {{"alarms", std::move(alarms)}});
}

HttpResponse CheckThreads(const Context& context, const Request&) {
  const std::string why_stuck = context.host.WhyStuck();
  return why_stuck.empty() ? Ok() : Failed(why_stuck);
}

HttpResponse CheckThisNode(const Context& context, const Request& request) {
  // The report would wait for a stuck event loop.
  if (HttpResponse threads = CheckThreads(context, request); threads.status != 200) return threads;
  return CheckTotals(context.reporter.Report({.report = kTotalsReport}).front());
}

HttpResponse CheckNamedNode(const Context& context, const Request& request) {
  const broker::MemberList members = context.Nodes();
  const broker::MemberList::Node* const node = members.Find(request.Argument("node"));
  if (node == nullptr) return NotFound();
  for (const json::value& row : Collect(context, {.report = kTotalsReport}).rows) {
    if (members.Find(TextAt(row.get_object(), "node")) == node) return CheckTotals(row);
  }
  return Failed(absl::StrCat("The node ", node->name, " is stopped or does not answer"));
}

// Succeeds if the user can open a channel.
HttpResponse TestAliveness(const Context& context, const Request& request) {
  LocalClient client(&context.broker, request.peer);
  const auto refusal = client.Open(request.caller, request.Argument("vhost"));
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
  add("/api/health/checks/virtual-hosts", kUsers, AlwaysSucceed, "All virtual hosts are running");
  add("/api/health/checks/node-is-quorum-critical", kUsers, CheckCritical,
      "The catalog and all quorum queues keep a majority without this node");
  add("/api/health/checks/node-is-mirror-sync-critical", kUsers, AlwaysSucceed,
      "Always succeeds: there are no mirrored queues");
  add("/api/health/checks/quorum-queues-without-elected-leaders/all-vhosts", kUsers,
      CheckAllLeaders, "All quorum queues that the user may see have a leader");
  add("/api/health/checks/quorum-queues-without-elected-leaders/all-vhosts/pattern/{pattern}",
      kUsers, CheckAllLeadersLike, "All quorum queues with a matching name have a leader");
  add("/api/health/checks/quorum-queues-without-elected-leaders/vhost/{vhost}",
      Access::kVhostVisible, CheckVhostLeaders,
      "All quorum queues of a virtual host have a leader");
  add("/api/health/checks/quorum-queues-without-elected-leaders/vhost/{vhost}/pattern/{pattern}",
      Access::kVhostVisible, CheckVhostLeadersLike,
      "All quorum queues of a virtual host with a matching name have a leader");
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
      "A client can open a channel in the virtual host");
}

}  // namespace warren::management
