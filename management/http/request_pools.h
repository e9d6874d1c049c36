// RequestPools: executes requests on several pools of threads, so that slow ones do not delay
// others.
#pragma once

#include <functional>
#include <memory>

#include "net/http/blocking_handler.h"
#include "net/http/http_handler.h"

namespace warren::management {

// A change waits up to 30 seconds for a queue or a catalog without a majority. A list waits a few
// seconds for a node that does not respond. So there is a pool for changes, one for requests that
// only read, and one for health checks. In each pool, requests wait in order for a thread.
// Each pool exists twice, so that a silent authentication backend does not delay stored users.
//
// Thread safety: any thread.
class RequestPools final : public net::HttpHandler {
 public:
  struct Platform {
    const base::Clock* clock = nullptr;
    net::BlockingHttpHandler::Answer answer = nullptr;
    std::function<bool(const net::HttpRequest&)> has_external_user = nullptr;  // Must not block.
  };
  explicit RequestPools(Platform platform);

  void Handle(net::HttpRequest request, std::unique_ptr<net::HttpReplier> replier) override;
  // A further pool for the requests that LiveUpdates repeats.
  net::HttpHandler* watches() { return &watches_; }

 private:
  class Pool final : public net::HttpHandler {
   public:
    Pool(const Platform* platform, size_t threads_max);
    void Handle(net::HttpRequest request, std::unique_ptr<net::HttpReplier> replier) override;

   private:
    const Platform& platform_;
    net::BlockingHttpHandler stored_users_;
    net::BlockingHttpHandler external_users_;
  };

  const Platform platform_;
  Pool changes_;
  Pool reads_;
  Pool health_checks_;
  Pool watches_;
};

}  // namespace warren::management
