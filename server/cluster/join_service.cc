#include "server/cluster/join_service.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "replication/transport/hello.h"

namespace warren::server {
namespace {

using replication::NodeId;

cluster::MemberRecord MemberOf(const join::v1::Node& node) {
  return {.node = NodeId(node.id()),
          .name = node.name(),
          .address = node.address(),
          .zone = node.zone()};
}

}  // namespace

void JoinService::SetBroker(broker::Broker* broker) {
  const absl::MutexLock lock(&mutex_);
  broker_ = broker;
}

absl::Status JoinService::Join(const join::v1::JoinRequest& request, const Caller& from,
                               join::v1::JoinReply* reply) {
  const absl::MutexLock lock(&mutex_);
  // Requests wait for each other. On a slow cluster, those that have timed out would delay their
  // own retries, or replace the member that their node has become after a restart.
  if (from.has_gone()) return absl::CancelledError("the caller has stopped waiting");
  const absl::Status admitted = Admit(request, reply);
  if (!admitted.ok()) {
    log_.Warning(
        "cluster.join_refused",
        {{"name", request.node().name()}, {"from", from.address}, {"why", admitted.ToString()}});
  }
  return admitted;
}

absl::Status JoinService::Admit(const join::v1::JoinRequest& request, join::v1::JoinReply* reply) {
  // Data of the version in use may be stored already, so an earlier one is not enough.
  const uint32_t in_use =
      broker_ == nullptr ? replication::kProtocolMin : broker_->topology()->settings().protocol;
  if (request.protocol_min() > replication::kProtocolMax || request.protocol_max() < in_use) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the new node supports protocol versions ", request.protocol_min(), " to ",
        request.protocol_max(), ", the cluster ", in_use, " to ", replication::kProtocolMax,
        "; install a version of Warren that is compatible with the cluster"));
  }
  if (broker_ == nullptr)
    return absl::UnavailableError("this node is not a member of a cluster yet");
  const cluster::MemberRecord joiner = MemberOf(request.node());
  const replication::NodeIdentity& self = broker_->node().identity();
  if (request.member_of() == self.cluster) {
    return absl::AlreadyExistsError(
        absl::StrCat("node '", joiner.name, "' is already a member of this cluster"));
  }
  for (const auto& [member, is_up] : broker_->ListMembers()) {
    // This node may be about to leave; then there would be no cluster here.
    if (member.node == self.node && member.drained) {
      return absl::UnavailableError(
          "this node is in maintenance; join through another node, or revive this one");
    }
    if (member.name != joiner.name || member.node == joiner.node) continue;
    if (is_up) {
      return absl::FailedPreconditionError(
          absl::StrCat("a node named '", joiner.name, "' is already running at ", member.address,
                       "; the new node needs another node_name, and a prefix such as rabbit@ does "
                       "not count"));
    }
    if (request.asks_only()) continue;
    // A node with the same name and another id has lost its data and starts again.
    log_.Warning("cluster.member_replaced", {{"name", member.name}, {"lost", member.node.value()}});
    WARREN_RETURN_IF_ERROR(
        broker_->Submit(cluster::RemoveMember{.node = member.node, .successor = joiner}));
  }
  if (request.asks_only()) return absl::OkStatus();
  WARREN_RETURN_IF_ERROR(broker_->Submit(cluster::PutMember{joiner}));
  reply->set_cluster(self.cluster);
  for (const auto& [member, is_up] : broker_->ListMembers()) {
    join::v1::Node* const node = reply->add_members();
    node->set_id(member.node.value());
    node->set_name(member.name);
    node->set_address(member.address);
    node->set_zone(member.zone);
  }
  log_.Info("cluster.joined", {{"name", joiner.name}, {"address", joiner.address}});
  return absl::OkStatus();
}

}  // namespace warren::server
