// Routes for the nodes of the cluster.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cmath>
#include <utility>

#include "management/cluster_reports.h"
#include "management/list.h"
#include "management/numbers.h"
#include "management/route.h"

namespace warren::management {
namespace {

using net::HttpResponse;

// Returns the rows sorted by name. A node that is stopped or does not answer has only the fields
// from the catalog.
std::vector<json::object> NodeRows(const Context& context, const Request& request) {
  ClusterReport report =
      Collect(context, {.report = kNodeReport, .details = request.sample_ranges});
  std::vector<json::object> rows;
  for (json::value& row : report.rows) rows.push_back(std::move(row.get_object()));
  const broker::MemberList members = context.Nodes();
  for (const broker::MemberList::Node& node : members.nodes()) {
    const bool is_there = std::any_of(rows.begin(), rows.end(), [&](const json::object& row) {
      return members.Find(TextAt(row, "name")) == &node;
    });
    if (is_there) continue;
    rows.push_back({{"name", Text(node.name)},
                    {"type", "disc"},
                    {"running", false},
                    {"cluster_links", json::array()}});
  }
  std::sort(rows.begin(), rows.end(), [](const json::object& a, const json::object& b) {
    return TextAt(a, "name") < TextAt(b, "name");
  });
  return rows;
}

std::optional<json::object> FindNode(const Context& context, const Request& request) {
  const broker::MemberList members = context.Nodes();
  const broker::MemberList::Node* const node = members.Find(request.Argument("node"));
  if (node == nullptr) return std::nullopt;
  for (json::object& row : NodeRows(context, request)) {
    if (members.Find(TextAt(row, "name")) == node) return std::move(row);
  }
  return std::nullopt;
}

// Returns the node's memory in RabbitMQ's categories. Only the total is known, so it is counted as
// "other_system".
json::value MemoryOf(const json::object& node) {
  if (!node.contains("mem_used")) return "not_available";
  const auto used = static_cast<int64_t>(NumberAt(node, "mem_used"));
  json::object memory;
  for (const char* const part : {"connection_readers",
                                 "connection_writers",
                                 "connection_channels",
                                 "connection_other",
                                 "queue_procs",
                                 "quorum_queue_procs",
                                 "quorum_queue_dlx_procs",
                                 "stream_queue_procs",
                                 "stream_queue_replica_reader_procs",
                                 "stream_queue_coordinator_procs",
                                 "plugins",
                                 "metadata_store",
                                 "other_proc",
                                 "metrics",
                                 "mgmt_db",
                                 "mnesia",
                                 "quorum_ets",
                                 "metadata_store_ets",
                                 "other_ets",
                                 "binary",
                                 "msg_index",
                                 "code",
                                 "atom",
                                 "allocated_unused",
                                 "reserved_unallocated"}) {
    memory[part] = 0;
  }
  memory["other_system"] = used;
  memory["strategy"] = "rss";
  memory["total"] = json::object{{"rss", used}, {"allocated", used}, {"erlang", used}};
  return memory;
}

// Returns the result of MemoryOf() in percent of the total.
json::value RelativeMemoryOf(const json::object& node) {
  json::value memory = MemoryOf(node);
  if (!memory.is_object()) return memory;
  json::object& parts = memory.get_object();
  const double total = NumberAt(ObjectAt(parts, "total"), "rss");
  parts.erase("strategy");
  for (auto& part : parts) {
    const double share =
        total > 0 ? NumberAt(parts, {part.key().data(), part.key().size()}) / total : 0;
    part.value() = std::lround(share * 100);
  }
  parts["total"] = 100;
  return memory;
}

HttpResponse ListNodes(const Context& context, const Request& request) {
  return AnswerList(request, RowsOf(NodeRows(context, request)));
}

HttpResponse GetNode(const Context& context, const Request& request) {
  std::optional<json::object> node = FindNode(context, request);
  if (!node) return NotFound();
  if (request.query.IsTrue("memory")) (*node)["memory"] = MemoryOf(*node);
  return AnswerObject(request, *node);
}

// Adds the queues that have no replica on another node. Exclusive queues are omitted, because they
// are deleted with their connection.
void AddQueuesOnlyOn(const broker::MemberList::Node& node, const broker::Topology& topology,
                     json::array* rows) {
  topology.ForEachVhost([&](const broker::VhostView& vhost) {
    vhost.ForEachQueue([&](const broker::QueuePointer& queue) {
      if (queue->members.size() != 1 || queue->members.front() != node.record.node) return;
      if (queue->owner) return;
      rows->push_back(DescribeCritical({.type = std::string(cluster::QueueTypeName(queue->type)),
                                        .vhost = queue->vhost,
                                        .name = queue->name,
                                        .why = "has no other replica"}));
    });
  });
}

// Lists the queues that would be unavailable if the node stopped: quorum queues that would lose
// their majority, and queues without a replica on another node.
HttpResponse CheckStop(const Context& context, const Request& request) {
  const broker::MemberList members = context.Nodes();
  const broker::MemberList::Node* const node = members.Find(request.Argument("node"));
  if (node == nullptr) return NotFound();
  const auto critical = context.host.ListCritical(node->name);
  json::array queues;
  json::array missing;
  if (!critical.ok()) missing.push_back(Text(context.host.facts().name));
  for (const Host::Critical& each : critical.value_or(std::vector<Host::Critical>())) {
    if (each.type == "node") {
      missing.push_back(Text(each.name));
    } else {
      queues.push_back(DescribeCritical(each));
    }
  }
  AddQueuesOnlyOn(*node, *context.broker.topology(), &queues);
  const bool is_safe = queues.empty() && missing.empty();
  return Json(200, json::value(json::object{{"node", Text(node->name)},
                                            {"safe", is_safe},
                                            {"queues", std::move(queues)},
                                            {"nodes_without_answer", std::move(missing)}}));
}

HttpResponse GetNodeMemory(const Context& context, const Request& request) {
  const std::optional<json::object> node = FindNode(context, request);
  if (!node) return NotFound();
  return Json(200, json::value(json::object{{"memory", MemoryOf(*node)}}));
}

HttpResponse GetRelativeNodeMemory(const Context& context, const Request& request) {
  const std::optional<json::object> node = FindNode(context, request);
  if (!node) return NotFound();
  return Json(200, json::value(json::object{{"memory", RelativeMemoryOf(*node)}}));
}

// Returns an empty list, because logins are not counted for each source.
HttpResponse GetLoginSources(const Context& context, const Request& request) {
  const bool is_known = context.Nodes().Find(request.Argument("node")) != nullptr;
  return is_known ? JsonText(200, "[]") : NotFound();
}

HttpResponse GetLogins(const Context& context, const Request& request) {
  const broker::MemberList members = context.Nodes();
  const broker::MemberList::Node* const node = members.Find(request.Argument("node"));
  if (node == nullptr) return NotFound();
  for (const json::value& row : Collect(context, {.report = kTotalsReport}).rows) {
    const json::object& totals = row.get_object();
    if (members.Find(TextAt(totals, "node")) != node) continue;
    json::array rows;
    const json::object& logins = ObjectAt(totals, "logins");
    for (const auto& each : logins) {
      const json::string_view protocol = each.key();
      const json::array& counts = ArrayAt(logins, {protocol.data(), protocol.size()});
      const auto accepted = static_cast<int64_t>(NumberAt(counts, 0));
      const auto refused = static_cast<int64_t>(NumberAt(counts, 1));
      rows.push_back(json::object{{"protocol", protocol},
                                  {"auth_attempts", accepted + refused},
                                  {"auth_attempts_succeeded", accepted},
                                  {"auth_attempts_failed", refused}});
    }
    return Json(200, json::value(std::move(rows)));
  }
  return NotFound();
}

HttpResponse ResetLogins(const Context& context, const Request& request) {
  const bool is_known = context.Nodes().Find(request.Argument("node")) != nullptr;
  return is_known ? Empty(204) : NotFound();
}

}  // namespace

void AddNodeRoutes(Routes* routes) {
  routes->insert(routes->end(),
                 {{"GET", "/api/nodes", Access::kMonitoring, ListNodes, "All nodes"},
                  {"GET", "/api/nodes/{node}", Access::kMonitoring, GetNode, "One node"},
                  {"GET", "/api/auth/attempts/{node}", Access::kMonitoring, GetLogins,
                   "Logins to a node, for each protocol"},
                  {"DELETE", "/api/auth/attempts/{node}", Access::kAdministrator, ResetLogins,
                   "Has no effect: the statistics cannot be reset"},
                  {"GET", "/api/auth/attempts/{node}/source", Access::kMonitoring, GetLoginSources,
                   "Always empty: logins are not counted for each source"},
                  {"DELETE", "/api/auth/attempts/{node}/source", Access::kAdministrator,
                   ResetLogins, "Has no effect: the statistics cannot be reset"},
                  {"GET", "/api/nodes/{node}/memory", Access::kMonitoring, GetNodeMemory,
                   "Memory use of a node"},
                  {"GET", "/api/nodes/{node}/memory/relative", Access::kMonitoring,
                   GetRelativeNodeMemory, "Memory use of a node, in percent"},
                  {"GET", "/api/nodes/{node}/stop-check", Access::kMonitoring, CheckStop,
                   "Queues that would be unavailable if the node stopped. Not in RabbitMQ"}});
}

}  // namespace warren::management
