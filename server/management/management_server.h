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
#include "base/logging.h"
#include "management/api.h"
#include "management/live_updates.h"
#include "management/path_prefix_handler.h"
#include "management/request_pools.h"
#include "net/http/http_server.h"
#include "server/config/config.h"
#include "server/management/management_host.h"

namespace warren::server {

// Serves the management API and the web UI on the configured ports. Also answers requests of other
// nodes' APIs, even if its own ports are closed.
//
// Thread safety: any thread, except the constructor. Destroy it before the broker.
class ManagementServer {
 public:
  // Starts collecting statistics. `platform.ports` returns the node's other ports.
  ManagementServer(const ManagementHost::Platform& platform, management::NodeFacts facts,
                   base::MonotonicTime began, base::Logger log);
  ~ManagementServer() { Close(); }

  // Opens the ports; has no effect if they are open. Errors name the configuration key and the
  // remedy. If the default port is in use, only logs a warning: the node must be able to run next
  // to a RabbitMQ on the same machine.
  absl::Status Open();
  // Waits for running requests.
  void Close();

  // Reloads the certificate. After an error, everything remains unchanged.
  absl::Status ReloadTls(const net::TlsSettings& settings);

  // Sets the channel to this node's admin API.
  void SetAdmin(std::shared_ptr<grpc::Channel> admin);

  std::vector<PortFacts> ports() const;  // Returns the open ports.
  const management::Statistics& statistics() const { return api_.statistics(); }
  std::string Report(const std::string& question) const { return api_.reporter().Answer(question); }

 private:
  ManagementHost::Platform Completed(ManagementHost::Platform platform);
  net::HttpAdmission Admit(const net::HttpRequest& request) const;

  const Config& config_;
  const base::Clock* const clock_;
  const base::Logger log_;
  const ManagementHost host_;
  management::Api api_;
  mutable absl::Mutex mutex_;
  std::shared_ptr<grpc::Channel> admin_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<net::TlsSlot> tls_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<management::RequestPools> pools_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<management::LiveUpdates> live_ ABSL_GUARDED_BY(mutex_);  // Uses pools_.
  // Uses live_.
  std::unique_ptr<management::PathPrefixHandler> prefix_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<net::HttpServer> server_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::server
