// ReplicaAdmin: changes the members and leaders of queues in the catalog. The groups follow
// (broker/catalog/replica_reconciler.h), and the calls wait for them.
#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

#include "cluster/catalog/pattern.h"
#include "cluster/placement/placement.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/queue_placement.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using broker::QueuePointer;
using cluster::NodeId;
using grpc::ServerContext;

absl::Status NoQuorumQueue(const cluster::Queue& queue) {
  return absl::InvalidArgumentError(absl::StrCat("queue '", queue.name, "' is not a quorum queue"));
}

// Selects queues by patterns for their names and those of their virtual hosts.
class Selection {
 public:
  static absl::StatusOr<Selection> Of(const std::string& vhosts, const std::string& queues) {
    auto vhost = cluster::Pattern::Compile(vhosts);
    if (!vhost.ok()) return vhost.status();
    auto queue = cluster::Pattern::Compile(queues);
    if (!queue.ok()) return queue.status();
    return Selection(*std::move(vhost), *std::move(queue));
  }

  std::vector<QueuePointer> In(const cluster::State& state) const {
    std::vector<QueuePointer> selected;
    for (const auto& [name, vhost] : state.vhosts()) {
      if (!vhost_->Matches(name)) continue;
      for (const auto& [queue_name, queue] : vhost.queues) {
        const bool is_meant = queue->type == cluster::QueueType::kQuorum;
        if (is_meant && queue_->Matches(queue_name)) selected.push_back(queue);
      }
    }
    return selected;
  }

 private:
  using Pattern = std::shared_ptr<const cluster::Pattern>;
  Selection(Pattern vhost, Pattern queue) : vhost_(std::move(vhost)), queue_(std::move(queue)) {}

  Pattern vhost_;
  Pattern queue_;
};

class ReplicaAdmin final : public api::ReplicaAdmin::Service {
 public:
  explicit ReplicaAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status AddMember(ServerContext* call, const api::ChangeMemberRequest* request,
                         api::Done*) override {
    return ChangeMember(*call, *request, "queue.member_added",
                        [](const cluster::Queue& queue,
                           const MemberList::Node& node) -> absl::StatusOr<std::vector<NodeId>> {
                          if (!node.is_up) return NotThere(node);
                          if (absl::c_linear_search(queue.members, node.record.node))
                            return queue.members;
                          return With(queue.members, node.record.node);
                        });
  }

  grpc::Status DeleteMember(ServerContext* call, const api::ChangeMemberRequest* request,
                            api::Done*) override {
    return ChangeMember(*call, *request, "queue.member_deleted",
                        [](const cluster::Queue& queue,
                           const MemberList::Node& node) -> absl::StatusOr<std::vector<NodeId>> {
                          if (!absl::c_linear_search(queue.members, node.record.node))
                            return queue.members;
                          if (queue.members.size() == 1) return LastOne(queue);
                          return Without(queue.members, node.record.node);
                        });
  }

  grpc::Status TransferLeadership(ServerContext* call, const api::ChangeMemberRequest* request,
                                  api::Done*) override {
    QueuePointer queue;
    MemberList::Node node;
    if (grpc::Status found = Find(*request, &queue, &node); !found.ok()) return found;
    // Otherwise the leadership would soon return to the preferred leader.
    if (!AdminContext::IsRelayed(*call) && queue->members.front() != node.record.node) {
      std::vector<NodeId> members = queue->members;
      const auto at = std::find(members.begin(), members.end(), node.record.node);
      if (at == members.end()) {
        return {grpc::StatusCode::FAILED_PRECONDITION,
                absl::StrCat("queue '", queue->name, "' has no member on ", node.name,
                             "; add one with add_member first")};
      }
      std::iter_swap(members.begin(), at);
      const absl::Status placed = admin_.broker().Submit(cluster::PlaceQueue{
          .group = queue->group, .members = members, .expected_members = queue->members});
      if (!placed.ok()) return ToGrpc(placed);
    }
    grpc::Status status = ToGrpc(admin_.broker().TransferLeadership(*queue, node.record.node));
    // Another node leads the queue.
    if (status.error_code() == grpc::StatusCode::FAILED_PRECONDITION) {
      admin_.AskOthers(*call, "ReplicaAdmin/TransferLeadership", *request,
                       [&status](const PeerAdminClients::Answer& answer) {
                         const bool is_leader =
                             answer.status.error_code() != grpc::StatusCode::FAILED_PRECONDITION;
                         if (is_leader) status = answer.status;
                         return !is_leader;
                       });
    }
    if (!status.ok()) return status;
    return admin_.Done(*call, DeedOf("queue.leadership_transferred", *queue), absl::OkStatus());
  }

