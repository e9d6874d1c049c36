// AdminServer: serves the admin API.
#pragma once

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/server.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "replication/transport/grpc/peer_connection_gate.h"
#include "replication/transport/grpc/unauthenticated_connections.h"
#include "server/admin/admin_context.h"
#include "server/admin/admin_port.h"
#include "server/admin/private_socket.h"
#include "server/config/config.h"

namespace warren::server {

inline constexpr char kAdminSocket[] = "admin.sock";

// Listens on a Unix socket in the data directory, which only the owner of the directory can use. If
// configured, also listens on a port, which requires a client certificate issued by the admin API's
// own CA. All clients have full access.
//
// Thread safety: uses gRPC's threads; all functions are called by the owner.
class AdminServer {
 public:
  // Errors tell the operator what to do.
  static absl::StatusOr<std::unique_ptr<AdminServer>> Start(
      const AdminSettings& settings, std::unique_ptr<const AdminContext> admin);
  // For a node without a broker: `service` receives all calls.
  static absl::StatusOr<std::unique_ptr<AdminServer>> StartWaiting(
      const Config& config, const base::Clock* clock, const base::Logger& log,
      std::unique_ptr<grpc::CallbackGenericService> service, broker::AuditSink* audit);
  // Waits for running calls. The broker must still be running.
  ~AdminServer();

  // Returns a channel for calls without a socket. After the server was destroyed, calls on it fail.
  std::shared_ptr<grpc::Channel> NewChannel() { return server_->InProcessChannel({}); }
  // "127.0.0.1:25673"; empty if there is no port for other machines.
  std::string remote() const { return port_ == nullptr ? "" : port_->address(); }

 private:
  explicit AdminServer(PrivateSocket socket) : socket_(std::move(socket)) {}
  absl::Status Listen(const AdminSettings& settings, const base::Clock* clock,
                      const base::Logger& log);

  std::unique_ptr<const AdminContext> admin_;
  std::vector<std::unique_ptr<grpc::Service>> services_;
  std::unique_ptr<grpc::CallbackGenericService> waiting_;  // Set instead of the two above.
  std::unique_ptr<CallAudit> waiting_calls_;               // Set with `waiting_`.
  PrivateSocket socket_;
  replication::UnauthenticatedConnections silent_;         // For the time limit of gate_.
  std::unique_ptr<replication::PeerConnectionGate> gate_;  // Listens on socket_.
  std::unique_ptr<AdminPort> port_;  // For other machines; null if there is none.
  std::unique_ptr<grpc::Server> server_;
};

}  // namespace warren::server
