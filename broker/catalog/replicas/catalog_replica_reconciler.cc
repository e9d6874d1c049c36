#include "broker/catalog/replicas/catalog_replica_reconciler.h"

#include <algorithm>
#include <utility>
#include <variant>

namespace warren::broker {

using replication::NodeId;
using replication::PeerAddress;

void CatalogReplicaReconciler::Begin(Platform platform) {
  platform_ = std::move(platform);
  Follow();
}

void CatalogReplicaReconciler::OnRestored(std::span<const cluster::Change>) { Follow(); }

void CatalogReplicaReconciler::OnChanged(std::span<const cluster::Change> changes) {
  const bool concerned = std::any_of(changes.begin(), changes.end(), [](const auto& change) {
    return std::holds_alternative<cluster::MemberPut>(change) ||
           std::holds_alternative<cluster::MemberGone>(change);
  });
  if (concerned) Follow();
}

// A joining node was configured with its first peers; it keeps them until the catalog contains
// members.
void CatalogReplicaReconciler::Follow() {
  if (platform_.catalog == nullptr || platform_.catalog->catalog() == nullptr) return;
  std::vector<PeerAddress> peers;
  for (const auto& [node, member] : platform_.catalog->catalog()->state().members()) {
    peers.push_back({.node = node, .name = member->name, .address = member->address});
  }
  if (peers.empty() || peers == peers_) return;
  peers_ = peers;
  logger_.Info("cluster.members", {{"nodes", peers.size()}});
  platform_.node->SetPeers(peers, voters_);
  if (platform_.remember) platform_.remember(peers);
}

void CatalogReplicaReconciler::FollowVoters() {
  const replication::Group* const group = platform_.shard->Find(kCatalogGroup);
  if (group == nullptr || group->core() == nullptr) return;
  const raft::Membership& now = group->core()->membership();
  const auto& both = now.IsJoint() ? now.outgoing : now.voters;
  if (std::equal(both.begin(), both.end(), voters_.begin(), voters_.end())) return;
  voters_.assign(both.begin(), both.end());
  if (!peers_.empty()) platform_.node->SetPeers(peers_, voters_);
}

void CatalogReplicaReconciler::OnPass() {
  if (platform_.catalog == nullptr) return;
  FollowVoters();
  if (platform_.catalog->leads()) Reconcile();
}

// One change at a time: a group refuses further changes while one is pending.
void CatalogReplicaReconciler::Reconcile() {
  if (peers_.empty()) return;
  replication::Group* const group = platform_.shard->Find(kCatalogGroup);
  if (group == nullptr || group->core() == nullptr) return;
  const raft::Membership& now = group->core()->membership();
  if (now.IsJoint()) return;
  const auto is_wanted = [this](NodeId node) {
    if (node == leaver_) return false;
    return std::any_of(peers_.begin(), peers_.end(),
                       [node](const PeerAddress& peer) { return peer.node == node; });
  };
  for (const NodeId node : group->Members()) {
    if (is_wanted(node)) continue;
    group->RemoveMember(node);
    return;
  }
  for (const PeerAddress& peer : peers_) {
    if (now.IsVoter(peer.node) || peer.node == leaver_) continue;
    // A learner waits for its promotion while a voter is down. Further nodes must not wait for it.
    const bool is_new = !now.IsLearner(peer.node);
    group->AddMember(peer.node, kVotersMax);
    if (is_new) return;
  }
}

}  // namespace warren::broker
