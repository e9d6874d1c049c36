// MembershipAdmin: resets this node, which then joins another cluster or runs alone.
#include <atomic>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"

#include "base/status_macros.h"
#include "operations/membership/node_evacuation.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/services.h"
#include "server/cluster/join_client.h"
#include "server/cluster/pending_reset.h"
#include "server/config/value.h"

namespace warren::server {
namespace {

using grpc::ServerContext;
using operations::NodeEvacuation;

// Other nodes take over the queues that they can lead within milliseconds.
constexpr absl::Duration kDrainTimeout = absl::Seconds(30);
constexpr absl::Duration kLeaveTimeout = absl::Seconds(20);
// Longer than the member's own limit for its two changes of the catalog.
constexpr absl::Duration kAdmissionTimeout = absl::Seconds(90);

class MembershipAdmin final : public api::MembershipAdmin::Service {
 public:
  explicit MembershipAdmin(const AdminContext* admin)
      : admin_(*admin), config_(*admin->platform().config) {}

  grpc::Status JoinCluster(ServerContext* call, const api::JoinClusterRequest* request,
                           api::Restarting* reply) override {
    if (!config_.cluster.IsEnabled()) {
      return {grpc::StatusCode::FAILED_PRECONDITION,
              "other nodes cannot connect to this node; set warren.cluster.listener, "
              "warren.cluster.address and warren.cluster.secret, then restart it"};
    }
    // The recovered cluster has the same id, and would answer that the node is already a member.
    const std::string superseded = admin_.context().host.DescribeSecondCluster().why_superseded;
    if (!superseded.empty()) return {grpc::StatusCode::FAILED_PRECONDITION, superseded};
    const std::optional<std::string> address = ParseNodeAddress(request->member());
    if (!address) {
      return {grpc::StatusCode::INVALID_ARGUMENT,
              absl::StrCat("'", request->member(),
                           "' is not a node address; expected host, host:port or name@host")};
    }
    NodeEvacuation evacuation(admin_.For(*call), NodeEvacuation::LossOf(request->for_good()));
    return Begin(*call, {.event = "node.joins", .name = *address}, reply,
                 [&](const join::v1::Node& self) { return Leave(evacuation, self, *address); });
  }

  grpc::Status Reset(ServerContext* call, const api::ResetRequest* request,
                     api::Restarting* reply) override {
    if (request->by_force()) {
      return Begin(*call, {.event = "node.reset_by_force"}, reply,
                   [this](const join::v1::Node& self) {
                     return Save({.becomes = FoundCluster(self, Random64)});
                   });
    }
    NodeEvacuation evacuation(admin_.For(*call), NodeEvacuation::LossOf(request->for_good()));
    return Begin(*call, {.event = "node.reset"}, reply,
                 [&](const join::v1::Node& self) { return Leave(evacuation, self, std::nullopt); });
  }

  grpc::Status Evacuate(ServerContext* call, const api::EvacuateRequest* request,
                        api::Done*) override {
    NodeEvacuation evacuation(admin_.For(*call), NodeEvacuation::LossOf(request->for_good()));
    absl::Status moved = evacuation.CheckWithoutLeaving();
    if (moved.ok()) moved = MoveAway(evacuation, [] { return absl::OkStatus(); });
    return admin_.Done(*call, {.event = "node.evacuated"}, moved);
  }

  grpc::Status CreateCluster(ServerContext*, const api::CreateClusterRequest*,
                             api::CreateClusterReply*) override {
    return {grpc::StatusCode::FAILED_PRECONDITION, "the node already belongs to a cluster"};
  }

  grpc::Status RemoveLeavingNode(ServerContext*, const api::RemoveLeavingNodeRequest* request,
                                 api::Done*) override {
    const absl::MutexLock one_after_the_other(&letting_go_);
    return ToGrpc(admin_.broker().RemoveLeavingNode(cluster::NodeId(request->id())));
  }

