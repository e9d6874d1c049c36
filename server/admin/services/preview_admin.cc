// PreviewAdmin: dry runs of other services' calls.
#include <utility>

#include "operations/definitions/preview.h"
#include "operations/membership/node_removal.h"
#include "operations/queues/queue_type.h"
#include "proto/preview.grpc.pb.h"
#include "server/admin/change_requests.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

class PreviewAdmin final : public api::PreviewAdmin::Service {
 public:
  explicit PreviewAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status PreviewSetPolicy(grpc::ServerContext* call, const api::SetPolicyRequest* request,
                                api::Preview* reply) override {
    absl::StatusOr<cluster::PutPolicy> put = CommandOf(*request);
    if (!put.ok()) return ToGrpc(put.status());
    grpc::Status status = PreviewIn(*call, request->policy().vhost(), *put, reply);
    if (status.ok()) admin_.WarnAbout(*call, put->policy);
    return status;
  }

  grpc::Status PreviewClearPolicy(grpc::ServerContext* call, const api::ClearPolicyRequest* request,
                                  api::Preview* reply) override {
    return PreviewIn(*call, request->vhost(), CommandOf(*request), reply);
  }

  grpc::Status PreviewImport(grpc::ServerContext* call, grpc::ServerReader<api::Piece>* reader,
                             api::Preview* reply) override {
    api::Piece whole;
    if (grpc::Status read = ReadDefinitions(admin_, *call, reader, &whole); !read.ok()) return read;
    return Reply(operations::PreviewImport(admin_.For(*call), "definitions", whole.text(),
                                           whole.vhost(), ""),
                 reply);
  }

  grpc::Status PreviewChangeQueueType(grpc::ServerContext* call,
                                      const api::ChangeQueueTypeRequest* request,
                                      api::Preview* reply) override {
    return Reply(operations::PreviewQueueType(admin_.For(*call), *request), reply);
  }

  grpc::Status PreviewForgetMember(grpc::ServerContext* call,
                                   const api::ForgetMemberRequest* request,
                                   api::Preview* reply) override {
    return Reply(operations::PreviewForgetting(admin_.For(*call), request->member(),
                                               Evacuation::LossOf(request->for_good())),
                 reply);
  }

  grpc::Status PreviewEvacuate(grpc::ServerContext* call, const api::EvacuateRequest* request,
                               api::Preview* reply) override {
    return Reply(
        operations::PreviewEvacuation(admin_.For(*call), Evacuation::LossOf(request->for_good())),
        reply);
  }

  grpc::Status PreviewReset(grpc::ServerContext* call, const api::PreviewResetRequest* request,
                            api::Preview* reply) override {
    return Reply(
        operations::PreviewReset(admin_.For(*call), Evacuation::LossOf(request->for_good())),
        reply);
  }

  grpc::Status PreviewReplacement(grpc::ServerContext* call,
                                  const api::PreviewReplacementRequest* request,
                                  api::Preview* reply) override {
    return Reply(operations::PreviewReplacement(admin_.For(*call), request->member()), reply);
  }

 private:
  using Evacuation = operations::NodeEvacuation;

  static grpc::Status Reply(absl::StatusOr<api::Preview> preview, api::Preview* reply) {
    if (preview.ok()) *reply = std::move(*preview);
    return ToGrpc(preview.status());
  }

  // Names a missing vhost in the same words as AdminContext::Change().
  grpc::Status PreviewIn(grpc::ServerContext& call, const std::string& vhost,
                         const cluster::Command& command, api::Preview* reply) const {
    if (grpc::Status missing = admin_.FindVhost(vhost); !missing.ok()) return missing;
    return Reply(operations::PreviewCommand(admin_.For(call), command), reply);
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakePreviewAdmin(const AdminContext* admin) {
  return std::make_unique<PreviewAdmin>(admin);
}

}  // namespace warren::server
