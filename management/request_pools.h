// RequestPools: executes requests on several pools of threads, so that slow ones do not delay
// others.
#pragma once

#include <array>
#include <functional>
#include <memory>

#include "base/callback.h"
#include "base/clock.h"
#include "management/request.h"
#include "net/http/blocking_handler.h"
#include "net/http/http_handler.h"

namespace warren::management {

// Checks the login of a request first, which needs no thread. The request then waits in the pool of
// its Lane, where each user has a fair share, and administrators have a reserve. Each pool exists
// twice, so that a silent authentication backend does not delay other users.
//
// Thread safety: any thread.
class RequestPools final : public net::HttpHandler {
 public:
  struct Platform {
    const base::Clock* clock = nullptr;
    // See Api::Receive() and Api::Answer().
    std::function<void(const net::HttpRequest&, base::Callback<void(Reception)>)> receive = nullptr;
    std::function<net::HttpResponse(const net::HttpRequest&, const Reception&)> answer = nullptr;
  };
  explicit RequestPools(Platform platform);
  ~RequestPools() override;

  void Handle(net::HttpRequest request, std::unique_ptr<net::HttpReplier> replier) override;
  // For the requests that LiveUpdates repeats.
  net::HttpHandler* watches() { return &watches_; }

 private:
  class Watches final : public net::HttpHandler {
   public:
    explicit Watches(RequestPools* pools) : pools_(*pools) {}
    void Handle(net::HttpRequest request, std::unique_ptr<net::HttpReplier> replier) override;

   private:
    RequestPools& pools_;
  };
  struct Entrance;
  struct Arrival;
  void Receive(const std::shared_ptr<Arrival>& arrival);
  void Enqueue(Arrival* arrival, Reception reception);

  const Platform platform_;
  const std::shared_ptr<Entrance> entrance_;
  Watches watches_{this};
  // By Lane, and by Reception::may_wait_for_backend.
  std::array<std::array<std::unique_ptr<net::BlockingHttpHandler>, 2>, kLanes> pools_;
};

}  // namespace warren::management
