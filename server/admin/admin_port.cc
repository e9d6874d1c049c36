#include "server/admin/admin_port.h"

#include <grpcpp/support/server_interceptor.h>

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/process/descriptor_limit.h"
#include "base/status_macros.h"
#include "net/sockets/listen.h"

namespace warren::server {
namespace {

using grpc::experimental::InterceptionHookPoints;
using grpc::experimental::ServerRpcInfo;
using replication::UnauthenticatedConnections;

// Reports the connection of each call as authenticated.
class CallWatcher final : public grpc::experimental::Interceptor {
 public:
  CallWatcher(UnauthenticatedConnections* connections, ServerRpcInfo* call)
      : connections_(connections), call_(call) {}

  void Intercept(grpc::experimental::InterceptorBatchMethods* methods) override {
    if (methods->QueryInterceptionHookPoint(InterceptionHookPoints::POST_RECV_INITIAL_METADATA)) {
      connections_->Release(call_->server_context()->peer());
    }
    methods->Proceed();
  }

 private:
  UnauthenticatedConnections* const connections_;
  ServerRpcInfo* const call_;
};

class CallWatcherFactory final : public grpc::experimental::ServerInterceptorFactoryInterface {
 public:
  explicit CallWatcherFactory(UnauthenticatedConnections* connections)
      : connections_(connections) {}

  grpc::experimental::Interceptor* CreateServerInterceptor(ServerRpcInfo* call) override {
    return new CallWatcher(connections_, call);
  }

 private:
  UnauthenticatedConnections* const connections_;
};

absl::Status PortFault(const net::Endpoint& endpoint, const absl::Status& fault) {
  const std::string user = net::WhoListensOn(endpoint.port);
  return absl::UnavailableError(
      absl::StrCat("warren.admin.listener: ", fault.message(),
                   user.empty() ? "" : absl::StrCat(": the port is in use by ", user),
                   "; free the port, or configure another one"));
}

}  // namespace

absl::StatusOr<std::unique_ptr<AdminPort>> AdminPort::Open(const AdminSettings& settings,
                                                           const base::Clock* clock,
                                                           base::Logger log) {
  std::unique_ptr<AdminPort> port(new AdminPort());
  WARREN_ASSIGN_OR_RETURN(port->credentials_,
                          replication::TlsCredentials({.certificate = settings.certificate_file,
                                                       .private_key = settings.key_file,
                                                       .authorities = settings.ca_file}),
                          "warren.admin");
  auto gate = replication::PeerConnectionGate::Open(
      settings.remote->ToListenText(),
      {.unproven = &port->unauthenticated_,
       .descriptors_max = base::DescriptorsMaxForPeers(base::DescriptorsMax()),
       .log = std::move(log),
       .clock = clock});
  if (!gate.ok()) return PortFault(*settings.remote, gate.status());
  port->gate_ = *std::move(gate);
  port->address_ = net::Endpoint{.address = settings.remote->address, .port = port->gate_->port()}
                       .ToListenText();
  return port;
}

void AdminPort::AddTo(grpc::ServerBuilder* builder, Interceptors others) {
  using FromFd = grpc::ServerBuilder::experimental_type::ExternalConnectionType;
  acceptor_ =
      builder->experimental().AddExternalConnectionAcceptor(FromFd::FROM_FD, credentials_.server);
  others.insert(others.begin(), std::make_unique<CallWatcherFactory>(&unauthenticated_));
  builder->experimental().SetInterceptorCreators(std::move(others));
}

}  // namespace warren::server
