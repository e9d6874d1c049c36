// Api: answers requests of RabbitMQ's management HTTP API.
#pragma once

#include <optional>

#include "absl/functional/function_ref.h"

#include "base/clock.h"
#include "base/logging.h"
#include "broker/broker.h"
#include "management/browsers.h"
#include "management/cluster_events.h"
#include "management/context.h"
#include "management/host.h"
#include "management/login.h"
#include "management/node_reporter.h"
#include "management/request.h"
#include "management/route.h"
#include "management/statistics.h"
#include "management/tracers.h"
#include "net/http/http_handler.h"

namespace warren::management {

// Answers requests about the whole cluster. RouteTable lists the routes.
//
//   request -> path and method -> login -> access -> handler -> response
//
// Thread safety: any thread except a shard's, because requests wait for shards and other nodes.
// Must be destroyed before the broker.
class Api {
 public:
  struct Platform {  // All pointers are borrowed.
    broker::Broker* broker = nullptr;
    const Host* host = nullptr;
    const base::Clock* clock = nullptr;
    base::Logger log{};
    CorsSettings cors{};
  };
  explicit Api(Platform platform);

  net::HttpResponse Answer(const net::HttpRequest& http) const;
  // For net::HttpScreen. These do not block.
  absl::Duration DelayOf(const net::HttpRequest& http) const { return logins_.DelayOf(http); }
  // Admits a large body only if the user may use the route.
  net::HttpAdmission Admit(const net::HttpRequest& head) const;

  // Answers the requests that other nodes send with Host::AskOthers().
  const NodeReporter& reporter() const { return reporter_; }
  // Provides rates after Statistics::Start() was called.
  Statistics& statistics() { return statistics_; }
  const Statistics& statistics() const { return statistics_; }

 private:
  // Sets the request's caller. Returns the response if the request or the login is refused.
  std::optional<net::HttpResponse> LogIn(Request* request) const;
  std::optional<net::HttpResponse> CheckAccess(Access access, const Request& request) const;
  std::optional<net::HttpResponse> CheckVhost(const Request& request, bool sees_all) const;
  net::HttpResponse Serve(const Route& route, Request& request) const;
  net::HttpResponse Finish(const net::HttpRequest& http, net::HttpResponse response,
                           const std::string& methods) const;
  void LogChange(const Request& request, const net::HttpResponse& response) const;

  using Serving = absl::FunctionRef<net::HttpResponse(const Route&, Request&)>;
  net::HttpResponse Dispatch(const net::HttpRequest& http, Serving serve,
                             std::string* methods) const;

  const base::Logger log_;
  const CorsSettings cors_;
  ClusterEvents events_;
  Statistics statistics_;  // Destroyed before events_, which its thread uses.
  Tracers tracers_;
  const LoginCheck logins_;
  const NodeReporter reporter_;
  const Context context_;
  const RouteTable routes_;
};

}  // namespace warren::management
