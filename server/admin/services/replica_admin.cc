#include "operations/queues/replicas.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

class ReplicaAdmin final : public api::ReplicaAdmin::Service {
 public:
  explicit ReplicaAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status AddMember(ServerContext* call, const api::ChangeMemberRequest* request,
                         api::Done*) override {
    return admin_.Done(
        *call, {.event = "queue.member_added", .vhost = request->vhost(), .name = request->queue()},
        operations::ChangeMember(admin_.For(*call), operations::MemberChange::kAdd, *request));
  }

  grpc::Status DeleteMember(ServerContext* call, const api::ChangeMemberRequest* request,
                            api::Done*) override {
    return admin_.Done(
        *call,
        {.event = "queue.member_deleted", .vhost = request->vhost(), .name = request->queue()},
        operations::ChangeMember(admin_.For(*call), operations::MemberChange::kDelete, *request));
  }

  grpc::Status TransferLeadership(ServerContext* call, const api::ChangeMemberRequest* request,
                                  api::Done*) override {
    return admin_.Done(*call,
                       {.event = "queue.leadership_transferred",
                        .vhost = request->vhost(),
                        .name = request->queue()},
                       operations::TransferLeadership(admin_.For(*call), *request));
  }

  grpc::Status Grow(ServerContext* call, const api::ChangeMembersRequest* request,
                    grpc::ServerWriter<api::ChangedQueue>* writer) override {
    return ChangeMembers(*call, operations::MemberChange::kAdd, *request, writer);
  }

  grpc::Status Shrink(ServerContext* call, const api::ChangeMembersRequest* request,
                      grpc::ServerWriter<api::ChangedQueue>* writer) override {
    return ChangeMembers(*call, operations::MemberChange::kDelete, *request, writer);
  }

  grpc::Status Rebalance(ServerContext* call, const api::RebalanceRequest* request,
                         grpc::ServerWriter<api::NodeLoad>* writer) override {
    const auto rows = operations::Rebalance(admin_.For(*call), *request);
    WriteAll(writer, rows);
    return admin_.Done(*call, {.event = "cluster.rebalanced"}, rows.status());
  }

 private:
  grpc::Status ChangeMembers(ServerContext& call, operations::MemberChange change,
                             const api::ChangeMembersRequest& request,
                             grpc::ServerWriter<api::ChangedQueue>* writer) const {
    const auto write = [writer](const api::ChangedQueue& row) { return writer->Write(row); };
    return admin_.Done(call, {.event = "cluster.members_changed", .name = request.member()},
                       operations::ChangeMembers(admin_.For(call), change, request, write));
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeReplicaAdmin(const AdminContext* admin) {
  return std::make_unique<ReplicaAdmin>(admin);
}

}  // namespace warren::server
