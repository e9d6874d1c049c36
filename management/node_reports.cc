// Reports of the node's state and of its totals.
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/plugins.h"
#include "broker/member_list.h"
#include "management/exchange_types.h"
#include "management/login.h"
#include "management/report.h"
#include "management/versions.h"

namespace warren::management {
namespace {

json::array Texts(const std::vector<std::string>& texts) {
  json::array array;
  for (const std::string& text : texts) array.push_back(Text(text));
  return array;
}

// Adds one of the node's counters, with its details.
void PutCounter(json::object* object, const std::string& name, uint64_t broker::Counters::*counter,
                const broker::Totals& totals, const Trends& trends) {
  (*object)[name] = totals.counters.*counter;
  PutDetails(object, name, trends.Of([counter](const Sample& sample) {
    return static_cast<double>(sample.totals.counters.*counter);
  }));
}

using CounterNames = std::array<std::pair<const char*, uint64_t broker::Counters::*>, 7>;
constexpr CounterNames kChurn = {{{"connection_created", &broker::Counters::connections_opened},
                                  {"connection_closed", &broker::Counters::connections_closed},
                                  {"channel_created", &broker::Counters::channels_opened},
                                  {"channel_closed", &broker::Counters::channels_closed},
                                  {"queue_declared", &broker::Counters::queues_declared},
                                  {"queue_created", &broker::Counters::queues_created},
                                  {"queue_deleted", &broker::Counters::queues_deleted}}};

json::array Listeners(const std::vector<ListenerFacts>& listeners, const std::string& node) {
  json::array array;
  for (const ListenerFacts& each : listeners) {
    array.push_back(json::object{{"node", Text(node)},
                                 {"protocol", Text(each.protocol)},
                                 {"ip_address", Text(each.ip_address)},
                                 {"port", each.port},
                                 {"tls", each.tls},
                                 {"socket_opts", json::object()}});
  }
  return array;
}

// Returns the listeners for HTTP.
json::array HttpContexts(const std::vector<ListenerFacts>& listeners, const std::string& node) {
  json::array array;
  for (const ListenerFacts& each : listeners) {
    if (!each.protocol.starts_with("http")) continue;
    const bool is_metrics = each.protocol.ends_with("/prometheus");
    array.push_back(
        json::object{{"node", Text(node)},
                     {"description", is_metrics ? "RabbitMQ Prometheus" : "RabbitMQ Management"},
                     {"path", "/"},
                     {"ip", Text(each.ip_address)},
                     // RabbitMQ has a string here, but a number in `listeners`.
                     {"port", Text(absl::StrCat(each.port))},
                     {"protocol", Text(each.protocol)}});
  }
  return array;
}

uint64_t MemoryLimit(const broker::Totals& totals) {
  return totals.limits.memory_used_max == UINT64_MAX ? totals.resources.memory_available
                                                     : totals.limits.memory_used_max;
}

// Adds the node's use of memory, disk, files and sockets, with the limits.
void PutResources(const broker::Totals& totals, const ProcessFacts& process,
                  const log::LogStats& log, const Trends& trends, json::object* node) {
  (*node)["fd_used"] = process.descriptors_used;
  (*node)["fd_total"] = process.descriptors_max;
  (*node)["sockets_used"] = process.sockets_used;
  (*node)["sockets_total"] = process.descriptors_max;
  // RabbitMQ uses one Erlang process for each of these.
  (*node)["proc_used"] = totals.connections + totals.channels + totals.groups;
  (*node)["proc_total"] = 1'048'576;
  (*node)["mem_used"] = totals.resources.memory_used;
  (*node)["mem_limit"] = MemoryLimit(totals);
  (*node)["mem_alarm"] = totals.alarms.memory;
  (*node)["mem_calculation_strategy"] = "rss";
  (*node)["disk_free"] = totals.resources.disk_free;
  (*node)["disk_free_limit"] = totals.limits.disk_free_min;
  (*node)["disk_free_alarm"] = totals.alarms.disk;
  (*node)["io_write_count"] = log.rounds;
  (*node)["io_write_bytes"] = log.bytes_written;
  (*node)["io_sync_count"] = log.syncs;
  for (const char* const name : {"fd_used", "sockets_used", "proc_used", "io_write_count",
                                 "io_write_bytes", "io_sync_count"}) {
    PutDetails(node, name, {{"rate", 0.0}});
  }
  PutDetails(node, "mem_used", trends.Of([](const Sample& sample) {
    return static_cast<double>(sample.totals.resources.memory_used);
  }));
  PutDetails(node, "disk_free", trends.Of([](const Sample& sample) {
    return static_cast<double>(sample.totals.resources.disk_free);
  }));
}

// Returns whether this node can reach each other node. The answers of two nodes can differ, because
// a network can fail in one direction.
json::array Peers(const ReportSource& source) {
  const cluster::NodeId self = source.broker.node().identity().node;
  json::array peers;
  const broker::MemberList nodes(self, source.host.facts().name, source.broker.ListMembers());
  for (const broker::MemberList::Node& node : nodes.nodes()) {
    if (node.record.node == self) continue;
    peers.push_back(json::object{{"name", Text(node.name)}, {"reachable", node.is_up}});
  }
  return peers;
}

json::array ReportNode(const ReportSource& source, const json::object& details) {
  const NodeFacts& facts = source.host.facts();
  const broker::Totals totals = source.statistics.CurrentTotals();
  const Trends trends = NodeTrends(source, details, kNodeRange);
  const ProcessFacts process = source.host.Process();
  const log::LogStats log = source.broker.node().LogStatistics();
  json::object node;
  node["name"] = Text(facts.name);
  node["type"] = "disc";
  node["running"] = true;
  bool is_drained = false;
  for (const broker::Broker::MemberView& member : source.broker.ListMembers()) {
    if (member.record.node == source.broker.node().identity().node)
      is_drained = member.record.drained;
  }
  node["being_drained"] = is_drained;
  node["os_pid"] = Text(absl::StrCat(getpid()));
  node["uptime"] = absl::ToInt64Milliseconds(source.host.uptime());
  node["run_queue"] = 0;
  node["processors"] = std::max(1U, std::thread::hardware_concurrency());
  PutResources(totals, process, log, trends, &node);
  for (const auto& [name, counter] : kChurn) PutCounter(&node, name, counter, totals, trends);
  node["partitions"] = json::array();
  node["cluster_links"] = json::array();
  node["peers"] = Peers(source);
  node["rates_mode"] = "basic";
  PutVersions(&node);
  node["net_ticktime"] = 60;
  node["db_dir"] = Text(facts.data_directory);
  node["config_files"] = Texts(facts.config_files);
  node["log_files"] = Texts(facts.log_files);
  node["contexts"] = HttpContexts(source.host.Listeners(), facts.name);
  node["listeners"] = Listeners(source.host.Listeners(), facts.name);
  node["applications"] = json::array{json::object{
      {"name", "warren"}, {"description", "Warren"}, {"version", Text(facts.version)}}};
  node["exchange_types"] = ExchangeTypes();
  json::array mechanisms;
  for (const std::string& name : source.broker.config().mechanisms) {
    mechanisms.push_back(
        json::object{{"name", Text(name)}, {"description", Text(name)}, {"enabled", true}});
  }
  node["auth_mechanisms"] = std::move(mechanisms);
  json::array plugins;
  for (const base::Plugin& plugin : base::AllPlugins()) {
    if (source.host.IsPluginEnabled(plugin.name)) plugins.push_back(Text(plugin.name));
  }
  node["enabled_plugins"] = std::move(plugins);
  return {std::move(node)};
}

json::array ReportTotals(const ReportSource& source, const json::object& details) {
  const broker::Totals totals = source.statistics.CurrentTotals();
  const Trends lengths = NodeTrends(source, details, kLengthsRange);
  const Trends rates = NodeTrends(source, details, kMessagesRange);
  json::object churn;
  for (const auto& [name, counter] : kChurn) PutCounter(&churn, name, counter, totals, rates);
  json::object messages;
  for (const auto& [name, counter] : kMessageCounters)
    PutCounter(&messages, name, counter, totals, rates);
  json::object row;
  row["churn_rates"] = std::move(churn);
  row["message_stats"] = std::move(messages);
  row["connections"] = totals.connections;
  row["channels"] = totals.channels;
  row["consumers"] = totals.of_queues.consumers;
  row["ready"] = totals.of_queues.ready;
  row["unacknowledged"] = totals.of_queues.unacknowledged;
  PutDetails(&row, "ready", lengths.Of([](const Sample& sample) {
    return static_cast<double>(sample.totals.of_queues.ready);
  }));
  PutDetails(&row, "unacknowledged", lengths.Of([](const Sample& sample) {
    return static_cast<double>(sample.totals.of_queues.unacknowledged);
  }));
  const LoginCheck::Counts http = source.logins.counts();
  row["logins"] = json::object{
      {"amqp091", json::array{totals.counters.logins_accepted, totals.counters.logins_refused}},
      {"http", json::array{http.accepted, http.refused}}};
  row["alarms"] = json::object{{"memory", totals.alarms.memory}, {"disk", totals.alarms.disk}};
  row["why_not_ready"] = Text(source.host.WhyNotReady());
  row["listeners"] = Listeners(source.host.Listeners(), source.host.facts().name);
  row["contexts"] = HttpContexts(source.host.Listeners(), source.host.facts().name);
  row["node"] = Text(source.host.facts().name);
  return {std::move(row)};
}

}  // namespace

void AddNodeReports(Reports* reports) {
  reports->push_back({kNodeReport, ReportNode});
  reports->push_back({kTotalsReport, ReportTotals});
}

}  // namespace warren::management
