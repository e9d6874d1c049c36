// The services of the admin API, each in its own file. They translate requests to calls of the
// broker and contain no logic of their own.
#pragma once

#include <grpcpp/impl/service_type.h>

#include <memory>
#include <vector>

#include "server/admin/admin_context.h"

namespace warren::server {

// `admin` must outlive them. Thread safety: called on gRPC's threads.
std::unique_ptr<grpc::Service> MakeNodeAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeControlAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeRecoveryAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeMembershipAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeUserAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakePermissionAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeVhostAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakePolicyAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakePreviewAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeParameterAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeQueueAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeMessageAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeReplicaAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeMqttAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeStreamAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeRoutingAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeConnectionAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeBackupAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeDefinitionsAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeReportAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeStandbyAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeShovelAdmin(const AdminContext* admin);
std::unique_ptr<grpc::Service> MakeFederationAdmin(const AdminContext* admin);

}  // namespace warren::server
