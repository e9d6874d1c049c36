// CallAudit: connects each call of the admin API with the audit log.
#pragma once

#include <grpcpp/server_context.h>
#include <grpcpp/support/server_interceptor.h>

#include <map>
#include <memory>
#include <mutex>

#include "broker/events/audit.h"

namespace warren::server {

// Gives each call an Auditor. If a call ends and nothing was recorded, records the call itself,
// unless the name of its method says that it only reads.
//
// Thread safety: any thread. Must outlive the gRPC server.
class CallAudit {
 public:
  explicit CallAudit(broker::AuditSink* sink) : sink_(sink) {}  // `sink` may be null.

  // A generic service receives bytes instead of messages.
  enum class Requests : bool { kBytes, kMessages };
  std::unique_ptr<grpc::experimental::ServerInterceptorFactoryInterface> NewFactory(
      Requests requests) const;

  // Requires: the call is running.
  std::shared_ptr<broker::Auditor> AuditorOf(const grpc::ServerContext& call) const;

 private:
  class Interceptor;
  class Factory;

  broker::AuditSink* const sink_;
  mutable std::mutex mutex_;
  mutable std::map<const grpc::ServerContextBase*, std::shared_ptr<broker::Auditor>> running_;
};

}  // namespace warren::server
