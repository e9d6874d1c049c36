#include "management/http/request_pools.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/synchronization/notification.h"
#include "gtest/gtest.h"

#include "management/http/reply.h"

namespace warren::management {
namespace {

// Notifies `is_there`, which may be null, when the response arrives.
class TestReplier final : public net::HttpReplier {
 public:
  explicit TestReplier(absl::Notification* is_there) : is_there_(is_there) {}
  void Reply(net::HttpResponse) override {
    if (is_there_ != nullptr) is_there_->Notify();
  }
  std::unique_ptr<net::HttpBodyStream> ReplyInParts(net::HttpResponse) override { return nullptr; }

 private:
  absl::Notification* const is_there_;
};

void Send(RequestPools* pools, const std::string& method, const std::string& path,
          absl::Notification* is_there = nullptr) {
  net::HttpRequest request;
  request.method = method;
  request.path = path;
  pools->Handle(std::move(request), std::make_unique<TestReplier>(is_there));
}

RequestPools::Platform SlowUntil(absl::Notification* may_end, const base::Clock* clock) {
  return {.clock = clock,
          .answer =
              [may_end](const net::HttpRequest& request) {
                if (request.path.starts_with("/api/slow")) may_end->WaitForNotification();
                return Empty(200);
              },
          .has_external_user =
              [](const net::HttpRequest& request) { return request.path.ends_with("external"); }};
}

TEST(RequestPoolsTest, StoredUsersDoNotWaitForExternalOnes) {
  absl::Notification may_end;
  const base::ManualClock clock;
  RequestPools pools(SlowUntil(&may_end, &clock));
  for (const char* const method : {"GET", "PUT"}) {
    for (int i = 0; i < 300; ++i) Send(&pools, method, "/api/slow/external");
    absl::Notification is_answered;
    Send(&pools, method, "/api/overview", &is_answered);
    is_answered.WaitForNotification();
  }
  may_end.Notify();
}

TEST(RequestPoolsTest, HealthChecksAndReadsDoNotWaitForSlowRequests) {
  constexpr int kMany = 100;  // More than there are threads.
  absl::Notification may_end;
  const base::ManualClock clock;
  RequestPools pools(SlowUntil(&may_end, &clock));
  for (int i = 0; i < kMany; ++i) Send(&pools, i % 2 == 0 ? "PUT" : "POST", "/api/slow");
  absl::Notification has_read;
  Send(&pools, "GET", "/api/overview", &has_read);
  has_read.WaitForNotification();

  for (int i = 0; i < kMany; ++i) Send(&pools, "GET", "/api/slow");
  for (const char* const path :
       {"/api/health/checks/is-in-service", "/api/healthchecks/node", "/api/aliveness-test/%2F"}) {
    absl::Notification is_checked;
    Send(&pools, "GET", path, &is_checked);
    is_checked.WaitForNotification();
  }
  may_end.Notify();
}

}  // namespace
}  // namespace warren::management
