#include "broker/catalog/cluster_state_monitor.h"

#include <algorithm>

#include "cluster/catalog/mirroring.h"

namespace warren::broker {

void ClusterStateMonitor::Tick(const Alarms& own) {
  std::vector<replication::NodeId> drained;
  Alarms all = own;
  if (const cluster::Catalog* const catalog = platform_.catalog->catalog()) {
    for (const auto& [node, member] : catalog->state().members()) {
      if (member->drained) drained.push_back(node);
      if (node == platform_.shard->self()) {
        Submit(*member, own);
      } else if (platform_.shard->Trusts(node)) {
        all.memory = all.memory || member->low_on_memory;
        all.disk = all.disk || member->low_on_disk;
      }
    }
    FollowProtocol();
    // The standby's only connection may lead to another node than the leader.
    if (platform_.catalog->leads() || standby_protocol_ != 0) RaiseProtocol(catalog->state());
  }
  if (drained != drained_) {
    drained_ = std::move(drained);
    platform_.drained(drained_);
  }
  if (!(all == alarms_)) {
    alarms_ = all;
    platform_.alarms(alarms_);
  }
}

void ClusterStateMonitor::FollowProtocol() {
  const cluster::Catalog* const catalog = platform_.catalog->catalog();
  if (catalog == nullptr || catalog->state().settings().protocol == protocol_) return;
  protocol_ = catalog->state().settings().protocol;
  platform_.protocol(protocol_);
}

void ClusterStateMonitor::Submit(const cluster::MemberRecord& known, const Alarms& own) {
  cluster::MarkMember mark{
      .node = known.node, .low_on_memory = own.memory, .low_on_disk = own.disk};
  if (protocol_ >= replication::kProtocolStreams && addresses_ != known.stream_addresses) {
    mark.stream_addresses = addresses_;
  }
  if (MustReportRoom(known)) mark.disk_room = disk_room_;
  const bool is_known = known.low_on_memory == own.memory && known.low_on_disk == own.disk &&
                        !mark.stream_addresses && !mark.disk_room;
  if (is_known || is_submitting_ || platform_.catalog->is_alone()) return;
  is_submitting_ = true;
  platform_.catalog->SubmitHere(mark, [this](const cluster::Outcome&) { is_submitting_ = false; });
}

bool ClusterStateMonitor::MustReportRoom(const cluster::MemberRecord& known) const {
  if (protocol_ < replication::kProtocolMirroredQueues || !disk_room_) return false;
  const uint64_t reported = known.disk_room.value_or(0);
  const uint64_t difference = std::max(reported, *disk_room_) - std::min(reported, *disk_room_);
  return (!known.disk_room || difference > reported / 8) &&
         cluster::HasMirroringPolicy(platform_.catalog->catalog()->state());
}

uint32_t ClusterStateMonitor::SupportedProtocol() const {
  const replication::NodeIdentity& self = platform_.node->identity();
  uint32_t common = self.protocol_max;
  for (const auto& [node, member] : platform_.catalog->catalog()->state().members()) {
    if (node != self.node) common = std::min(common, platform_.node->ProtocolOf(node));
  }
  return common;
}

void ClusterStateMonitor::RaiseProtocol(const cluster::State& state) {
  if (is_raising_ || platform_.catalog->is_alone()) return;
  const uint32_t common = SupportedProtocol();
  if (common <= protocol_) return;
  if (state.site()->HasStandby() && standby_protocol_ < common) {
    if (!std::exchange(has_reported_waiting_, true))
      platform_.logger.Info("cluster.protocol_awaits_standby", {{"version", common}});
    return;
  }
  is_raising_ = true;
  cluster::SetClusterSettings command{.settings = state.settings()};
  command.settings.protocol = common;
  platform_.catalog->SubmitHere(command, [this, common](const cluster::Outcome& outcome) {
    is_raising_ = false;
    if (!outcome.error) platform_.logger.Info("cluster.protocol_raised", {{"version", common}});
  });
}

}  // namespace warren::broker