  grpc::Status Grow(ServerContext* call, const api::ChangeMembersRequest* request,
                    grpc::ServerWriter<api::ChangedQueue>* writer) override {
    return ChangeMembers(*call, *request, writer,
                         [](const cluster::Queue& queue, NodeId node) -> std::vector<NodeId> {
                           if (absl::c_linear_search(queue.members, node)) return queue.members;
                           return With(queue.members, node);
                         });
  }

  grpc::Status Shrink(ServerContext* call, const api::ChangeMembersRequest* request,
                      grpc::ServerWriter<api::ChangedQueue>* writer) override {
    return ChangeMembers(*call, *request, writer, [](const cluster::Queue& queue, NodeId node) {
      return Without(queue.members, node);
    });
  }

  grpc::Status Rebalance(ServerContext* call, const api::RebalanceRequest* request,
                         grpc::ServerWriter<api::NodeLoad>* writer) override {
    const auto selection = Selection::Of(request->vhost_pattern(), request->queue_pattern());
    if (!selection.ok()) return ToGrpc(selection.status());
    const MemberList member_list = admin_.LookAtNodes();
    std::vector<NodeId> nodes;
    for (const MemberList::Node& node : member_list.nodes()) {
      if (node.is_up && !node.record.drained) nodes.push_back(node.record.node);
    }
    std::vector<cluster::Placement> placements;
    for (const QueuePointer& queue : Select(*selection)) {
      placements.push_back({.group = queue->group, .members = queue->members});
    }
    std::map<NodeId, uint32_t> homes;
    for (const NodeId node : nodes) homes[node] = 0;
    for (const cluster::Placement& placement : placements) ++homes[placement.members.front()];
    std::vector<cluster::Step> steps;
    for (cluster::Placement& placement : cluster::EvenOutHomes(placements, nodes)) {
      const auto old = std::find_if(placements.begin(), placements.end(), [&](const auto& each) {
        return each.group == placement.group;
      });
      --homes[old->members.front()];
      ++homes[placement.members.front()];
      steps.emplace_back(cluster::PlaceQueue{.group = placement.group,
                                             .members = std::move(placement.members),
                                             .expected_members = old->members});
    }
    const absl::Status moved = SubmitSteps(admin_, std::move(steps));
    if (!moved.ok()) return ToGrpc(moved);
    const grpc::Status written = WriteAll(writer, homes, [&member_list](const auto& home) {
      api::NodeLoad row;
      row.set_node(member_list.NameOf(home.first));
      row.set_quorum_queues(home.second);
      return row;
    });
    if (!written.ok()) return written;
    return admin_.Done(*call, {.event = "cluster.rebalanced"}, absl::OkStatus());
  }

 private:
  static std::vector<NodeId> With(std::vector<NodeId> members, NodeId node) {
    members.push_back(node);
    return members;
  }
  static std::vector<NodeId> Without(std::vector<NodeId> members, NodeId node) {
    std::erase(members, node);
    return members;
  }
  // The operator's number of members also becomes the target size. Otherwise the catalog's leader
  // would revert the change (broker/catalog/member_replacer.h).
  static cluster::PlaceQueue Placement(const cluster::Queue& queue, std::vector<NodeId> members) {
    const auto size = static_cast<uint32_t>(members.size());
    cluster::PlaceQueue command{
        .group = queue.group, .members = std::move(members), .expected_members = queue.members};
    const bool has_fewer = size < queue.members.size();
    if (has_fewer || size > queue.target_group_size) command.chosen_group_size = size;
    return command;
  }
  static absl::Status NotThere(const MemberList::Node& node) {
    return absl::UnavailableError(
        absl::StrCat(node.name, " is down or cannot be reached from this node"));
  }
  static absl::Status LastOne(const cluster::Queue& queue) {
    return absl::FailedPreconditionError(absl::StrCat(
        "queue '", queue.name, "' has no other member; to remove the last one, delete the queue"));
  }
  static AuditEntry DeedOf(base::LogName event, const cluster::Queue& queue) {
    return {.event = event, .vhost = queue.vhost, .name = queue.name};
  }

