#include "management/request_pools.h"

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
  void Reply(net::HttpResponse response) override {
    if (is_there_ == nullptr) return;
    EXPECT_EQ(response.status, 200);
    is_there_->Notify();
  }
  std::unique_ptr<net::HttpBodyStream> ReplyInParts(net::HttpResponse) override { return nullptr; }

 private:
  absl::Notification* const is_there_;
};

// The requests of users whose names begin with "slow" wait until the end of the test.
class RequestPoolsTest : public ::testing::Test {
 protected:
  ~RequestPoolsTest() override { may_end_.Notify(); }

  void Send(Reception reception, absl::Notification* is_there = nullptr) {
    next_ = std::move(reception);
    pools_.Handle({}, std::make_unique<TestReplier>(is_there));
  }
  // Sends more requests than there are threads, from each of many users.
  void Occupy(Reception reception, int users) {
    for (int i = 0; i < 50 * users; ++i) {
      reception.share.owner = "slow" + std::to_string(i % users);
      Send(reception);
    }
  }
  void AwaitAnswerTo(Reception reception) {
    absl::Notification is_answered;
    Send(std::move(reception), &is_answered);
    is_answered.WaitForNotification();
  }

  const base::ManualClock clock_;
  absl::Notification may_end_;
  Reception next_;
  RequestPools pools_{RequestPools::Platform{
      .clock = &clock_,
      .receive = [this](const net::HttpRequest&,
                        base::Callback<void(Reception)> done) { done(next_); },
      .answer =
          [this](const net::HttpRequest&, const Reception& reception) {
            if (reception.share.owner.starts_with("slow")) may_end_.WaitForNotification();
            return Empty(200);
          }}};
};

TEST_F(RequestPoolsTest, OneUserLeavesThreadsForAnother) {
  Occupy({.lane = Lane::kChange}, 1);
  AwaitAnswerTo({.share = {"ann"}, .lane = Lane::kChange});
}

TEST_F(RequestPoolsTest, ManyUsersLeaveThreadsForAnAdministrator) {
  Occupy({.lane = Lane::kCostlyChange}, 10);
  AwaitAnswerTo({.share = {.owner = "root", .is_privileged = true}, .lane = Lane::kCostlyChange});
}

TEST_F(RequestPoolsTest, OtherLanesAndUsersWithoutABackendDoNotWait) {
  Occupy({.lane = Lane::kRead, .may_wait_for_backend = true}, 10);
  AwaitAnswerTo({.lane = Lane::kRead});
  Occupy({.lane = Lane::kRead}, 10);
  AwaitAnswerTo({.lane = Lane::kHealthCheck});
  AwaitAnswerTo({.lane = Lane::kChange});
}

}  // namespace
}  // namespace warren::management
