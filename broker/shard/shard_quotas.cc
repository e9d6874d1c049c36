// ShardBroker: connects the quotas of vhosts with the catalog, the clients and the queues.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "broker/shard/shard_broker.h"
#include "broker/streams/read_share.h"

namespace warren::broker {
void ShardBroker::BeginQuotas() {
  const bool reports = shared_->node->ShardOfGroup(kCatalogGroup) == number_;
  quota_meter_ = std::make_unique<QuotaMeter>(QuotaMeter::Platform{
      .shard = shard_,
      .quotas = &shared_->quotas,
      .handles = handles_.get(),
      .find_queue = [this](auto group) { return FindQueueOrEnding(group); },
      .count_members =
          [this] {
            const cluster::Catalog* const catalog = shared_->catalog->catalog();
            return catalog == nullptr ? SIZE_MAX : catalog->state().members().size();
          },
      .reports = reports});
  platform_.quotas = &shared_->quotas;
  platform_.keep_until_measured = [this](cluster::GroupId group, QuotaCharge&& reserved) {
    quota_meter_->KeepUntilMeasured(group, std::move(reserved));
  };
  platform_.post_after = [this](absl::Duration delay, absl::AnyInvocable<void()> task) {
    shard_->CallAt(shard_->Now() + delay, std::move(task));
  };
  if (!reports) return;
  QuotaContext& context = shared_->quotas.context();
  context.is_starting = true;
  context.report_soon = [this](const std::string& vhost) {
    Defer([this, vhost] { quota_meter_->Report(vhost); });
  };
}

std::shared_ptr<streams::ReadShare> ShardBroker::ReadShareOf(replication::GroupId stream) {
  const std::shared_ptr<const cluster::Queue> queue = FindQueue(stream);
  const std::string vhost = queue == nullptr ? "" : queue->vhost;
  if (auto share = read_shares_[vhost].lock()) return share;
  auto share = std::make_shared<streams::ReadShare>(shared_->clock, [this](auto peer) {
    return shard_ == nullptr ? 0 : shared_->node->QueuedBytesFor(peer);
  });
  read_shares_[vhost] = share;
  std::erase_if(read_shares_, [](const auto& each) { return each.second.expired(); });
  return share;
}

// Quotas apply before the change is confirmed.
void ShardBroker::FollowQuotas(std::span<const cluster::Change> changes) {
  bool has_vhost = false;
  for (const cluster::Change& change : changes) {
    if (const auto* put = std::get_if<cluster::VhostPut>(&change)) {
      shared_->quotas.Put(*put->vhost);
      has_vhost = true;
    }
    if (const auto* gone = std::get_if<cluster::VhostGone>(&change))
      shared_->quotas.Remove(gone->vhost->name);
  }
  if (has_vhost && shared_->quotas.HasLimits()) WakeAllMeters();
}

// The queues are measured before the first client connects.
void ShardBroker::StartQuotas() {
  const bool is_home = shared_->catalog->shard() == number_;
  topology_->Current()->ForEachVhost([this, is_home](const VhostView& vhost) {
    shared_->quotas.Open(vhost.record().name);
    if (is_home) shared_->quotas.Put(vhost.record());
  });
  quota_meter_->Tick();
  if (is_home) WakeAllMeters();
}

void ShardBroker::WakeAllMeters() {
  for (ShardBroker* const each : shared_->shards) {
    shared_->node->Post(each->number_, [each](replication::Shard&) {
      if (each->serves_) each->quota_meter_->OnQuotaSet();
    });
  }
}

}  // namespace warren::broker
