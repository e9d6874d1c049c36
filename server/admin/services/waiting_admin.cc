#include "server/admin/services/waiting_admin.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "proto/admin.pb.h"
#include "server/admin/admin_context.h"

namespace warren::server {
namespace {

// Answers one call without reading its request, and deletes itself.
class WaitingAnswer final : public grpc::ServerGenericBidiReactor {
 public:
  explicit WaitingAnswer(grpc::Status error) { Finish(std::move(error)); }
  explicit WaitingAnswer(const google::protobuf::Message& reply, std::function<void()> then = {})
      : then_(std::move(then)) {
    const grpc::Slice bytes(reply.SerializeAsString());
    reply_ = grpc::ByteBuffer(&bytes, 1);
    StartWriteAndFinish(&reply_, grpc::WriteOptions(), grpc::Status::OK);
  }

  void OnDone() override {
    if (then_) then_();
    delete this;
  }

 private:
  grpc::ByteBuffer reply_;
  std::function<void()> then_;
};

class WaitingAdmin final : public grpc::CallbackGenericService {
 public:
  explicit WaitingAdmin(WaitingNode node) : node_(std::move(node)) {}

  grpc::ServerGenericBidiReactor* CreateReactor(grpc::GenericCallbackServerContext* call) override {
    const std::string& method = call->method();
    if (method == "/warren.admin.v1.NodeAdmin/Ping") {
      api::Pong pong;
      pong.set_node(node_.name);
      pong.set_version(node_.version);
      pong.set_why_not_ready(node_.why_waiting());
      return new WaitingAnswer(pong);
    }
    if (method == "/warren.admin.v1.ControlAdmin/Stop") {
      return new WaitingAnswer(api::Done(), node_.stop);
    }
    if (method == "/warren.admin.v1.MembershipAdmin/CreateCluster") {
      const absl::Status created = node_.create_cluster();
      if (!created.ok() && !absl::IsUnavailable(created)) return new WaitingAnswer(ToGrpc(created));
      api::CreateClusterReply reply;
      reply.set_is_created(created.ok());
      return new WaitingAnswer(reply);
    }
    return new WaitingAnswer(grpc::Status(
        grpc::StatusCode::UNAVAILABLE,
        absl::StrCat("node ", node_.name, " is running but not ready: ", node_.why_waiting())));
  }

 private:
  const WaitingNode node_;
};

}  // namespace

std::unique_ptr<grpc::CallbackGenericService> MakeWaitingAdmin(WaitingNode node) {
  return std::make_unique<WaitingAdmin>(std::move(node));
}

}  // namespace warren::server
