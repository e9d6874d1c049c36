// The admin API of a node that has no broker yet, because it waits to join a cluster or for the
// cluster's catalog.
#pragma once

#include <grpcpp/generic/async_generic_service.h>

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"

namespace warren::server {

// The functions are called on gRPC's threads, and must not wait.
struct WaitingNode {
  std::string name;  // "warren@name"
  std::string version;
  std::function<std::string()> why_waiting;
  std::function<absl::Status()> create_cluster;  // UNAVAILABLE: the caller must ask again.
  std::function<void()> stop;
};

// Answers Ping, Stop and CreateCluster. All other calls fail with UNAVAILABLE and the reason.
std::unique_ptr<grpc::CallbackGenericService> MakeWaitingAdmin(WaitingNode node);

}  // namespace warren::server
