#include <re2/re2.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/ports/reply_status.h"
#include "operations/streams/stream_clients.h"
#include "operations/streams/streams.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/services.h"
#include "server/config/value.h"

namespace warren::server {
namespace {

using grpc::ServerContext;
using grpc::ServerWriter;

// Converts a duration of ISO 8601 to the form of x-max-age. Returns other texts unchanged.
std::string MaxAgeOf(const std::string& text) {
  const RE2 duration(R"(P(?:(\d{1,9})Y)?(?:(\d{1,9})M)?(?:(\d{1,9})W)?(?:(\d{1,9})D)?)"
                     R"((?:T(?:(\d{1,9})H)?(?:(\d{1,9})M)?(?:(\d{1,9})S)?)?)");
  constexpr uint64_t kDay = 86'400;
  constexpr std::array<uint64_t, 7> kSeconds = {365 * kDay, 30 * kDay, 7 * kDay, kDay, 3600, 60, 1};
  std::array<std::string, 7> parts;
  if (!RE2::FullMatch(text, duration, parts.data(), &parts[1], &parts[2], &parts[3], &parts[4],
                      &parts[5], &parts[6])) {
    return text;
  }
  uint64_t seconds = 0;
  for (size_t i = 0; i < parts.size(); ++i)
    seconds += ParseNumber(parts[i]).value_or(0) * kSeconds[i];
  return absl::StrCat(seconds, "s");
}

absl::StatusOr<operations::NewSuperStream> ToSuperStream(
    const api::AddSuperStreamRequest& request) {
  operations::NewSuperStream added{.vhost = request.vhost(), .name = request.name()};
  if (request.has_binding_keys()) {
    added.binding_keys = request.binding_keys();
  } else {
    added.partitions = 3;
  }
  if (request.has_partitions()) added.partitions = request.partitions();
  for (const auto& [name, text] :
       {std::pair("x-max-length-bytes", request.max_length_bytes()),
        std::pair("x-stream-max-segment-size-bytes", request.stream_max_segment_size_bytes())}) {
    if (text.empty()) continue;
    const std::optional<uint64_t> bytes = ParseSize(text);
    if (!bytes || *bytes > INT64_MAX)
      return absl::InvalidArgumentError(absl::StrCat("'", text, "' is not a size, such as 20gb"));
    added.arguments.Set(name, static_cast<int64_t>(*bytes));
  }
  if (!request.max_age().empty()) added.arguments.Set("x-max-age", MaxAgeOf(request.max_age()));
  if (!request.leader_locator().empty())
    added.arguments.Set("x-queue-leader-locator", request.leader_locator());
  if (request.has_initial_cluster_size())
    added.arguments.Set("x-initial-cluster-size", int64_t{request.initial_cluster_size()});
  return added;
}

api::StreamConnection ToStreamConnection(const reports::StreamClient& client) {
  const api::Connection& from = client.connection();
  api::StreamConnection row;
  row.set_node(from.node());
  row.set_conn_name(from.name());
  row.set_pid(from.pid());
  row.set_connection_state(from.state());
  row.set_user(from.user());
  row.set_vhost(from.vhost());
  row.set_host(from.host());
  row.set_port(from.port());
  row.set_peer_host(from.peer_host());
  row.set_peer_port(from.peer_port());
  row.set_ssl(from.ssl());
  row.set_ssl_protocol(from.ssl_protocol());
  row.set_ssl_cipher(from.ssl_cipher());
  row.set_peer_cert_subject(from.peer_cert_subject());
  row.set_auth_mechanism(from.auth_mechanism());
  row.set_frame_max(from.frame_max());
  row.set_heartbeat(from.timeout());
  *row.mutable_client_properties() = from.client_properties();
  row.set_connected_at(from.connected_at());
  row.set_subscriptions(static_cast<uint32_t>(client.consumers_size()));
  return row;
}

class StreamAdmin final : public api::StreamAdmin::Service {
 public:
  explicit StreamAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ListStreamReplicas(ServerContext* call, const api::StreamRequest* request,
                                  ServerWriter<api::StreamReplica>* writer) override {
    return WriteAll(writer, operations::ListStreamReplicas(admin_.For(*call), request->vhost(),
                                                           request->stream()));
  }

  grpc::Status ListStreamTracking(ServerContext* call, const api::StreamRequest* request,
                                  ServerWriter<api::StreamTrackedValue>* writer) override {
    return WriteAll(writer, operations::ListStreamTracking(admin_.For(*call), request->vhost(),
                                                           request->stream()));
  }

