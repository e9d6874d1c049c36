// ShardBroker: its parts for a standby and for backups.
#include "broker/shard_broker.h"
#include "broker/sites/flow_source.h"
#include "broker/sites/site_host.h"

namespace warren::broker {

void ShardBroker::BeginSites() {
  const BrokerConfig& config = *shared_->config;
  handles_->confirms().SetWaitsForStandby(
      [this] { return topology_->Current()->site().WaitsForStandby(); });
  flow_source_ = std::make_unique<FlowSource>(FlowSource::Platform{
      .node = shared_->node,
      .shard = shard_,
      .handles = handles_.get(),
      .source_of =
          [this](replication::ShardNo shard) { return shared_->shards[shard]->flow_source_.get(); },
      .random = shared_->random,
      // The clients are disconnected in a later task than the one that changes the topology.
      .serves_clients = [this] { return is_active_site_; },
      .on_answer = [this](replication::NodeId from,
                          standby::Note note) { sites_->OnAnswer(from, std::move(note)); },
      .recent_bytes_max = config.recent_entries_bytes / shared_->shards.size(),
      .bug = config.flows.planted_bug});
  sites_ = std::make_unique<SiteHost>(SiteContext{.shard = shard_,
                                                  .catalog = shared_->catalog,
                                                  .queues = shared_->reconciler,
                                                  .source = flow_source_.get(),
                                                  .random = shared_->random,
                                                  .logger = logger_,
                                                  .sender = config.flows});
}

void ShardBroker::FollowSite() {
  const cluster::Site& site = topology_->Current()->site();
  if (std::exchange(is_active_site_, site.ServesClients()) && !is_active_site_) {
    clients_.DisconnectIf([](const Client&) { return true; }, WhyNoClients(site));
  }
}

}  // namespace warren::broker
