#include "management/http/request_pools.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "management/http/reply.h"

namespace warren::management {
namespace {

// Changes mostly wait, and clients such as Terraform send many in parallel.
constexpr size_t kChangesThreads = 32;
// Large lists use much memory and CPU time.
constexpr size_t kReadsThreads = 8;
constexpr size_t kHealthChecksThreads = 8;
constexpr size_t kWatchesThreads = 2;
constexpr size_t kWaitingMax = 256;  // In each pool.

bool IsHealthCheck(std::string_view path) {
  constexpr std::array<std::string_view, 3> kPaths = {"/api/health/checks/", "/api/healthchecks/",
                                                      "/api/aliveness-test/"};
  return std::any_of(kPaths.begin(), kPaths.end(),
                     [path](std::string_view each) { return path.starts_with(each); });
}

bool IsChange(std::string_view method) {
  return method == "POST" || method == "PUT" || method == "DELETE";
}

}  // namespace

RequestPools::Pool::Pool(const Platform* platform, size_t threads_max)
    : platform_(*platform),
      stored_users_(platform->clock, threads_max, kWaitingMax, platform->answer, RefuseRequest),
      external_users_(platform->clock, threads_max, kWaitingMax, platform->answer, RefuseRequest) {}

void RequestPools::Pool::Handle(net::HttpRequest request,
                                std::unique_ptr<net::HttpReplier> replier) {
  net::HttpHandler& threads =
      platform_.has_external_user(request) ? external_users_ : stored_users_;
  threads.Handle(std::move(request), std::move(replier));
}

RequestPools::RequestPools(Platform platform)
    : platform_(std::move(platform)),
      changes_(&platform_, kChangesThreads),
      reads_(&platform_, kReadsThreads),
      health_checks_(&platform_, kHealthChecksThreads),
      watches_(&platform_, kWatchesThreads) {}

void RequestPools::Handle(net::HttpRequest request, std::unique_ptr<net::HttpReplier> replier) {
  Pool& pool = IsHealthCheck(request.path) ? health_checks_
               : IsChange(request.method)  ? changes_
                                           : reads_;
  pool.Handle(std::move(request), std::move(replier));
}

}  // namespace warren::management
