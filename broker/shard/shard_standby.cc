// ShardBroker: its parts for a standby and for backups.
#include <algorithm>
#include <memory>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "absl/container/btree_set.h"

#include "broker/shard/shard_broker.h"
#include "broker/standby/flow_source.h"
#include "broker/standby/host/site_host.h"

namespace warren::broker {

void ShardBroker::BeginStandby() {
  const BrokerConfig& config = *shared_->config;
  handles_->confirms().SetWaitsForStandby(
      [this] { return topology_->Current()->site().WaitsForStandby(); });
  handles_->confirms().SetHasOwnDefinitions(
      [this] { return shared_->catalog->own_definitions().size > 0; });
  handles_->confirms().SetInterruptionsOf(
      [this](cluster::NodeId node) { return shard_->InterruptionsOf(node); });
  flow_source_ = std::make_unique<FlowSource>(FlowSource::Platform{
      .node = shared_->node,
      .shard = shard_,
      .handles = handles_.get(),
      .source_of =
          [this](replication::ShardNo shard) { return shared_->shards[shard]->flow_source_.get(); },
      .random = shared_->random,
      // The clients are disconnected in a later task than the one that changes the topology.
      // Dead letters count as a client, because a switchover must wait for them too.
      .serves_clients = [this] { return is_active_site_ || HasLettersToHandOver(); },
      .on_answer = [this](replication::NodeId from,
                          standby::Note note) { tasks_->sites().OnAnswer(from, std::move(note)); },
      .recent_bytes_max = config.recent_entries_bytes,
      .recent_total = &shared_->recent_entries_total,
      .bug = config.flows.planted_bug});
  platform_.exceeds_standby_lag = [this](const cluster::Queue& queue) {
    return flow_source_->lag().IsTooLarge(queue, shard_->Now());
  };
}

SiteContext ShardBroker::ContextOfSite() {
  const BrokerConfig& config = *shared_->config;
  const auto fence = [this](const std::string& why) {
    for (ShardBroker* const each : shared_->shards) {
      shared_->node->Post(each->number_, [each, why](replication::Shard&) {
        each->why_fenced_ = why;
        each->FollowSite();
      });
    }
  };
  return {.shard = shard_,
          .catalog = shared_->catalog,
          .queues = shared_->reconciler,
          .source = flow_source_.get(),
          .handles = handles_.get(),
          .random = shared_->random,
          .fence = fence,
          .supported_protocol = nullptr,
          .logger = shared_->logger,
          .sender = config.flows,
          .lost_nodes = UnreachableNodes(config.cluster.replace_after)};
}

std::string ShardBroker::WhyNotActiveSite() {
  return why_fenced_.empty() ? WhyNoClients(topology_->Current()->site()) : why_fenced_;
}

// No later cut names a queue that has vanished with its node.
void ShardBroker::RefuseConfirmsOfLostQueues(std::span<const cluster::Change> changes) {
  const auto removes_node = [](const cluster::Change& change) {
    return std::holds_alternative<cluster::MemberGone>(change);
  };
  if (std::ranges::none_of(changes, removes_node)) return;
  const auto lost = std::make_shared<absl::btree_set<replication::GroupId>>();
  for (const cluster::Change& change : changes) {
    if (const auto* const gone = std::get_if<cluster::QueueGone>(&change))
      lost->insert(gone->queue->group);
  }
  for (ShardBroker* const each : shared_->shards) {
    shared_->node->Post(each->number_, [each, lost](replication::Shard&) {
      each->handles_->confirms().RefuseIf(
          [&lost](replication::GroupId queue) { return lost->contains(queue); });
    });
  }
}

// Their sessions would repeat old commands until the next promotion, and then execute them.
void ShardBroker::LeaveKeptQueues(const std::vector<cluster::Change>& changes) {
  if (topology_->Current()->site().role != cluster::SiteRole::kStandby) return;
  absl::btree_set<replication::GroupId> kept;
  for (const cluster::Change& change : changes) {
    const auto* const put = std::get_if<cluster::QueuePut>(&change);
    if (put == nullptr || !put->queue->kept) continue;
    kept.insert(put->queue->group);
    if (put->queue->traits().is_stream)
      handles_->OnDeleted(put->queue->group);  // It has no session.
  }
  if (kept.empty()) return;
  shard_->EndSessionsTo([&kept](replication::GroupId group) { return kept.contains(group); });
}

void ShardBroker::FollowSite() {
  if (serves_) flow_source_->lag().FollowSite(topology_->Current()->site(), shard_->Now());
  const std::string why = WhyNotActiveSite();
  if (std::exchange(is_active_site_, why.empty()) && !is_active_site_) {
    clients_.DisconnectIf([](const Client&) { return true; }, why, Outage::kUnplanned);
  }
}

}  // namespace warren::broker
