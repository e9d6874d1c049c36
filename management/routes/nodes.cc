// Routes for the nodes of the cluster.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"

#include "management/json/exchange_types.h"
#include "management/json/row_json.h"
#include "management/json/versions.h"
#include "management/list.h"
#include "management/route.h"
#include "operations/status/health.h"

namespace warren::management {
namespace {

using net::HttpResponse;

void PutLoad(const api::NodeStatus::Load& load, json::object* row) {
  if (load.has_cpu_use()) (*row)["cpu_use"] = load.cpu_use();
  if (load.has_cpu_limit()) (*row)["cpu_limit"] = load.cpu_limit();
  if (load.has_cpu_throttled()) (*row)["cpu_throttled"] = load.cpu_throttled();
  if (load.has_cpu_waiting()) (*row)["cpu_waiting"] = load.cpu_waiting();
  if (load.has_loop_delay_ms()) (*row)["loop_delay_ms"] = load.loop_delay_ms();
  if (load.has_io_sync_avg_time()) (*row)["io_sync_avg_time"] = load.io_sync_avg_time();
  if (load.has_confirm_latency_ms()) (*row)["confirm_latency_ms"] = load.confirm_latency_ms();
  if (load.has_elections()) (*row)["elections"] = load.elections();
}

json::object NodeToJson(const reports::Node& node) {
  const api::NodeStatus::Runtime& runtime = node.runtime();
  const auto has_alarm = [&node](const char* resource) {
    return std::ranges::any_of(node.alarms(),
                               [&](const auto& each) { return each.resource() == resource; });
  };
  json::object row{{"name", Text(node.name())},
                   {"uptime", node.uptime_milliseconds()},
                   {"processors", node.processors()},
                   {"fd_total", node.descriptors_max()},
                   {"sockets_total", node.descriptors_max()},
                   {"mem_limit", node.memory_limit()},
                   {"disk_free_limit", node.disk_free_limit()},
                   {"type", "disc"},
                   {"running", true},
                   {"being_drained", runtime.in_maintenance()},
                   {"os_pid", Text(absl::StrCat(runtime.os_pid()))},
                   {"run_queue", 0},
                   {"proc_total", 1'048'576},
                   {"mem_alarm", has_alarm("memory")},
                   {"disk_free_alarm", has_alarm("disk")},
                   {"mem_calculation_strategy", "rss"},
                   {"cluster_links", json::array()},
                   {"rates_mode", "basic"},
                   {"net_ticktime", 60},
                   {"db_dir", Text(runtime.data_directory())},
                   {"config_files", Texts(runtime.config_files())},
                   {"log_files", Texts(runtime.log_files())},
                   {"exchange_types", ExchangeTypes([&node](std::string_view plugin) {
                      return absl::c_linear_search(node.plugins(), plugin);
                    })},
                   {"enabled_plugins", Texts(node.plugins())}};
  PutCounters(node.resources(), &row);
  PutCounters(node.churn(), &row);
  PutLoad(node.load(), &row);
  PutVersions(&row);
  json::array listeners;
  json::array contexts;
  PutListeners(node, &listeners, &contexts);
  row["listeners"] = std::move(listeners);
  row["contexts"] = std::move(contexts);
  row["applications"] = json::array{json::object{
      {"name", "warren"}, {"description", "Warren"}, {"version", Text(runtime.version())}}};
  json::array& peers = row["peers"].emplace_array();
  for (const reports::Node::Peer& peer : node.peers())
    peers.push_back(json::object{{"name", Text(peer.name())}, {"reachable", peer.reachable()}});
  json::array& mechanisms = row["auth_mechanisms"].emplace_array();
  for (const std::string& name : node.mechanisms())
    mechanisms.push_back(
        json::object{{"name", Text(name)}, {"description", Text(name)}, {"enabled", true}});
  return row;
}

// Returns the running nodes that `node` cannot reach, as `warrenctl cluster_status` does.
json::array PartitionsOf(const reports::Node& node,
                         const std::map<std::string, json::object>& running) {
  json::array names;
  for (const reports::Node::Peer& peer : node.peers()) {
    if (!peer.reachable() && running.contains(peer.name())) names.push_back(Text(peer.name()));
  }
  return names;
}

// Returns the rows by name. A node that is stopped or does not answer has only the fields from the
// catalog. A silent node sends heartbeats, so it is running.
std::map<std::string, json::object> NodeRows(const Context& context, const Request& request) {
  std::map<std::string, json::object> rows;
  const operations::ClusterReport report = context.AskAll(Question::NODE, request.sample_ranges);
  for (const reports::Node& node : report.all.nodes()) {
    if (node.has_started() || node.name() == context.name()) rows[node.name()] = NodeToJson(node);
  }
  for (const reports::Node& node : report.all.nodes()) {
    if (const auto row = rows.find(node.name()); row != rows.end())
      row->second["partitions"] = PartitionsOf(node, rows);
  }
  const broker::MemberList members = context.Nodes();
  const replication::Connectivity disks = context.broker.node().connectivity();
  for (const broker::MemberList::Node& node : members.nodes()) {
    if (const auto row = rows.find(node.name); row != rows.end()) {
      row->second["disk_stalled"] = disks.IsStalled(node.record.node);
    }
    const bool is_silent = report.missing.Has(node.name, Absence::kSilent);
    json::object row{{"name", Text(node.name)},
                     {"type", "disc"},
                     {"running", is_silent},
                     {"cluster_links", json::array()}};
    if (is_silent) row["is_silent"] = true;
    rows.try_emplace(node.name, std::move(row));
  }
  return rows;
}

std::optional<json::object> FindNode(const Context& context, const Request& request) {
  const broker::MemberList members = context.Nodes();
  const broker::MemberList::Node* const node = members.Find(request.Argument("node"));
  if (node == nullptr) return std::nullopt;
  return NodeRows(context, request)[node->name];
}

// Returns 0 if the field is missing, for example because the node has an older version.
uint64_t BytesIn(const json::object& object, const char* name) {
  const json::value* const bytes = object.if_contains(name);
  return bytes != nullptr && bytes->is_uint64() ? bytes->get_uint64() : 0;
}

// Returns the node's memory in RabbitMQ's categories. The three parts of /metrics/memory-breakdown
// are measured, and the other categories are 0.
json::value MemoryOf(const json::object& node) {
  if (!node.contains("mem_used")) return "not_available";
  const uint64_t used = BytesIn(node, "mem_used");
  const uint64_t resident = std::max(used, BytesIn(node, "mem_resident"));
  const uint64_t of_log = std::min(used, BytesIn(node, "mem_log"));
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
                                 "msg_index",
                                 "code",
                                 "atom",
                                 "reserved_unallocated"}) {
    memory[part] = 0;
  }
  memory["binary"] = of_log;  // RabbitMQ's category for the bodies of messages.
  memory["other_system"] = used - of_log;
  memory["allocated_unused"] = resident - used;
  memory["strategy"] = "rss";
  memory["total"] = json::object{{"rss", resident}, {"allocated", resident}, {"erlang", used}};
  return memory;
}

