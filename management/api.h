// Api: answers requests of RabbitMQ's management HTTP API.
#pragma once

#include <optional>
#include <string>

#include "absl/functional/function_ref.h"

#include "base/callback.h"
#include "base/clock.h"
#include "base/logging/logger.h"
#include "broker/broker.h"
#include "management/context.h"
#include "management/http/browsers.h"
#include "management/login.h"
#include "management/policy_turns.h"
#include "management/request.h"
#include "management/route.h"
#include "net/http/http_handler.h"
#include "operations/reporter.h"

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
    operations::Reporter* reporter = nullptr;
    base::Logger log{};
    CorsSettings cors{};
    Scheme weakest_scheme = Scheme::kBasic;
  };
  explicit Api(Platform platform);

  // Checks the login without blocking. Calls `done` once, on any thread, and does not use `http`
  // from then on.
  void Receive(const net::HttpRequest& http, base::Callback<void(Reception)> done) const;
  // Waits for the login, unless `reception` has its result.
  net::HttpResponse Answer(const net::HttpRequest& http, const Reception& reception = {}) const;
  // For net::HttpScreen. These do not block.
  absl::Duration DelayOf(const net::HttpRequest& http) const { return logins_.DelayOf(http); }
  // Admits a large body only if the user may use the route, or if a backend must be asked first.
  net::HttpAdmission Admit(const net::HttpRequest& head) const;

  operations::LoginCounts logins() const {
    return {logins_.counts().accepted, logins_.counts().refused};
  }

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
  net::HttpResponse Dispatch(const net::HttpRequest& http, const Reception& reception,
                             Serving serve, std::string* methods) const;

  const base::Logger log_;
  const CorsSettings cors_;
  const LoginCheck logins_;
  PolicyTurns policy_turns_;
  const Context context_;
  const RouteTable routes_;
};

}  // namespace warren::management
