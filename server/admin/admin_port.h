// AdminPort: the port of the admin API for operators on other machines.
#pragma once

#include <grpcpp/server_builder.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "replication/transport/grpc/peer_connection_gate.h"
#include "replication/transport/grpc/tls.h"
#include "replication/transport/grpc/unauthenticated_connections.h"
#include "server/config/config.h"

namespace warren::server {

// Accepts connections with mutual TLS. A connection is authenticated when its first call arrives,
// because gRPC passes on calls only after it has verified the client's certificate. Until then, the
// limits for unauthenticated connections apply, as on the port for other nodes.
//
// Thread safety: use it on one thread.
class AdminPort {
 public:
  // Requires: `settings.remote` is set. Errors tell the operator what to do.
  static absl::StatusOr<std::unique_ptr<AdminPort>> Open(const AdminSettings& settings,
                                                         const base::Clock* clock,
                                                         base::Logger log);

  // Call AddTo() before the server is built, and Start() when it runs. Stop() refuses later
  // connections. This object must outlive the server.
  // AddTo() sets the server's interceptors: its own, and then `others`.
  using Interceptors =
      std::vector<std::unique_ptr<grpc::experimental::ServerInterceptorFactoryInterface>>;
  void AddTo(grpc::ServerBuilder* builder, Interceptors others = {});
  void Start() { gate_->Start({.plaintext = nullptr, .tls = std::move(acceptor_)}); }
  void Stop() { gate_->Stop(); }

  std::string address() const { return address_; }  // "127.0.0.1:25673"

 private:
  AdminPort() = default;

  replication::PeerCredentials credentials_;
  replication::UnauthenticatedConnections unauthenticated_;
  std::unique_ptr<replication::PeerConnectionGate> gate_;
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor_;
  std::string address_;
};

}  // namespace warren::server
