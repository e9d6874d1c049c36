#include <memory>

#include "absl/strings/match.h"

#include "operations/clients/mqtt.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

class MqttAdmin final : public api::MqttAdmin::Service {
 public:
  explicit MqttAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ListMqttConnections(ServerContext* call, const api::ListConnectionsRequest* request,
                                   grpc::ServerWriter<api::MqttConnection>* writer) override {
    const auto report = admin_.For(*call).AskAll(reports::Question::CONNECTIONS);
    for (const auto& each : report.all.connections()) {
      const api::Connection& connection = each.row();
      if (!absl::StrContains(connection.protocol(), request->protocol())) continue;
      api::MqttConnection row;
      row.set_client_id(connection.user_provided_name());
      row.set_conn_name(connection.name());
      row.set_protocol(connection.protocol());
      row.set_user(connection.user());
      row.set_vhost(connection.vhost());
      row.set_node(connection.node());
      row.set_state(connection.state());
      row.set_connection(connection.pid());
      if (!writer->Write(row)) break;
    }
    return grpc::Status::OK;
  }

  grpc::Status ListMqttSessions(ServerContext* call, const api::MqttSessionRequest* request,
                                grpc::ServerWriter<api::MqttSession>* writer) override {
    return ToGrpc(operations::ListMqttSessions(
        admin_.For(*call), request->vhost(),
        [writer](const api::MqttSession& row) { return writer->Write(row); }));
  }

  grpc::Status DeleteMqttSession(ServerContext* call, const api::MqttSessionRequest* request,
                                 api::Done*) override {
    return admin_.Done(
        *call,
        {.event = "mqtt.session_deleted", .vhost = request->vhost(), .name = request->client_id()},
        operations::DeleteMqttSession(admin_.For(*call), request->vhost(), request->client_id()));
  }

  grpc::Status ListRetainedMessages(ServerContext* call, const api::RetainedRequest* request,
                                    grpc::ServerWriter<api::RetainedMessage>* writer) override {
    return ToGrpc(operations::ListRetainedMessages(
        admin_.For(*call), request->vhost(), request->topic(),
        [writer](const api::RetainedMessage& row) { return writer->Write(row); }));
  }

  grpc::Status DeleteRetainedMessage(ServerContext* call, const api::RetainedRequest* request,
                                     api::Done*) override {
    return admin_.Done(
        *call,
        {.event = "mqtt.retained_deleted", .vhost = request->vhost(), .name = request->topic()},
        operations::DeleteRetainedMessage(admin_.For(*call), request->vhost(), request->topic()));
  }

 private:
  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeMqttAdmin(const AdminContext* admin) {
  return std::make_unique<MqttAdmin>(admin);
}

}  // namespace warren::server
