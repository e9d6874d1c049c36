// RequestPools: executes requests on several pools of threads, so that slow ones do not delay
// others.
#pragma once

#include <memory>

#include "net/http/blocking_handler.h"
#include "net/http/http_handler.h"

namespace warren::management {

// A change waits up to 30 seconds for a queue or a catalog without a majority. A list waits a few
// seconds for a node that does not respond. So there is a pool for changes, one for requests that
// only read, and one for health checks. In each pool, requests wait in order for a thread.
//
// Thread safety: any thread.
class RequestPools final : public net::HttpHandler {
 public:
  RequestPools(const base::Clock* clock, const net::BlockingHttpHandler::Answer& answer);

  void Handle(net::HttpRequest request, std::unique_ptr<net::HttpReplier> replier) override;
  // A further pool for the requests that LiveUpdates repeats.
  net::HttpHandler* watches() { return &watches_; }

 private:
  net::BlockingHttpHandler changes_;
  net::BlockingHttpHandler reads_;
  net::BlockingHttpHandler health_checks_;
  net::BlockingHttpHandler watches_;
};

}  // namespace warren::management
