#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "broker/client_id.h"
#include "operations/clients.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

class ConnectionAdmin final : public api::ConnectionAdmin::Service {
 public:
  explicit ConnectionAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ListConnections(ServerContext* call, const api::ListConnectionsRequest* request,
                               grpc::ServerWriter<api::Connection>* writer) override {
    const auto report = admin_.For(*call).AskAll(reports::Question::CONNECTIONS);
    for (const auto& each : report.all.connections()) {
      if (absl::StrContains(each.row().protocol(), request->protocol()) &&
          !writer->Write(each.row()))
        break;
    }
    return grpc::Status::OK;
  }

  grpc::Status ListChannels(ServerContext* call, const api::ListChannelsRequest*,
                            grpc::ServerWriter<api::Channel>* writer) override {
    return WriteAll(writer, admin_.For(*call).AskAll(reports::Question::CHANNELS).all.channels(),
                    [](const auto& each) { return each.row(); });
  }

  grpc::Status ListConsumers(ServerContext* call, const api::ListConsumersRequest* request,
                             grpc::ServerWriter<api::Consumer>* writer) override {
    if (grpc::Status missing = admin_.FindVhost(request->vhost()); !missing.ok()) return missing;
    reports::Question question;
    question.set_topic(reports::Question::CONSUMERS);
    question.set_vhost(request->vhost());
    return WriteAll(writer, admin_.For(*call).AskAll(question).all.consumers(),
                    [](const auto& each) { return each.row(); });
  }

  grpc::Status CloseConnections(ServerContext* call, const api::CloseConnectionsRequest* request,
                                api::ConnectionsClosed* reply) override {
    if (request->has_vhost()) {
      if (grpc::Status missing = admin_.FindVhost(request->vhost()); !missing.ok()) return missing;
    }
    const auto matches = [request](const reports::Connection& each) {
      const api::Connection& row = each.row();
      if (!request->has_pid())
        return request->all() || (request->has_vhost() && row.vhost() == request->vhost());
      return row.name() == request->pid() ||
             broker::ParseConnectionPid(row.node(), request->pid()) == each.id();
    };
    const uint64_t limit = request->limit() == 0 ? UINT64_MAX : request->limit();
    reply->set_connections(operations::CloseConnections(
        admin_.For(*call), matches, request->reason(), request->has_pid() ? 1 : limit));
    if (request->has_pid() && reply->connections() == 0) {
      return {grpc::StatusCode::NOT_FOUND, absl::StrCat("no connection ", request->pid())};
    }
    return admin_.Done(*call,
                       {.event = "connection.closed_by_operator",
                        .vhost = request->vhost(),
                        .name = request->pid()},
                       absl::OkStatus());
  }

 private:
  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeConnectionAdmin(const AdminContext* admin) {
  return std::make_unique<ConnectionAdmin>(admin);
}

}  // namespace warren::server
