// HttpServer: an HTTP server with its own thread.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "net/http/http_handler.h"
#include "net/http/http_limits.h"
#include "net/settings.h"
#include "net/sockets/listeners.h"
#include "net/tls_context.h"

namespace warren::net {

struct HttpServerSettings {
  std::vector<ListenerSettings> listeners;
  HttpLimits limits{};
  // Refuses connections while this many descriptors are open; see base/process/descriptor_limit.h.
  // An eighth of it also bounds HttpLimits::connections_max.
  uint64_t descriptors_max = UINT64_MAX;
  HttpRefusal refuse = RefuseWithText;
  HttpScreen screen{};
};

// Supports HTTP/1.1 and HTTP/1.0, plaintext and TLS.
//
// One thread serves all connections and calls the handler. Slow clients do not delay others. The
// handler must not block: see blocking_handler.h.
//
// Thread safety: call it on one thread, which must not be the server's own.
class HttpServer {
 public:
  // Opens the ports, but accepts no connections before Start(). `tls` may be null if no listener
  // uses TLS. `tls` and `clock` are borrowed. Errors name the configuration key and the reason.
  static absl::StatusOr<std::unique_ptr<HttpServer>> Open(HttpServerSettings settings,
                                                          const base::Clock* clock,
                                                          base::Logger log, TlsSlot* tls = nullptr);
  ~HttpServer();  // Calls Stop().
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // Call once. `handler` is borrowed until Stop() returns.
  void Start(HttpHandler* handler);
  // Closes all connections. The handler may still answer requests; the answers are dropped.
  void Stop();

  // One for each address, with its actual port.
  const std::vector<ListenerReport>& listeners() const;

 private:
  class Impl;
  explicit HttpServer(std::unique_ptr<Impl> impl);
  const std::unique_ptr<Impl> impl_;
};

}  // namespace warren::net