  grpc::Status ListStreamConnections(ServerContext* call, const api::ListStreamConnectionsRequest*,
                                     ServerWriter<api::StreamConnection>* writer) override {
    return WriteAll(writer, operations::ListStreamClients(admin_.For(*call), ""),
                    ToStreamConnection);
  }

  grpc::Status ListStreamPublishers(ServerContext* call,
                                    const api::ListStreamClientsRequest* request,
                                    ServerWriter<api::StreamPublisher>* writer) override {
    if (grpc::Status missing = admin_.FindVhost(request->vhost()); !missing.ok()) return missing;
    for (const auto& client : operations::ListStreamClients(admin_.For(*call), request->vhost()))
      WriteAll(writer, client.publishers(), std::identity());
    return grpc::Status::OK;
  }

  grpc::Status ListStreamConsumers(ServerContext* call,
                                   const api::ListStreamClientsRequest* request,
                                   ServerWriter<api::StreamConsumer>* writer) override {
    if (grpc::Status missing = admin_.FindVhost(request->vhost()); !missing.ok()) return missing;
    for (const auto& client : operations::ListStreamClients(admin_.For(*call), request->vhost()))
      WriteAll(writer, client.consumers(), [](const auto& each) { return each.row(); });
    return grpc::Status::OK;
  }

  grpc::Status ListConsumerGroups(ServerContext* call, const api::ListStreamClientsRequest* request,
                                  ServerWriter<api::ConsumerGroup>* writer) override {
    return WriteAll(writer, operations::ListConsumerGroups(admin_.For(*call), request->vhost()));
  }

  grpc::Status ListGroupConsumers(ServerContext* call, const api::StreamReferenceRequest* request,
                                  ServerWriter<api::GroupConsumer>* writer) override {
    return WriteAll(writer, operations::ListGroupConsumers(admin_.For(*call), *request));
  }

  grpc::Status FindActiveConsumer(ServerContext* call, const api::StreamReferenceRequest* request,
                                  api::ActiveConsumer* reply) override {
    const auto description = operations::DescribeActiveConsumer(admin_.For(*call), *request);
    if (description.ok()) reply->set_description(*description);
    return ToGrpc(description.status());
  }

  grpc::Status ResetOffset(ServerContext* call, const api::ResetOffsetRequest* request,
                           api::Done*) override {
    return admin_.Done(
        *call,
        {.event = "stream.offset_reset", .vhost = request->vhost(), .name = request->stream()},
        operations::ResetOffset(admin_.For(*call), *request));
  }

  grpc::Status RestartStream(ServerContext* call, const api::RestartStreamRequest* request,
                             api::StreamLeader* reply) override {
    const auto leader = operations::RestartStream(admin_.For(*call), *request);
    if (leader.ok()) reply->set_leader(*leader);
    return admin_.Done(*call,
                       {.event = "queue.leadership_transferred",
                        .vhost = request->vhost(),
                        .name = request->stream()},
                       leader.status());
  }

  grpc::Status AddSuperStream(ServerContext* call, const api::AddSuperStreamRequest* request,
                              api::Done*) override {
    const absl::StatusOr<operations::NewSuperStream> added = ToSuperStream(*request);
    if (!added.ok()) return ToGrpc(added.status());
    return AsClient(
        *call, {.event = "super_stream.added", .vhost = request->vhost(), .name = request->name()},
        [&](broker::LocalClient& client) {
          return operations::AddSuperStream(admin_.context(), &client, *added);
        });
  }

  grpc::Status DeleteSuperStream(ServerContext* call, const api::DeleteSuperStreamRequest* request,
                                 api::Done*) override {
    return AsClient(
        *call,
        {.event = "super_stream.deleted", .vhost = request->vhost(), .name = request->name()},
        [&](broker::LocalClient& client) {
          return client.Call(&broker::Declarer::DeleteSuperStream, request->name());
        });
  }

 private:
  grpc::Status AsClient(const ServerContext& call, const AuditEntry& entry,
                        absl::FunctionRef<broker::Refusal(broker::LocalClient&)> change) const {
    if (grpc::Status missing = admin_.FindVhost(entry.vhost); !missing.ok()) return missing;
    broker::LocalClient client(&admin_.broker(), broker::Peer(), broker::NodePrincipal(),
                               entry.vhost, admin_.calls().AuditorOf(call));
    const broker::Refusal refusal = change(client);
    return admin_.Done(call, entry, refusal ? broker::ToStatus(*refusal) : absl::OkStatus());
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeStreamAdmin(const AdminContext* admin) {
  return std::make_unique<StreamAdmin>(admin);
}

}  // namespace warren::server
