// RelayService: answers calls of other nodes with this node's admin API.
#pragma once

#include <grpcpp/channel.h>
#include <grpcpp/support/status.h>

#include <chrono>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"

#include "proto/relay.pb.h"
#include "replication/protocol/types.h"

namespace warren::server {

// Sends a message to the caller. Returns false if the caller has gone.
using SendMessage = absl::FunctionRef<bool(std::string message)>;

// The message of the status UNAVAILABLE while the admin API is closed. Callers recognise it.
inline constexpr char kStillStarting[] = "this node is still starting";

// Thread safety: any thread.
class RelayService {
 public:
  explicit RelayService(replication::NodeId self) : self_(self) {}

  // Sets the channel to the admin API; null while it is not available.
  void SetAdmin(std::shared_ptr<grpc::Channel> admin);

  // Forwards the call to the admin API and returns its status. Requires: the caller has proven that
  // it knows the cluster's secret.
  grpc::Status Call(const relay::v1::RelayedCall& call,
                    std::chrono::system_clock::time_point deadline, SendMessage send);

 private:
  const replication::NodeId self_;
  absl::Mutex mutex_;
  std::shared_ptr<grpc::Channel> admin_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::server
