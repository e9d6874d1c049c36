#include "server/monitoring/node_metrics.h"

#include <sys/resource.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "base/process/descriptor_limit.h"
#include "broker/limits/memory_in_use.h"
#include "server/monitoring/balance_metrics.h"
#include "server/monitoring/diagnosis_metrics.h"
#include "server/monitoring/latency_metrics.h"
#include "server/monitoring/link_metrics.h"
#include "server/monitoring/metrics_text.h"
#include "server/monitoring/quota_metrics.h"
#include "server/monitoring/standby_metrics.h"
#include "server/monitoring/stream_metrics.h"

namespace warren::server {
namespace {

using Type = MetricsText::Type;

// The counters that dashboards need are there before the first client.
broker::ProtocolCounters ByProtocol(const NodeSnapshot& node) {
  broker::ProtocolCounters all = node.totals.by_protocol;
  all.try_emplace("amqp091");
  all.try_emplace("stream");
  return all;
}

// Adds a family with one value for each protocol.
template <typename Value>
void AddByProtocol(const NodeSnapshot& node, std::string_view name, std::string_view help,
                   Value value, MetricsText* page) {
  page->Family(name, name.ends_with("_total") ? Type::kCounter : Type::kGauge, help);
  for (const auto& [protocol, counters] : ByProtocol(node)) {
    page->Value(uint64_t{std::invoke(value, counters)}, {{"protocol", protocol}});
  }
}

void AddObjects(const NodeSnapshot& node, MetricsText* page) {
  const broker::Totals& totals = node.totals;
  const broker::Counters& counters = totals.counters;
  page->Gauge("connections", "Open connections.", totals.connections);
  page->Gauge("channels", "Open channels.", totals.channels);
  page->Gauge("consumers", "Consumers of all queues.", totals.of_queues.consumers);
  page->Gauge("queues", "Queues whose preferred leader is this node.", totals.queues);
  page->Gauge("exchanges", "Exchanges.", totals.exchanges);
  page->Gauge("vhosts", "Virtual hosts.", totals.vhosts);
  page->Counter("connections_opened_total", "Connections opened.", counters.connections_opened);
  page->Counter("connections_closed_total", "Connections closed.", counters.connections_closed);
  page->Counter("channels_opened_total", "Channels opened.", counters.channels_opened);
  page->Counter("channels_closed_total", "Channels closed.", counters.channels_closed);
  page->Counter("queues_declared_total", "Queue declarations, including those of existing queues.",
                counters.queues_declared);
  page->Counter("queues_created_total", "Queues created.", counters.queues_created);
  page->Counter("queues_deleted_total", "Queues deleted.", counters.queues_deleted);
  AddByProtocol(
      node, "auth_attempts_total", "Login attempts.",
      [](const broker::Counters& c) { return c.logins_accepted + c.logins_refused; }, page);
  AddByProtocol(node, "auth_attempts_succeeded_total", "Successful login attempts.",
                &broker::Counters::logins_accepted, page);
  AddByProtocol(node, "auth_attempts_failed_total", "Refused login attempts.",
                &broker::Counters::logins_refused, page);
}

// Sums of the figures that /metrics/per-object has for each queue.
void AddQueueSums(const NodeSnapshot& node, MetricsText* page) {
  const broker::Totals& totals = node.totals;
  const broker::Counters& c = totals.counters;
  page->Gauge("queue_messages_ready", "Messages ready for delivery.", totals.of_queues.ready);
  page->Gauge("queue_messages_unacked", "Messages delivered but not acknowledged.",
              totals.of_queues.unacknowledged);
  page->Gauge("queue_messages_unacknowledged", "Same as queue_messages_unacked, for older alerts.",
              totals.of_queues.unacknowledged);
  page->Gauge("queue_messages",
              "Messages: ready, unacknowledged, or waiting for a retry or for dead-lettering.",
              totals.of_queues.messages);
  page->Gauge("queue_messages_ready_bytes", "Bodies of ready messages.",
              totals.of_queues.ready_bytes);
  page->Gauge("queue_messages_unacked_bytes", "Bodies of unacknowledged messages.",
              totals.of_queues.unacknowledged_bytes);
  page->Gauge("queue_messages_bytes", "Bodies of the messages in queue_messages.",
              totals.of_queues.message_bytes);
  page->Family("warren_queue_oldest_message_age_seconds", Type::kGauge,
               "Age of the oldest ready message of all queues.");
  page->Value(absl::ToDoubleSeconds(totals.of_queues.oldest_age));
  page->Gauge("queue_consumers", "Consumers of all queues.", totals.of_queues.consumers);
  page->Counter("queue_messages_published_total", "Copies of messages that queues received.",
                c.routed);
  page->Counter("queue_messages_delivered_ack_total",
                "Messages delivered with manual acknowledgement.", c.delivered);
  page->Counter("queue_messages_delivered_total",
                "Messages delivered with automatic acknowledgement.", c.delivered_auto);
  page->Counter("queue_messages_redelivered_total", "Messages redelivered.", c.redelivered);
  page->Counter("queue_messages_acked_total", "Messages acknowledged.", c.acknowledged);
  page->Counter("queue_get_ack_total",
                "Messages delivered by basic.get with manual acknowledgement.", c.got);
  page->Counter("queue_get_total",
                "Messages delivered by basic.get with automatic acknowledgement.", c.got_auto);
  page->Counter("queue_get_empty_total", "basic.get requests for empty queues.", c.get_empty);
}

// Sums of the figures that /metrics/per-object has for each channel.
void AddChannelSums(const NodeSnapshot& node, MetricsText* page) {
  const broker::Counters& c = node.totals.counters;
  page->Counter("channel_messages_published_total", "Messages published.", c.published);
  page->Counter("channel_messages_confirmed_total", "Messages confirmed.", c.confirmed);
  page->Counter("channel_messages_unroutable_returned_total",
                "Unroutable messages returned to their publishers.", c.unroutable_returned);
  page->Counter("channel_messages_unroutable_dropped_total", "Unroutable messages dropped.",
                c.unroutable_dropped);
  page->Counter("channel_messages_delivered_ack_total",
                "Messages delivered with manual acknowledgement.", c.delivered);
  page->Counter("channel_messages_delivered_total",
                "Messages delivered with automatic acknowledgement.", c.delivered_auto);
  page->Counter("channel_messages_redelivered_total", "Messages redelivered.", c.redelivered);
  page->Counter("channel_messages_acked_total", "Messages acknowledged.", c.acknowledged);
  page->Counter("channel_get_ack_total",
                "Messages delivered by basic.get with manual acknowledgement.", c.got);
  page->Counter("channel_get_total",
                "Messages delivered by basic.get with automatic acknowledgement.", c.got_auto);
  page->Counter("channel_get_empty_total", "basic.get requests for empty queues.", c.get_empty);
}

// Sums over the Raft groups of queues, also by the names that RabbitMQ had before 4.2.
void AddRaftSums(const NodeSnapshot& node, MetricsText* page) {
  const broker::LogPositions& logs = node.totals.of_queues.logs;
  page->Gauge("raft_term", "Sum of the Raft terms of all queues.", logs.term);
  page->Gauge("raft_term_total", "Same as raft_term.", logs.term);
  page->Counter("raft_commit_index", "Committed entries.", logs.committed);
  page->Counter("raft_log_commit_index", "Same as raft_commit_index.", logs.committed);
  page->Counter("raft_last_written_index", "Entries on this node's disk.", logs.written);
  page->Counter("raft_log_last_written_index", "Same as raft_last_written_index.", logs.written);
  page->Counter("raft_snapshot_index", "Entries covered by snapshots.", logs.snapshot);
  page->Counter("raft_log_snapshot_index", "Same as raft_snapshot_index.", logs.snapshot);
  const double longest = absl::ToDoubleSeconds(logs.commit_time);
  page->Family("raft_commit_latency_seconds", Type::kGauge,
               "Time to commit a recent entry, in the slowest queue.");
  page->Value(longest);
  page->Family("raft_entry_commit_latency_seconds", Type::kGauge,
               "Same as raft_commit_latency_seconds.");
  page->Value(longest);
}

// Grafana's Overview dashboard compares the labels as text in Prometheus 2.
constexpr std::array<std::string_view, broker::kSizeBuckets.size()> kSizeLabels = {
    "100.0", "1000.0", "10000.0", "100000.0", "1e+06", "1e+07", "5e+07", "1e+08"};

void AddMessageSizes(const NodeSnapshot& node, MetricsText* page) {
  page->Family("message_size_bytes", Type::kHistogram, "Size of the bodies of published messages.");
  for (const auto& [protocol, counters] : ByProtocol(node)) {
    std::array<MetricsText::Bucket, broker::kSizeBuckets.size()> buckets;
    uint64_t count = 0;
    for (size_t i = 0; i < buckets.size(); ++i) {
      count += counters.*broker::kSizeBuckets[i].counter;
      buckets[i] = {.le = kSizeLabels[i], .count = count};
    }
    // Bodies may be larger than the last bucket.
    page->Buckets({.buckets = buckets,
                   .count = std::max(count, counters.published),
                   .sum = static_cast<double>(counters.published_bytes)},
                  {{"protocol", protocol}});
  }
}

void AddGlobalCounters(const NodeSnapshot& node, MetricsText* page) {
  using Counters = broker::Counters;
  const auto counter = [&](std::string_view name, std::string_view help, auto value) {
    AddByProtocol(node, name, help, value, page);
  };
  counter("global_messages_received_total", "Messages received from publishers.",
          &Counters::published);
  counter("global_messages_received_confirm_total",
          "Messages received on channels in confirm mode.", &Counters::published_confirm);
  counter("global_messages_routed_total", "Messages routed to queues.", &Counters::routed);
  counter("global_messages_confirmed_total", "Messages confirmed to publishers.",
          &Counters::confirmed);
  counter("global_messages_unroutable_dropped_total", "Unroutable messages dropped.",
          &Counters::unroutable_dropped);
  counter("global_messages_unroutable_returned_total",
          "Unroutable messages returned to their publishers.", &Counters::unroutable_returned);
  counter("global_messages_delivered_total", "Messages delivered to consumers and by basic.get.",
          [](const Counters& all) {
            return all.delivered + all.delivered_auto + all.got + all.got_auto;
          });
  counter("global_messages_delivered_consume_manual_ack_total",
          "Messages delivered to consumers with manual acknowledgement.", &Counters::delivered);
  counter("global_messages_delivered_consume_auto_ack_total",
          "Messages delivered to consumers with automatic acknowledgement.",
          &Counters::delivered_auto);
  counter("global_messages_delivered_get_manual_ack_total",
          "Messages delivered by basic.get with manual acknowledgement.", &Counters::got);
  counter("global_messages_delivered_get_auto_ack_total",
          "Messages delivered by basic.get with automatic acknowledgement.", &Counters::got_auto);
  counter("global_messages_get_empty_total", "basic.get requests for empty queues.",
          &Counters::get_empty);
  counter("global_messages_redelivered_total", "Messages redelivered.", &Counters::redelivered);
  counter("global_messages_acknowledged_total", "Messages acknowledged.", &Counters::acknowledged);
  counter("global_publishers", "Open channels that have published messages.",
          [](const Counters& all) {
            return all.publishers_begun - std::min(all.publishers_begun, all.publishers_ended);
          });
  counter("global_consumers", "Consumers.", [](const Counters& all) {
    return all.consumers_begun - std::min(all.consumers_begun, all.consumers_ended);
  });
}

void AddResources(const NodeSnapshot& node, MetricsText* page) {
  const broker::Totals& totals = node.totals;
  page->Gauge("process_resident_memory_bytes", "Resident memory of the process.",
              node.process.resident_bytes);
  page->Gauge("resident_memory_limit_bytes",
              "Memory limit. Publishers are blocked while the process uses more.",
              totals.limits.memory_used_max);
  page->Gauge("disk_space_available_bytes", "Free disk space of the data directory.",
              totals.resources.disk_free);
  page->Gauge("disk_space_available_limit_bytes",
              "Disk space limit. Publishers are blocked while less is free.",
              totals.limits.disk_free_min);
  page->Gauge("process_open_fds", "Open file descriptors.", node.process.open_descriptors);
  page->Gauge("process_max_fds", "Maximum number of open file descriptors.",
              node.process.descriptors_max);
  // Names that older courses and alert rules use.
  page->Gauge("node_mem_used", "See process_resident_memory_bytes.", node.process.resident_bytes);
  page->Gauge("node_mem_limit", "See resident_memory_limit_bytes.", totals.limits.memory_used_max);
  page->Gauge("node_disk_free", "See disk_space_available_bytes.", totals.resources.disk_free);
  page->Gauge("node_fd_used", "See process_open_fds.", node.process.open_descriptors);
  page->Gauge("node_sockets_used", "Open client connections.", totals.connections);
  page->Gauge("process_open_tcp_sockets", "Open client connections.", totals.connections);
  page->Gauge("process_max_tcp_sockets", "See process_max_fds.", node.process.descriptors_max);
  page->Family("process_cpu_seconds_total", Type::kCounter, "CPU time of the process.");
  page->Value(node.process.cpu_seconds);
  const auto alarm = [page](std::string_view name, std::string_view help, bool on) {
    page->Family(name, Type::kUntyped, help);
    page->Value(uint64_t{on ? 1U : 0U});
  };
  alarm("alarms_memory_used_watermark", "1 if publishers are blocked because of the memory limit.",
        totals.alarms.memory);
  alarm("alarms_free_disk_space_watermark",
        "1 if publishers are blocked because of the disk space limit.", totals.alarms.disk);
  alarm("alarms_file_descriptor_limit",
        "1 if client connections are refused because the remaining file descriptors are reserved.",
        node.process.open_descriptors >=
            base::DescriptorsMaxForClients(node.process.descriptors_max));
}

void AddStorage(const NodeSnapshot& node, MetricsText* page) {
  const log::LogStats& log = node.log;
  page->Counter("io_sync_ops_total", "Syncs of the log.", log.syncs);
  page->Counter("io_write_ops_total", "Writes of the log.", log.rounds);
  page->Counter("io_write_bytes_total", "Bytes written to the log.", log.bytes_written);
  AddDurations("warren_log_sync_seconds", "Duration of syncs of the log.", log.sync_nanoseconds,
               page);
  page->Gauge("warren_log_bytes_on_disk", "Disk space used by the log.", log.bytes_on_disk);
  page->Gauge("warren_stream_files_bytes", "The part of that space that stream files use.",
              log.entry_file_bytes_on_disk);
  page->Counter("warren_stream_files_written_bytes_total", "Bytes written to stream files.",
                log.entry_file_bytes_written);
  page->Gauge("warren_log_segments", "Segment files in use by the log.", log.segments);
  page->Counter("warren_log_refused_total", "Writes refused by the log.", log.refused);
  page->Gauge("warren_groups", "Groups with a member on this node.", node.totals.groups);
  page->Gauge("warren_groups_quarantined",
              "Groups with a member on this node that are unknown to the catalog.",
              node.totals.groups_quarantined);
  page->Gauge("warren_queues_short_of_members",
              "Replicated queues led by this node that have fewer members than their target size. "
              "A member that does not catch up is not counted.",
              node.totals.of_queues.short_of_members);
  page->Gauge("warren_thread_silence_seconds",
              "Longest time since an event loop or the thread of the links has made progress. "
              "Normally at most 1.",
              static_cast<uint64_t>(absl::ToInt64Seconds(node.loop_silence)));
  page->Gauge("warren_disk_wait_seconds",
              "Longest recent wait of the log for the disk, rounded down. From 5 on, the node "
              "counts as stalled.",
              uint64_t{node.log_delay_seconds});
  page->Gauge("warren_timeout_factor",
              "Factor by which the cluster has lengthened its timeouts between nodes.",
              node.totals.timeout_factor);
  page->Family("warren_merged_definitions", Type::kGauge,
               "Definitions created without a majority, by the result of healing.");
  page->Value(node.totals.healed_adopted, {{"fate", "adopted"}});
  page->Value(node.totals.healed_renamed, {{"fate", "renamed"}});
  page->Value(node.totals.healed_discarded, {{"fate", "discarded"}});
  page->Gauge("warren_queue_handles", "Queues that a shard uses, summed over the shards.",
              node.totals.handles);
}

void AddBackends(const NodeSnapshot& node, MetricsText* page) {
  const auto for_each_kind_of_call = [&node](auto add) {
    for (const auth::BackendCounters& each : node.backends) {
      add(each.backend, "login", each.logins);
      add(each.backend, "permission", each.checks);
    }
  };
  page->Family("warren_auth_backend_calls_total", Type::kCounter,
               "Answers of authentication backends. The cache counts only its hits.");
  for_each_kind_of_call([page](auto backend, const char* call, const auth::CallCounts& counts) {
    for (const auto& [result, count] : {std::pair("allowed", counts.allowed),
                                        {"refused", counts.refused},
                                        {"error", counts.failed}}) {
      page->Value(count, {{"backend", backend}, {"call", call}, {"result", result}});
    }
  });
  page->Family("warren_auth_backend_seconds_total", Type::kCounter,
               "Time until the answers of authentication backends.");
  for_each_kind_of_call([page](auto backend, const char* call, const auth::CallCounts& counts) {
    page->Value(counts.seconds, {{"backend", backend}, {"call", call}});
  });
  page->Family("warren_auth_backend_pending_calls", Type::kGauge,
               "Calls that an authentication backend has not answered yet.");
  for (const auth::BackendCounters& each : node.backends) {
    page->Value(each.pending, {{"backend", each.backend}});
  }
}

// RabbitMQ's alert rules count the connections between nodes by Erlang's metric.
std::string PeerMetrics(const NodeSnapshot& node) {
  constexpr uint64_t kPending = 1;
  constexpr uint64_t kUp = 3;
  MetricsText page("erlang_vm_");
  page.Family("dist_node_state", Type::kGauge,
              "Connections to other nodes: 3 if the node is reachable, otherwise 1.");
  for (const PeerSample& peer : node.peers) {
    page.Value(peer.is_reachable ? kUp : kPending, {{"peer", peer.name}});
  }
  return page.Take();
}

void AddSockets(const NodeSnapshot& node, MetricsText* page) {
  const SocketTotals& sockets = node.sockets;
  page->Counter("warren_sockets_accepted_total", "Client connections accepted.", sockets.accepted);
  page->Counter("warren_sockets_refused_total",
                "Client connections closed immediately because of a limit.", sockets.refused);
  page->Counter(
      "warren_handshakes_failed_total",
      "Client connections closed during the handshake: invalid PROXY header, TLS error or timeout.",
      sockets.handshakes_failed);
}

}  // namespace

ProcessUse ReadProcessUse() {
  ProcessUse use;
  use.resident_bytes = broker::ReadResidentBytes();

  std::error_code error;
  for (std::filesystem::directory_iterator each("/proc/self/fd", error), end; !error && each != end;
       each.increment(error)) {
    ++use.open_descriptors;
  }
  use.descriptors_max = base::DescriptorsMax();

  rusage usage = {};
  getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) * 1e-6;
  };
  use.cpu_seconds = seconds(usage.ru_utime) + seconds(usage.ru_stime);
  return use;
}

