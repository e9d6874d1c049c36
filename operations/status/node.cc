#include "operations/status/node.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <thread>
#include <utility>

#include "base/plugins.h"
#include "broker/limits/memory_in_use.h"
#include "operations/context/answers.h"
#include "operations/statistics/cluster_events.h"
#include "operations/statistics/statistics.h"
#include "operations/statistics/trends.h"
#include "operations/status/health.h"

namespace warren::operations {
namespace {

using CounterNames = std::array<std::pair<const char*, uint64_t broker::Counters::*>, 7>;
constexpr CounterNames kChurn = {{{"connection_created", &broker::Counters::connections_opened},
                                  {"connection_closed", &broker::Counters::connections_closed},
                                  {"channel_created", &broker::Counters::channels_opened},
                                  {"channel_closed", &broker::Counters::channels_closed},
                                  {"queue_declared", &broker::Counters::queues_declared},
                                  {"queue_created", &broker::Counters::queues_created},
                                  {"queue_deleted", &broker::Counters::queues_deleted}}};

template <typename Names>
void PutCounters(const Names& names, const broker::Totals& totals, const Trends& trends,
                 Counters* counters) {
  for (const auto& [name, member] : names) {
    const auto earlier = [counter = member](const Sample& sample) {
      return static_cast<double>(sample.totals.counters.*counter);
    };
    trends.Put(name, totals.counters.*member, earlier, counters);
  }
}

void PutLengths(const broker::Totals& totals, const Trends& trends, reports::Node* node) {
  const auto put = [&](const char* name, uint64_t broker::QueueSums::*length) {
    trends.Put(
        name, totals.of_queues.*length,
        [length](const Sample& sample) {
          return static_cast<double>(sample.totals.of_queues.*length);
        },
        node->mutable_lengths());
  };
  put("messages", &broker::QueueSums::messages);
  put("messages_ready", &broker::QueueSums::ready);
  put("messages_unacknowledged", &broker::QueueSums::unacknowledged);
}

void PutCensus(const QueueCensus& census, const Trends& trends, reports::Node* node) {
  const auto put = [&](const char* name, uint64_t QueueCensus::*queues) {
    trends.Put(
        name, census.*queues,
        [queues](const Sample& sample) { return static_cast<double>(sample.census.*queues); },
        node->mutable_census());
  };
  put("counted", &QueueCensus::counted);
  put("expected", &QueueCensus::expected);
}

// Unlike Totals::connections, and like the lists of the HTTP API, omits clients that are still
// logging in.
uint64_t CountOpenConnections(const Context& context) {
  uint64_t connections = 0;
  for (const broker::NamedCount& each : context.broker.core().shared().counts.All()) {
    if (each.kind == broker::NamedCount::Kind::kVhost) connections += each.connections;
  }
  return connections;
}

void PutLogins(const Context& context, const broker::Totals& totals, reports::Node* node) {
  std::map<std::string_view, LoginCounts> all = {{"amqp091", {}}};
  for (const auto& [protocol, counters] : totals.by_protocol)
    all[protocol] = {counters.logins_accepted, counters.logins_refused};
  all["http"] = context.host.CountHttpLogins();
  for (const auto& [protocol, counts] : all) {
    reports::Node::Logins& logins = *node->add_logins();
    logins.set_protocol(std::string(protocol));
    logins.set_accepted(counts.accepted);
    logins.set_refused(counts.refused);
  }
}

void PutResources(const Context& context, const broker::Totals& totals, const Trends& trends,
                  reports::Node* node) {
  const auto put = [&](const char* name, uint64_t broker::Resources::*use) {
    trends.Put(
        name, totals.resources.*use,
        [use](const Sample& sample) { return static_cast<double>(sample.totals.resources.*use); },
        node->mutable_resources());
  };
  put("mem_used", &broker::Resources::memory_used);
  put("disk_free", &broker::Resources::disk_free);
  const Descriptors descriptors = context.host.CountDescriptors();
  const log::LogStats log = context.broker.node().LogStatistics();
  for (const auto& [name, value] :
       {std::pair<const char*, uint64_t>("fd_used", descriptors.used),
        {"mem_resident", broker::ReadResidentBytes()},
        {"mem_log", log.cache_bytes + log.memory_bytes},
        {"sockets_used", context.broker.connections()},
        // RabbitMQ uses one Erlang process for each of these.
        {"proc_used", totals.connections + totals.channels + totals.groups},
        {"io_write_count", log.rounds},
        {"io_write_bytes", log.bytes_written},
        {"io_sync_count", log.syncs}}) {
    Counter& counter = CounterNamed(name, node->mutable_resources());
    counter.set_value(value);
    counter.set_is_rate_unknown(true);  // The samples do not contain it.
  }
  node->set_descriptors_max(descriptors.limit);
  const bool has_limit = totals.limits.memory_used_max != UINT64_MAX;
  node->set_memory_limit(has_limit ? totals.limits.memory_used_max
                                   : totals.resources.memory_available);
  node->set_disk_free_limit(totals.limits.disk_free_min);
}

void PutDescription(const Context& context, reports::Node* node) {
  *node->mutable_runtime() = RuntimeOf(context);
  node->set_uptime_milliseconds(
      static_cast<uint64_t>(absl::ToInt64Milliseconds(context.host.uptime())));
  node->set_processors(std::max(1U, std::thread::hardware_concurrency()));
  const MemberList members = context.Nodes();
  for (const MemberList::Node& member : members.nodes()) {
    if (member.record.node == context.Self()) continue;
    reports::Node::Peer& peer = *node->add_peers();
    peer.set_name(member.name);
    peer.set_reachable(member.is_up);
  }
  for (const std::string& name : context.broker.config().clients.mechanisms)
    node->add_mechanisms(name);
  for (const base::Plugin& plugin : base::AllPlugins()) {
    if (context.host.IsPluginEnabled(plugin.name)) node->add_plugins(std::string(plugin.name));
  }
}

}  // namespace

api::NodeStatus::Runtime RuntimeOf(const Context& context) {
  const NodeFacts& facts = context.host.facts();
  api::NodeStatus::Runtime runtime;
  runtime.set_node(facts.name);
  runtime.set_version(facts.version);
  runtime.set_os_pid(static_cast<uint64_t>(getpid()));
  runtime.set_uptime_seconds(static_cast<uint64_t>(absl::ToInt64Seconds(context.host.uptime())));
  runtime.set_why_not_ready(context.host.WhyNotReady());
  runtime.set_ready(runtime.why_not_ready().empty());
  runtime.set_in_maintenance(context.host.IsDrained());
  runtime.set_shards(context.broker.shards());
  runtime.set_data_directory(facts.data_directory);
  for (const std::string& file : facts.log_files) runtime.add_log_files(file);
  for (const std::string& file : facts.config_files) runtime.add_config_files(file);
  return runtime;
}

api::NodeStatus::Load LoadOf(const Samples& samples) {
  api::NodeStatus::Load load;
  if (samples.empty()) return load;
  const LoadCounters& now = samples.back()->load;
  load.set_elections(samples.back()->totals.elections);
  if (now.cpu_limit) load.set_cpu_limit(*now.cpu_limit);
  if (now.confirm_p99) load.set_confirm_latency_ms(absl::ToDoubleMilliseconds(*now.confirm_p99));
  auto first = samples.rbegin();
  absl::Duration loop_delay = now.loop_delay;
  while (first + 1 != samples.rend() && samples.back()->time - (*first)->time < kLoadPeriod)
    loop_delay = std::max(loop_delay, (*first++)->load.loop_delay);
  load.set_loop_delay_ms(absl::ToDoubleMilliseconds(loop_delay));
  const LoadCounters& before = (*first)->load;
  const absl::Duration period = now.time - before.time;
  if (period <= absl::ZeroDuration()) return load;
  load.set_cpu_use(absl::FDivDuration(now.cpu_time - before.cpu_time, period));
  if (now.cpu_waiting && before.cpu_waiting)
    load.set_cpu_waiting(absl::FDivDuration(*now.cpu_waiting - *before.cpu_waiting, period));
  if (now.throttling && before.throttling && now.throttling->periods > before.throttling->periods &&
      now.throttling->throttled >= before.throttling->throttled) {
    load.set_cpu_throttled(
        static_cast<double>(now.throttling->throttled - before.throttling->throttled) /
        static_cast<double>(now.throttling->periods - before.throttling->periods));
  }
  if (now.syncs > before.syncs) {
    load.set_io_sync_avg_time(absl::ToDoubleMilliseconds(now.sync_time - before.sync_time) /
                              static_cast<double>(now.syncs - before.syncs));
  }
  return load;
}

absl::Status ReportNode(const Context& context, const Question& question, Report* report) {
  const broker::Totals totals = context.statistics.CurrentTotals();
  reports::Node& node = *report->add_nodes();
  node.set_name(context.name());
  node.set_has_started(context.host.HasStarted());
  node.set_why_not_ready(context.host.WhyNotReady());
  for (api::Alarm& alarm : OwnAlarms(context, totals.alarms)) *node.add_alarms() = std::move(alarm);
  for (api::Listener& each : context.host.Listeners(Host::Expiry::kOmit))
    *node.add_listeners() = std::move(each);
  node.set_connections(CountOpenConnections(context));
  node.set_channels(totals.channels);
  node.set_consumers(totals.of_queues.consumers);
  const bool is_whole = question.topic() == Question::NODE;
  const reports::SampleRanges& ranges = question.ranges();
  const Trends rates = Trends::OfNode(context, is_whole ? ranges.resources() : ranges.messages());
  PutCounters(kChurn, totals, rates, node.mutable_churn());
  PutCounters(kMessageCounters, totals, rates, node.mutable_messages());
  rates.Put(
      "discard", totals.discarded,
      [](const Sample& sample) { return static_cast<double>(sample.totals.discarded); },
      node.mutable_messages());
  const Trends lengths = Trends::OfNode(context, ranges.lengths());
  PutLengths(totals, lengths, &node);
  if (!is_whole) PutCensus(context.statistics.CurrentCensus(), lengths, &node);
  PutLogins(context, totals, &node);
  *node.mutable_load() = LoadOf(*context.statistics.node_samples());
  if (!is_whole) return absl::OkStatus();
  PutResources(context, totals, rates, &node);
  PutDescription(context, &node);
  return absl::OkStatus();
}

absl::Status ReportEvents(const Context& context, const Question&, Report* report) {
  for (const ClusterEvent& event : context.events.List()) {
    reports::Event& row = *report->add_events();
    row.set_time(absl::ToUnixMillis(event.time));
    row.set_node(context.name());
    row.set_kind(event.kind);
    row.set_subject(event.subject);
    row.set_vhost(event.vhost);
    row.set_count(event.count);
  }
  return absl::OkStatus();
}

}  // namespace warren::operations
