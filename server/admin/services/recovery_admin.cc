#include "operations/membership/recovery.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

class RecoveryAdmin final : public api::RecoveryAdmin::Service {
 public:
  explicit RecoveryAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status RecoverMajority(ServerContext* call, const api::RecoverMajorityRequest* request,
                               grpc::ServerWriter<api::Recovered>* writer) override {
    const auto rows = operations::RecoverMajority(admin_.For(*call), *request);
    if (rows.ok() && request->for_good())
      admin_.Done(*call, {.event = "cluster.majority_recovered", .name = request->lost()},
                  absl::OkStatus());
    return WriteAll(writer, rows);
  }

  grpc::Status ResumeVoting(ServerContext* call, const api::ResumeVotingRequest*,
                            api::Done*) override {
    return admin_.Done(*call, {.event = "node.voting_resumed"},
                       operations::ResumeVoting(admin_.context()));
  }

  grpc::Status ListStranded(ServerContext*, const api::ListStrandedRequest* request,
                            grpc::ServerWriter<api::StrandedGroup>* writer) override {
    return WriteAll(writer, operations::ListStranded(admin_.context(), *request));
  }

  grpc::Status GoOnAlone(ServerContext*, const api::GoOnAloneRequest* request,
                         grpc::ServerWriter<api::GoneOn>* writer) override {
    return WriteAll(writer, operations::GoOnAlone(admin_.context(), *request));
  }

 private:
  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeRecoveryAdmin(const AdminContext* admin) {
  return std::make_unique<RecoveryAdmin>(admin);
}

}  // namespace warren::server
