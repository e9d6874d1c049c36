#include <cstdint>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "broker/clients/client_id.h"
#include "operations/clients/clients.h"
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
    const operations::Context context = admin_.For(*call);
    const absl::StatusOr<uint64_t> closed =
        request->has_pid() ? CloseOne(context, *request) : CloseMany(context, *request);
    reply->set_connections(closed.value_or(0));
    if (request->has_pid() && closed.ok() && *closed == 0) {
      return {grpc::StatusCode::NOT_FOUND, absl::StrCat("no connection ", request->pid())};
    }
    return admin_.Done(*call,
                       {.event = "connection.closed_by_operator",
                        .user = request->user(),
                        .vhost = request->vhost(),
                        .name = request->pid()},
                       closed.status());
  }

 private:
  static absl::StatusOr<uint64_t> CloseOne(const operations::Context& context,
                                           const api::CloseConnectionsRequest& request) {
    // A complete pid names its node, so no list of all connections is needed.
    const MemberList members = context.Nodes();
    for (const MemberList::Node& node : members.nodes()) {
      const std::optional<uint64_t> id = broker::ParseConnectionPid(node.name, request.pid());
      if (id && broker::ConnectionPid(node.name, *id) == request.pid())
        return operations::CloseConnection(context, node.name, request.pid(), request.reason());
    }
    const auto matches = [&request](const reports::Connection& each) {
      return each.row().name() == request.pid() ||
             broker::ParseConnectionPid(each.row().node(), request.pid()) == each.id();
    };
    return operations::CloseConnections(context, matches, request.reason(), 1);
  }

  static absl::StatusOr<uint64_t> CloseMany(const operations::Context& context,
                                            const api::CloseConnectionsRequest& request) {
    const auto matches = [&request](const reports::Connection& each) {
      return request.all() || (request.has_vhost() && each.row().vhost() == request.vhost()) ||
             (request.has_user() &&
              operations::SelectsUser(request.user(), each.row().user(), each.row().identity()));
    };
    return operations::CloseConnections(context, matches, request.reason(),
                                        request.limit() == 0 ? UINT64_MAX : request.limit());
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeConnectionAdmin(const AdminContext* admin) {
  return std::make_unique<ConnectionAdmin>(admin);
}

}  // namespace warren::server