void AddIdentityMetrics(const NodeSnapshot& node, MetricsText* page) {
  const NodeIdentityLabels& identity = node.identity;
  page->Family("build_info", Type::kUntyped, "Versions of the node's components.");
  page->Value(uint64_t{1}, {{"rabbitmq_version", identity.version},
                            {"prometheus_plugin_version", identity.version},
                            {"prometheus_client_version", identity.version},
                            {"erlang_version", "none"},
                            {"product_name", "Warren"},
                            {"product_version", identity.version}});
  page->Family("identity_info", Type::kUntyped, "Names of the node and its cluster.");
  page->Value(uint64_t{1}, {{"rabbitmq_node", identity.node},
                            {"rabbitmq_cluster", identity.cluster},
                            {"rabbitmq_cluster_permanent_id", identity.cluster_id},
                            {"rabbitmq_endpoint", identity.endpoint}});
  page->Family("erlang_uptime_seconds", Type::kGauge, "Time since the process started.");
  page->Value(absl::ToDoubleSeconds(node.uptime));
}

void AddNodeMetrics(const NodeSnapshot& node, MetricsText* page) {
  AddIdentityMetrics(node, page);
  AddObjects(node, page);
  AddMessageSizes(node, page);
  AddGlobalCounters(node, page);
  AddStreamErrors(node, page);
  AddResources(node, page);
  AddStorage(node, page);
  AddLatencyMetrics(node, page);
  AddSockets(node, page);
  AddDiagnosisMetrics(node, page);
  AddQuotaMetrics(node, page);
  AddLossMetrics(node, page);
  AddLinkMetrics(node, page);
  AddStandbyMetrics(node.site, page);
  AddBackupMetrics(node.backup, page);
  AddBackends(node, page);
  page->Counter("warren_audit_lines_written_total", "Lines that were written to the audit log.",
                node.audit_lines_written);
  page->Counter(
      "warren_audit_lines_dropped_total",
      "Lines that are missing in the audit log, because its output failed or was too slow.",
      node.audit_lines_dropped);
}

std::string NodeMetrics(const NodeSnapshot& node) {
  MetricsText page;
  AddNodeMetrics(node, &page);
  AddQueueSums(node, &page);
  AddStreamSums(node, &page);
  AddChannelSums(node, &page);
  AddRaftSums(node, &page);
  page.Counter("connection_incoming_bytes_total", "Bytes received from clients.",
               node.sockets.received_bytes);
  page.Counter("connection_outgoing_bytes_total", "Bytes sent to clients.",
               node.sockets.sent_bytes);
  return page.Take() + PeerMetrics(node);
}

std::string MemoryMetrics(const NodeSnapshot& node) {
  MetricsText page;
  AddIdentityMetrics(node, &page);
  const uint64_t resident = node.process.resident_bytes;
  const uint64_t used = std::min(resident, node.totals.resources.memory_used);
  const uint64_t cached = std::min(used, node.log.cache_bytes + node.log.memory_bytes);
  page.Gauge("memory_allocated_unused_bytes", "Free memory that the process keeps.",
             resident - used);
  page.Gauge("memory_warren_log_bytes", "Messages of the log that are in memory.", cached);
  page.Gauge("memory_other_system_bytes", "Everything else in use.", used - cached);
  return page.Take();
}

}  // namespace warren::server
