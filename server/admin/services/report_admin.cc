// ReportAdmin: answers the questions of other nodes.
#include "proto/admin.grpc.pb.h"
#include "server/admin/pieces.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

class ReportAdmin final : public api::ReportAdmin::Service {
 public:
  explicit ReportAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status Report(grpc::ServerContext*, const api::ReportRequest* request,
                      grpc::ServerWriter<api::Piece>* writer) override {
    reports::Question question;
    if (!question.ParseFromString(request->question()))
      return {grpc::StatusCode::INVALID_ARGUMENT, "the question is malformed"};
    reports::Report report;
    const absl::Status answered = admin_.context().ask_here(question, &report);
    if (answered.ok()) WritePieces(report.SerializeAsString(), writer);
    return ToGrpc(answered);
  }

 private:
  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeReportAdmin(const AdminContext* admin) {
  return std::make_unique<ReportAdmin>(admin);
}

}  // namespace warren::server
