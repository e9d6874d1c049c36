#include "management/http/path_prefix_handler.h"

#include <array>
#include <string_view>
#include <utility>

#include "management/http/reply.h"

namespace warren::management {
namespace {

struct Moved {
  std::string_view from;  // A slash may follow.
  std::string_view to;
};
constexpr std::array<Moved, 5> kMoved = {{{"/api", "/api/index.html"},
                                          {"/cli", "/cli/index.html"},
                                          {"/stats", "/api/index.html"},
                                          {"/doc/stats.html", "/api/index.html"},
                                          {"/mgmt", "/"}}};

net::HttpResponse RedirectTo(std::string location, int status = 301) {
  net::HttpResponse response = Empty(status);
  response.headers.Add("location", std::move(location));
  return response;
}

}  // namespace

PathPrefixHandler::PathPrefixHandler(std::string prefix, net::HttpHandler* next)
    : prefix_(std::move(prefix)), next_(*next) {}

void PathPrefixHandler::Handle(net::HttpRequest request,
                               std::unique_ptr<net::HttpReplier> replier) {
  if (!prefix_.empty()) {
    // The UI's relative addresses require the slash at the end.
    if (request.path == "/" || request.path == prefix_) {
      return replier->Reply(RedirectTo(prefix_ + "/"));
    }
    if (!request.path.starts_with(prefix_ + "/")) return replier->Reply(NotFound());
    request.path.erase(0, prefix_.size());
  }
  std::string_view path = request.path;
  if (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
  for (const Moved& moved : kMoved) {
    if (path == moved.from) return replier->Reply(RedirectTo(prefix_ + std::string(moved.to)));
  }
  // Providers know these two addresses from RabbitMQ.
  if (path == "/js/oidc-oauth/login-callback.html") {
    return replier->Reply(RedirectTo("../../#/oauth?" + request.query, 303));
  }
  if (path == "/login") request.path = "/api/auth/oauth/portal";
  next_.Handle(std::move(request), std::move(replier));
}

}  // namespace warren::management
