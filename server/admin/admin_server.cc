#include "server/admin/admin_server.h"

#include <grpcpp/resource_quota.h>
#include <grpcpp/server_builder.h>

#include <chrono>
#include <utility>

#include "base/process/descriptor_limit.h"
#include "base/status_macros.h"
#include "server/admin/services.h"
#include "standby/formats.h"

namespace warren::server {
namespace {

// Limits the number of concurrent calls; further ones fail. Each HTTP request to another node can
// cause a call, and a large report takes seconds.
constexpr int kThreadsMax = 128;
constexpr std::chrono::seconds kShutdownTimeout(1);

std::vector<std::unique_ptr<grpc::Service>> MakeServices(const AdminContext* admin) {
  std::vector<std::unique_ptr<grpc::Service>> services;
  for (auto* const make :
       {MakeNodeAdmin,    MakeControlAdmin,    MakeUserAdmin,       MakePermissionAdmin,
        MakeVhostAdmin,   MakePolicyAdmin,     MakeParameterAdmin,  MakeQueueAdmin,
        MakeReplicaAdmin, MakeRoutingAdmin,    MakeConnectionAdmin, MakeDefinitionsAdmin,
        MakeBackupAdmin,  MakeRecoveryAdmin,   MakeMembershipAdmin, MakeReportAdmin,
        MakeShovelAdmin,  MakeFederationAdmin, MakeStreamAdmin,     MakeMessageAdmin,
        MakePreviewAdmin, MakeStandbyAdmin,    MakeMqttAdmin}) {
    services.push_back(make(admin));
  }
  return services;
}

}  // namespace

absl::StatusOr<std::unique_ptr<AdminServer>> AdminServer::Start(
    const AdminSettings& settings, std::unique_ptr<const AdminContext> admin) {
  WARREN_ASSIGN_OR_RETURN(PrivateSocket socket,
                          PrivateSocket::Prepare(admin->facts().data_directory, kAdminSocket),
                          "the admin socket");
  std::unique_ptr<AdminServer> server(new AdminServer(std::move(socket)));
  server->services_ = MakeServices(admin.get());
  server->admin_ = std::move(admin);
  const AdminContext::Platform& platform = server->admin_->platform();
  WARREN_RETURN_IF_ERROR(server->Listen(settings, platform.clock, platform.log));
  return server;
}

absl::StatusOr<std::unique_ptr<AdminServer>> AdminServer::StartWaiting(
    const Config& config, const base::Clock* clock, const base::Logger& log,
    std::unique_ptr<grpc::CallbackGenericService> service, broker::AuditSink* audit) {
  WARREN_ASSIGN_OR_RETURN(PrivateSocket socket,
                          PrivateSocket::Prepare(config.node.data_dir, kAdminSocket),
                          "the admin socket");
  std::unique_ptr<AdminServer> server(new AdminServer(std::move(socket)));
  server->waiting_ = std::move(service);
  server->waiting_calls_ = std::make_unique<CallAudit>(audit);
  WARREN_RETURN_IF_ERROR(server->Listen(config.admin, clock, log));
  return server;
}

absl::Status AdminServer::Listen(const AdminSettings& settings, const base::Clock* clock,
                                 const base::Logger& log) {
  using Option = grpc::ServerBuilder::SyncServerOption;
  using FromFd = grpc::ServerBuilder::experimental_type::ExternalConnectionType;
  // An operator may use the reserved descriptors, to find out where the others are.
  const replication::PeerConnectionGate::Options options{
      .unproven = &silent_, .descriptors_max = base::DescriptorsMax(), .log = log, .clock = clock};
  WARREN_ASSIGN_OR_RETURN(gate_, replication::PeerConnectionGate::Open(socket_.address(), options),
                          "the admin socket");
  grpc::ServerBuilder builder;
  builder.SetSyncServerOption(Option::NUM_CQS, 1);
  builder.SetSyncServerOption(Option::MIN_POLLERS, 1);
  builder.SetSyncServerOption(Option::MAX_POLLERS, 1);
  builder.SetResourceQuota(grpc::ResourceQuota("admin").SetMaxThreads(kThreadsMax));
  builder.SetMaxReceiveMessageSize(standby::kMessageBytesMax);  // For a restore.
  for (const auto& service : services_) builder.RegisterService(service.get());
  if (waiting_ != nullptr) builder.RegisterCallbackGenericService(waiting_.get());
  auto acceptor = builder.experimental().AddExternalConnectionAcceptor(
      FromFd::FROM_FD, grpc::InsecureServerCredentials());
  AdminPort::Interceptors interceptors;
  interceptors.push_back(admin_ != nullptr
                             ? admin_->calls().NewFactory(CallAudit::Requests::kMessages)
                             : waiting_calls_->NewFactory(CallAudit::Requests::kBytes));
  if (settings.remote) {
    WARREN_ASSIGN_OR_RETURN(port_, AdminPort::Open(settings, clock, log));
    port_->AddTo(&builder, std::move(interceptors));
  } else {
    builder.experimental().SetInterceptorCreators(std::move(interceptors));
  }
  server_ = builder.BuildAndStart();
  if (server_ == nullptr) return absl::UnavailableError("cannot listen on the admin socket");
  gate_->Start({.plaintext = std::move(acceptor), .tls = nullptr});
  if (port_ != nullptr) port_->Start();
  return socket_.Publish();
}

AdminServer::~AdminServer() {
  if (server_ == nullptr) return;
  gate_->Stop();
  if (port_ != nullptr) port_->Stop();
  server_->Shutdown(std::chrono::system_clock::now() + kShutdownTimeout);
  server_->Wait();
}

}  // namespace warren::server
