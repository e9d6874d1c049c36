// Server: collects the metrics.
#include <optional>
#include <string>
#include <utility>

#include "base/status_macros.h"
#include "broker/member_list.h"
#include "broker/settings/cluster_name.h"
#include "federation/link_json.h"
#include "operations/backup/backup_status.h"
#include "operations/definitions/quotas.h"
#include "operations/diagnosis/diagnose.h"
#include "operations/standby/standby.h"
#include "operations/status/node.h"
#include "server/logging/audit_log.h"
#include "server/monitoring/object_metrics.h"
#include "server/node/running_server.h"
#include "server/node/translate.h"
#include "shovel/shovel_status.h"

namespace warren::server {
namespace {

std::optional<uint64_t> SecondsOf(std::optional<absl::Duration> duration) {
  if (!duration) return std::nullopt;
  return static_cast<uint64_t>(absl::ToInt64Seconds(*duration));
}

}  // namespace

absl::StatusOr<std::string> RunningServer::Metrics(std::string_view page,
                                                   const std::string& query) {
  if (phase_ == Phase::kRecovering) return absl::UnavailableError("the node is starting");
  NodeSnapshot node = TakeSnapshot();
  const operations::Context context = reporter_->context();
  if (page != "/memory-breakdown" && page != "/detailed") {
    node.findings = FindingsForMetrics();
    node.deaths = context.broker.losses().deaths();
    if (context.host.HasStarted()) {
      node.vhosts = operations::ListVhostUse(context);
      context.ledger_file.Load();
      node.losses = context.broker.losses().accounts();
    }
  }
  const bool is_aggregated = page.empty() && !config_.http.per_object;
  if (is_aggregated) return NodeMetrics(node);
  if (page == "/memory-breakdown") {
    node.identity.endpoint = "memory-breakdown";
    return MemoryMetrics(node);
  }
  if (page == "/detailed") {
    node.identity.endpoint = "detailed";
    WARREN_ASSIGN_OR_RETURN(const ObjectSelection selection,
                            ObjectSelection::Parse(net::Query(query)));
    return DetailedMetrics(node, selection, CollectObjects(selection, context));
  }
  node.identity.endpoint = "per-object";
  return PerObjectMetrics(node, CollectObjects(ObjectSelection::All(), context));
}

// A diagnosis can wait for silent nodes and slow disks. The other metrics are needed most at such
// times, so it continues in the background, and the page gets the last result or none.
operations::LastFindings::Pointer RunningServer::FindingsForMetrics() {
  using std::chrono::seconds;
  if (!diagnosis_.valid() || diagnosis_.wait_for(seconds(0)) == std::future_status::ready) {
    diagnosis_ = std::async(std::launch::async, [context = reporter_->context()] {
      operations::Diagnose(context, absl::Seconds(5));
    });
    diagnosis_.wait_for(seconds(3));
  }
  return reporter_->last_findings().NewerThan(platform_.clock->Now() - absl::Minutes(2));
}

// Counts the queues whose preferred leader is this node, once for each topology.
uint64_t RunningServer::CountOwnQueues() {
  const std::shared_ptr<const broker::Topology> topology = broker_->topology();
  const std::lock_guard lock(own_queues_mutex_);
  if (std::exchange(counted_topology_, topology).lock() == topology) return own_queues_;
  own_queues_ = 0;
  const cluster::NodeId self = broker_->node().identity().node;
  topology->ForEachVhost([&](const broker::VhostView& vhost) {
    vhost.ForEachQueue([&](const broker::QueuePointer& queue) {
      if (queue->members.front() == self) ++own_queues_;
    });
  });
  return own_queues_;
}

NodeSnapshot RunningServer::TakeSnapshot() {
  NodeSnapshot snapshot;
  snapshot.identity = {
      .node = FullNodeName(config_),
      .cluster = broker::ClusterName(*broker_->topology(), config_.node.cluster_name),
      .cluster_id = broker::ClusterId(*broker_->topology()),
      .version = platform_.version};
  snapshot.uptime = platform_.clock->Now() - began_;
  snapshot.process = ReadProcessUse();
  if (platform_.audit != nullptr) {
    snapshot.audit_lines_written = platform_.audit->written();
    snapshot.audit_lines_dropped = platform_.audit->dropped();
  }
  for (const ShardPart& shard : shards_) {
    const net::SocketCounters& counters = shard.sockets->counters();
    snapshot.sockets.accepted += counters.accepted;
    snapshot.sockets.refused += counters.refused;
    snapshot.sockets.handshakes_failed += counters.handshakes_failed;
    snapshot.sockets.received_bytes += counters.received_bytes;
    snapshot.sockets.sent_bytes += counters.sent_bytes;
  }
  snapshot.totals = reporter_->statistics().CurrentTotals();
  // Dashboards add the numbers of all nodes.
  snapshot.totals.queues = CountOwnQueues();
  snapshot.backends = backends_->Counters();
  snapshot.log = broker_->node().LogStatistics();
  snapshot.log_delay_seconds =
      broker_->node().connectivity().LogDelayOf(broker_->node().identity().node);
  snapshot.latencies = broker_->CollectLatencies();
  snapshot.load = operations::LoadOf(*reporter_->statistics().node_samples());
  snapshot.site = operations::OwnSiteStatus(reporter_->context());
  snapshot.backup = operations::GetBackupStatus(reporter_->context());
  snapshot.message_ages = reporter_->statistics().message_ages();
  if (const auto samples = reporter_->statistics().node_samples(); !samples->empty())
    snapshot.max_offset_lag = samples->back()->max_offset_lag;
  const broker::MemberList nodes(broker_->node().identity().node, FullNodeName(config_),
                                 broker_->ListMembers());
  for (const broker::MemberList::Node& node : nodes.nodes()) {
    if (node.name == FullNodeName(config_)) continue;
    snapshot.peers.push_back({.name = node.name, .is_reachable = node.is_up});
  }
  // If the thread of the links is stuck, its metrics are missing, and the silence shows why.
  const std::vector<links::LinkStatus> list =
      links_->List().value_or(std::vector<links::LinkStatus>());
  snapshot.loop_silence = platform_.heartbeats->LongestSilence(platform_.clock->Now());
  for (const links::LinkStatus& link : list) {
    snapshot.links.push_back({.component = link.id.component,
                              .type = shovel::TypeOf(link),
                              .vhost = link.id.vhost,
                              .name = link.id.name,
                              .state = std::string(link.id.component == federation::kComponent
                                                       ? federation::StateOf(link)
                                                       : shovel::StateOf(link)),
                              .worker = link.id.worker,
                              .forwarded = link.counters.forwarded,
                              .skipped = link.counters.skipped,
                              .failures = link.failures,
                              .held_bytes = link.held_bytes,
                              .isolated_messages = link.isolated_messages,
                              .backlog = link.backlog,
                              .lag_seconds = SecondsOf(link.lag)});
  }
  return snapshot;
}

StatsdSample RunningServer::TakeStatsdSample() {
  StatsdSample sample{.node = TakeSnapshot(), .queues = {}};
  if (config_.statsd.has_queues) sample.queues = broker_->ListQueues();
  return sample;
}

}  // namespace warren::server
