// ManagementServer: the ports of the management API.
#pragma once

#include <grpcpp/channel.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "management/api.h"
#include "management/http/path_prefix_handler.h"
#include "management/live_updates.h"
#include "management/request_pools.h"
#include "net/http/http_server.h"
#include "server/admin/admin_context.h"
#include "server/config/config.h"

namespace warren::server {

// Serves the management API and the web UI on the configured ports.
//
// Thread safety: any thread, except the constructor. Destroy it before the broker.
class ManagementServer {
 public:
  // Borrows the pointers.
  ManagementServer(const Config* config, operations::Reporter* reporter, base::Logger log);
  ~ManagementServer() { Close(); }

  // Opens the ports; has no effect if they are open. Errors name the configuration key and the
  // remedy. If the default port is in use, only logs a warning: the node must be able to run next
  // to a RabbitMQ on the same machine.
  absl::Status Open();
  // Waits for running requests.
  void Close();

  // Reloads the certificate. After an error, everything remains unchanged.
  absl::Status ReloadTls(const net::TlsSettings& settings);

  std::vector<PortFacts> ports() const;  // Returns the open ports.
  operations::LoginCounts logins() const { return api_.logins(); }

 private:
  net::HttpAdmission Admit(const net::HttpRequest& request) const;

  const Config& config_;
  const base::Clock* const clock_;
  const base::Logger log_;
  management::Api api_;
  mutable absl::Mutex mutex_;
  std::unique_ptr<net::TlsSlot> tls_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<management::RequestPools> pools_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<management::LiveUpdates> live_ ABSL_GUARDED_BY(mutex_);  // Uses pools_.
  // Uses live_.
  std::unique_ptr<management::PathPrefixHandler> prefix_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<net::HttpServer> server_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::server
