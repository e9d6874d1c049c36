#include "net/http/blocking_handler.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/synchronization/notification.h"
#include "gtest/gtest.h"

namespace warren::net {
namespace {

// Receives a request's response.
struct Outcome {
  bool is_wanted = true;
  absl::Notification is_there;
  HttpResponse response;
};

class TestReplier final : public HttpReplier {
 public:
  explicit TestReplier(Outcome* outcome) : outcome_(*outcome) {}
  void Reply(HttpResponse response) override {
    outcome_.response = std::move(response);
    outcome_.is_there.Notify();
  }
  std::unique_ptr<HttpBodyStream> ReplyInParts(HttpResponse) override { return nullptr; }
  bool IsWanted() const override { return outcome_.is_wanted; }

 private:
  Outcome& outcome_;
};

HttpRequest RequestFor(const std::string& path) {
  HttpRequest request;
  request.path = path;
  return request;
}

TEST(BlockingHttpHandlerTest, RequestsWaitForAThreadUpToALimit) {
  const base::ManualClock clock;
  absl::Notification has_begun;
  absl::Notification may_end;
  Outcome first;
  Outcome second;
  Outcome third;
  {
    BlockingHttpHandler handler(&clock, {.running_max = 1, .waiting_max = 1},
                                [&](const HttpRequest& request) -> HttpResponse {
                                  if (!has_begun.HasBeenNotified()) has_begun.Notify();
                                  may_end.WaitForNotification();
                                  return {.status = 200, .headers = {}, .body = request.path};
                                });
    handler.Handle(RequestFor("/1"), std::make_unique<TestReplier>(&first));
    has_begun.WaitForNotification();
    handler.Handle(RequestFor("/2"), std::make_unique<TestReplier>(&second));
    handler.Handle(RequestFor("/3"), std::make_unique<TestReplier>(&third));
    third.is_there.WaitForNotification();
    EXPECT_EQ(third.response.status, 503);
    may_end.Notify();
    second.is_there.WaitForNotification();
  }
  EXPECT_EQ(first.response.body, "/1");
  EXPECT_EQ(second.response.body, "/2");
}

TEST(BlockingHttpHandlerTest, RequestsThatWaitedTooLongAreNotExecuted) {
  base::ManualClock clock;
  absl::Notification has_begun;
  absl::Notification may_end;
  Outcome slow;
  Outcome late;
  BlockingHttpHandler handler(&clock, {.running_max = 1, .waiting_max = 1},
                              [&](const HttpRequest& request) -> HttpResponse {
                                EXPECT_EQ(request.path, "/slow");
                                has_begun.Notify();
                                may_end.WaitForNotification();
                                return {};
                              });
  handler.Handle(RequestFor("/slow"), std::make_unique<TestReplier>(&slow));
  has_begun.WaitForNotification();
  handler.Handle(RequestFor("/late"), std::make_unique<TestReplier>(&late));
  clock.Advance(BlockingHttpHandler::kWaitMax);
  may_end.Notify();
  late.is_there.WaitForNotification();
  EXPECT_EQ(slow.response.status, 200);
  EXPECT_EQ(late.response.status, 503);
}

TEST(BlockingHttpHandlerTest, RequestsOfLostClientsDoNotWait) {
  const base::ManualClock clock;
  Outcome lost;
  Outcome next;
  BlockingHttpHandler handler(&clock, {.running_max = 0, .waiting_max = 1}, nullptr);
  handler.Handle(RequestFor("/1"), std::make_unique<TestReplier>(&lost));
  lost.is_wanted = false;
  handler.Handle(RequestFor("/2"), std::make_unique<TestReplier>(&next));
  EXPECT_FALSE(next.is_there.HasBeenNotified());  // It waits for a thread.
}

TEST(BlockingHttpHandlerTest, DestructorAnswersWaitingRequests) {
  const base::ManualClock clock;
  Outcome outcome;
  {
    BlockingHttpHandler handler(&clock, {.running_max = 0, .waiting_max = 1}, nullptr);
    handler.Handle(RequestFor("/"), std::make_unique<TestReplier>(&outcome));
  }
  EXPECT_EQ(outcome.response.status, 503);
}

}  // namespace
}  // namespace warren::net