  grpc::Status Find(const api::ChangeMemberRequest& request, QueuePointer* queue,
                    MemberList::Node* node) const {
    if (grpc::Status found = admin_.FindQueue(request.vhost(), request.queue(), queue);
        !found.ok()) {
      return found;
    }
    if ((*queue)->type != cluster::QueueType::kQuorum) return ToGrpc(NoQuorumQueue(**queue));
    return admin_.FindNode(request.member(), node);
  }

  template <typename Edit>  // StatusOr<std::vector<NodeId>> Edit(const Queue&, const Node&)
  grpc::Status ChangeMember(const ServerContext& call, const api::ChangeMemberRequest& request,
                            base::LogName event, Edit edit) const {
    QueuePointer queue;
    MemberList::Node node;
    if (grpc::Status found = Find(request, &queue, &node); !found.ok()) return found;
    absl::StatusOr<std::vector<NodeId>> members = edit(*queue, node);
    if (!members.ok()) return ToGrpc(members.status());
    if (*members == queue->members) return grpc::Status::OK;
    absl::Status changed = admin_.broker().Submit(Placement(*queue, *members));
    if (changed.ok()) changed = AwaitMembers(admin_, call, *queue);
    return admin_.Done(call, DeedOf(event, *queue), changed);
  }

  // std::vector<NodeId> Edit(const Queue&, NodeId). An empty result is reported as an error,
  // because a queue keeps its last member.
  template <typename Edit>
  grpc::Status ChangeMembers(const ServerContext& call, const api::ChangeMembersRequest& request,
                             grpc::ServerWriter<api::ChangedQueue>* writer, Edit edit) const {
    MemberList::Node node;
    if (grpc::Status found = admin_.FindNode(request.member(), &node); !found.ok()) return found;
    const auto selection = Selection::Of(request.vhost_pattern(), request.queue_pattern());
    if (!selection.ok()) return ToGrpc(selection.status());
    std::vector<std::pair<QueuePointer, std::vector<NodeId>>> changes;
    std::vector<cluster::Step> steps;
    for (const QueuePointer& queue : Select(*selection)) {
      if (request.even_sizes_only() && queue->members.size() % 2 != 0) continue;
      std::vector<NodeId> members = edit(*queue, node.record.node);
      if (members == queue->members) continue;
      if (!members.empty()) steps.emplace_back(Placement(*queue, members));
      changes.emplace_back(queue, std::move(members));
    }
    const absl::Status submitted = SubmitSteps(admin_, std::move(steps));
    if (!submitted.ok()) return ToGrpc(submitted);
    for (const auto& [queue, members] : changes) {
      const absl::Status followed =
          members.empty() ? LastOne(*queue) : AwaitMembers(admin_, call, *queue);
      api::ChangedQueue row;
      row.set_vhost(queue->vhost);
      row.set_name(queue->name);
      row.set_size(static_cast<uint32_t>(std::max<size_t>(members.size(), 1)));
      row.set_result(followed.ok() ? "ok" : std::string(followed.message()));
      if (!writer->Write(row)) return grpc::Status::OK;
    }
    return admin_.Done(call, {.event = "cluster.members_changed", .name = node.name},
                       absl::OkStatus());
  }

  std::vector<QueuePointer> Select(const Selection& selection) const {
    std::vector<QueuePointer> selected;
    admin_.LookAtState([&](const cluster::State& state) { selected = selection.In(state); });
    return selected;
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeReplicaAdmin(const AdminContext* admin) {
  return std::make_unique<ReplicaAdmin>(admin);
}

}  // namespace warren::server