 private:
  // After prepare(the new node) has succeeded, the operation cannot be cancelled.
  template <typename Prepare>
  grpc::Status Begin(const ServerContext& call, const AuditEntry& entry, api::Restarting* reply,
                     Prepare prepare) {
    if (begins_.exchange(true)) {
      return {grpc::StatusCode::FAILED_PRECONDITION, "the node is already being reset"};
    }
    const join::v1::Node self = Introduce(config_, NewNodeId(Random64));
    const absl::Status prepared = prepare(self);
    if (!prepared.ok()) {
      begins_ = false;
      return ToGrpc(prepared);
    }
    reply->set_id(self.id());
    admin_.platform().restart_for_reset();
    return admin_.Done(call, entry, absl::OkStatus());
  }

  absl::Status Leave(NodeEvacuation& evacuation, const join::v1::Node& self,
                     const std::optional<std::string>& to) const {
    WARREN_RETURN_IF_ERROR(evacuation.Check());
    join::v1::JoinRequest request;
    *request.mutable_node() = self;
    request.set_member_of(admin_.broker().node().identity().cluster);
    request.set_asks_only(true);
    if (to) WARREN_RETURN_IF_ERROR(Join(*to, request).status());
    request.set_asks_only(false);
    return MoveAway(evacuation, [&] { return BeElsewhere(request, to); });
  }

  // Drains this node, moves its queues to other nodes, and calls finish(). After an error, the
  // queues are moved back, and the node serves clients again.
  absl::Status MoveAway(NodeEvacuation& evacuation,
                        absl::FunctionRef<absl::Status()> finish) const {
    absl::Status left = evacuation.AddReplicas();
    const bool is_shared = left.ok();
    if (left.ok()) left = admin_.platform().drain(kDrainTimeout);
    if (left.ok()) left = evacuation.RemoveReplicas();
    if (left.ok()) left = finish();
    if (left.ok()) return left;
    absl::Status back = is_shared ? admin_.platform().revive() : absl::OkStatus();
    back.Update(evacuation.Restore());
    if (back.ok()) return left;
    return absl::Status(
        left.code(), absl::StrCat(left.message(),
                                  "; afterwards, the node could not return to normal operation: ",
                                  back.message()));
  }

  absl::StatusOr<join::v1::JoinReply> Join(const std::string& to,
                                           const join::v1::JoinRequest& request) const {
    auto reply = AskToJoin({.address = to, .timeout = kAdmissionTimeout}, request, config_.cluster);
    if (reply.ok()) return reply;
    return absl::Status(reply.status().code(),
                        absl::StrCat(to, " refuses to admit node '", request.node().name(),
                                     "': ", reply.status().message()));
  }

  // Makes the node leave its cluster, after it was admitted to another one if `to` is set.
  absl::Status BeElsewhere(const join::v1::JoinRequest& request,
                           const std::optional<std::string>& to) const {
    PendingReset start{.becomes = FoundCluster(request.node(), Random64)};
    if (to) {
      WARREN_ASSIGN_OR_RETURN(const join::v1::JoinReply reply, Join(*to, request));
      start.becomes = JoinedBy(reply, request.node());
    }
    start.old_node = admin_.broker().node().identity().node;
    for (const cluster::MemberRecord& other : admin_.platform().peer_admins.Present()) {
      start.old_peers.push_back({.node = other.node, .name = other.name, .address = other.address});
    }
    WARREN_RETURN_IF_ERROR(Save(start));
    if (start.old_peers.empty()) return absl::OkStatus();
    const absl::Status left = LeaveCluster(config_, *admin_.platform().clock, start, kLeaveTimeout);
    if (!left.ok()) {
      WARREN_RETURN_IF_ERROR(RemovePendingReset(config_.node.data_dir));
      return absl::Status(
          left.code(), absl::StrCat("the other nodes did not remove this node from the cluster: ",
                                    left.message()));
    }
    start.old_peers.clear();
    // The next start then asks the other nodes again.
    if (const absl::Status saved = Save(start); !saved.ok()) {
      admin_.platform().log.Warning("node.leave_not_saved", {{"why", saved}});
    }
    return absl::OkStatus();
  }

  absl::Status Save(const PendingReset& start) const {
    return SavePendingReset(config_.node.data_dir, start);
  }

  const AdminContext& admin_;
  const Config& config_;
  std::atomic<bool> begins_ = false;
  absl::Mutex letting_go_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeMembershipAdmin(const AdminContext* admin) {
  return std::make_unique<MembershipAdmin>(admin);
}

}  // namespace warren::server
