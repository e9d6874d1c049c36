// LiveUpdates: repeats GET requests for clients, and sends the responses that have changed.
#pragma once

#include <memory>
#include <optional>

#include "base/clock.h"
#include "base/threads/repeating_thread.h"
#include "management/route.h"
#include "net/http/http_handler.h"

namespace warren::management {

// Answers GET /api/live with server-sent events. Each parameter `watch` has an interval in seconds
// and the path of a GET request: `watch=5:/api/overview`. The request is repeated at this interval.
// If its response differs from the previous one, the client receives an event:
//
//   data: {"watch":0,"status":200,"body":{...}}
//
// `watch` is the number of the parameter, starting at 0. The first event follows after the
// interval. A client that needs the data immediately must send the request itself, too.
//
// `watches` executes the requests with the client's authorization header, so the user's permissions
// apply. The login is checked again every two seconds, and the stream ends if it is refused. If
// several streams have the same request, user and address, the request is executed once for all of
// them. The requests of a user who has many are repeated less often.
//
// Thread safety: any thread.
class LiveUpdates final : public net::HttpHandler {
 public:
  // Borrows the arguments. Forwards all other requests to `next`. Both handlers may reply on any
  // thread, even after this object was destroyed.
  LiveUpdates(net::HttpHandler* next, net::HttpHandler* watches, const base::Clock* clock);
  ~LiveUpdates() override;  // Ends all streams.
  LiveUpdates(const LiveUpdates&) = delete;
  LiveUpdates& operator=(const LiveUpdates&) = delete;

  // Starts the thread that repeats the requests.
  void Start();
  // Repeats the requests whose interval has passed. Tests call this instead of Start().
  void RepeatDueRequests();

  void Handle(net::HttpRequest request, std::unique_ptr<net::HttpReplier> replier) override;

 private:
  class Hub;
  class Opener;
  class Receiver;

  net::HttpHandler& next_;
  net::HttpHandler& watches_;
  const std::shared_ptr<Hub> hub_;
  std::optional<base::RepeatingThread> thread_;
};

}  // namespace warren::management
