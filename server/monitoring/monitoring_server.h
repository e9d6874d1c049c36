// MonitoringServer: health checks and metrics over HTTP.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "net/http/blocking_handler.h"
#include "net/http/http_server.h"
#include "server/config/config.h"

namespace warren::server {

// Serves GET /health/live, /health/ready, /health/operable and the metrics.
//
// Thread safety: one thread, the owner's.
class MonitoringServer final : private net::HttpHandler {
 public:
  // Reads the state of the node. Called on the server's threads until Stop() returns.
  struct Node {
    // Returns the reason if the process hangs and must be restarted, otherwise an empty text. Must
    // not block.
    std::function<std::string()> why_not_live;
    // Returns why clients cannot connect, or an empty text. Must not block.
    std::function<std::string()> why_not_ready;
    std::function<std::string()> why_not_operable{};  // The same, whatever the role of the site.
    // Returns false while an operator has disabled the metrics. Must not block.
    std::function<bool()> has_metrics;
    // Returns a page of metrics. `page` is the rest of the path: "", "/per-object", "/detailed" or
    // "/memory-breakdown". Returns UNAVAILABLE if the broker is not ready, and INVALID_ARGUMENT for
    // an invalid query. May block.
    std::function<absl::StatusOr<std::string>(std::string_view page, const std::string& query)>
        metrics;
  };

  // Errors name the configuration key and the remedy.
  static absl::StatusOr<std::unique_ptr<MonitoringServer>> Start(const Config& config, Node node,
                                                                 const base::Clock* clock,
                                                                 base::Logger log);
  ~MonitoringServer() override { Stop(); }

  void Stop();
  // Reloads the certificate. After an error, the old one remains.
  absl::Status ReloadTls(const net::TlsSettings& settings);
  // One for each address, with its actual port.
  const std::vector<net::ListenerReport>& listeners() const { return server_->listeners(); }

 private:
  MonitoringServer(const HttpSettings& settings, size_t waiting_max, Node node,
                   const base::Clock* clock);
  void Handle(net::HttpRequest request, std::unique_ptr<net::HttpReplier> replier) override;
  bool IsMetricsPath(std::string_view path) const;
  net::HttpResponse MetricsPage(const net::HttpRequest& request) const;

  const std::string metrics_path_;
  std::unique_ptr<net::TlsSlot> tls_;  // Null: no listener with TLS.
  const Node node_;
  std::unique_ptr<net::BlockingHttpHandler> metrics_;
  std::unique_ptr<net::HttpServer> server_;
};

}  // namespace warren::server