// Returns the result of MemoryOf() in percent of the total.
json::value RelativeMemoryOf(const json::object& node) {
  json::value memory = MemoryOf(node);
  if (!memory.is_object()) return memory;
  json::object& parts = memory.get_object();
  parts.erase("strategy");
  const uint64_t total = std::max<uint64_t>(1, BytesIn(parts.at("total").as_object(), "rss"));
  for (const char* const part : {"binary", "other_system", "allocated_unused"})
    parts[part] = (BytesIn(parts, part) * 100 + total / 2) / total;
  parts["total"] = 100;
  return memory;
}

HttpResponse ListNodes(const Context& context, const Request& request) {
  std::vector<json::object> rows;
  for (auto& [name, row] : NodeRows(context, request)) rows.push_back(std::move(row));
  return AnswerList(request, RowsOf(std::move(rows)));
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
      api::CriticalQueue row;
      row.set_type(std::string(cluster::QueueTypeName(queue->type)));
      row.set_vhost(queue->vhost);
      row.set_name(queue->name);
      row.set_why("has no other replica");
      rows->push_back(ToJson(row));
    });
  });
}

// Lists the queues that would be unavailable if the node stopped: quorum queues that would lose
// their majority, and queues without a replica on another node.
HttpResponse CheckStop(const Context& context, const Request& request) {
  const broker::MemberList members = context.Nodes();
  const broker::MemberList::Node* const node = members.Find(request.Argument("node"));
  if (node == nullptr) return NotFound();
  json::array queues;
  json::array missing;
  for (const api::CriticalQueue& each : operations::ListCritical(context, node->record.node)) {
    if (each.type() == "node") {
      missing.push_back(Text(each.name()));
    } else {
      queues.push_back(ToJson(each));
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
  const operations::ClusterReport report = context.AskAll(Question::TOTALS);
  for (const reports::Node& totals : report.all.nodes()) {
    if (totals.name() != node->name) continue;
    json::array rows;
    for (const reports::Node::Logins& each : totals.logins()) {
      rows.push_back(json::object{{"protocol", Text(each.protocol())},
                                  {"auth_attempts", each.accepted() + each.refused()},
                                  {"auth_attempts_succeeded", each.accepted()},
                                  {"auth_attempts_failed", each.refused()}});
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
