// PathPrefixHandler: serves another handler below a path prefix.
#pragma once

#include <memory>
#include <string>

#include "net/http/http_handler.h"

namespace warren::management {

// Passes requests below the prefix on to `next`, without the prefix: "/rabbit/api/overview" becomes
// "/api/overview". Redirects "/" to the web UI, and the addresses of older versions of RabbitMQ to
// the current ones.
//
// Thread safety: any thread.
class PathPrefixHandler final : public net::HttpHandler {
 public:
  // `prefix`: for example "/rabbit"; empty: requests are passed on unchanged. Borrows `next`.
  PathPrefixHandler(std::string prefix, net::HttpHandler* next);

  void Handle(net::HttpRequest request, std::unique_ptr<net::HttpReplier> replier) override;

 private:
  const std::string prefix_;
  net::HttpHandler& next_;
};

}  // namespace warren::management
