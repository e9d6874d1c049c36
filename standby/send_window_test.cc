#include "standby/send_window.h"

#include <algorithm>
#include <cstddef>
#include <deque>

#include "gtest/gtest.h"

namespace warren::standby {
namespace {

// A sender that always has data.
class SendWindowTest : public ::testing::Test {
 protected:
  static constexpr size_t kBatchBytes = size_t{256} << 10;

  // Returns the bytes per second that were stored.
  double Run(double bytes_per_second, absl::Duration round_trip) {
    constexpr int kBatches = 1000;
    const absl::Duration begin = now_;
    for (int i = 0; i < kBatches; ++i) {
      while (sent_.size() * kBatchBytes < window_.bytes()) {
        busy_until_ = std::max(busy_until_, now_) +
                      absl::Seconds(static_cast<double>(kBatchBytes) / bytes_per_second);
        sent_.push_back({now_, busy_until_ + round_trip, sent_.size() * kBatchBytes});
      }
      now_ = sent_.front().stored_at;
      last_delay_ = now_ - sent_.front().at;
      window_.OnStored(kBatchBytes, sent_.front().ahead, last_delay_);
      sent_.pop_front();
    }
    return static_cast<double>(kBatches * kBatchBytes) / absl::ToDoubleSeconds(now_ - begin);
  }

  struct Sent {
    absl::Duration at;
    absl::Duration stored_at;
    size_t ahead = 0;
  };
  SendWindow window_;
  std::deque<Sent> sent_;
  absl::Duration now_;
  absl::Duration busy_until_;
  absl::Duration last_delay_;
};

TEST_F(SendWindowTest, SlowLinkIsBusyAndHasAShortQueue) {
  EXPECT_GT(Run(1e6, absl::Milliseconds(50)), 0.9e6);
  EXPECT_LT(last_delay_, absl::Seconds(1));
}

TEST_F(SendWindowTest, FastAndDistantLinkIsBusy) {
  EXPECT_GT(Run(50e6, absl::Milliseconds(50)), 45e6);
}

TEST_F(SendWindowTest, LinkIsBusyAgainAfterItsDelayHasGrown) {
  Run(20e6, absl::Milliseconds(5));
  Run(20e6, absl::Milliseconds(300));
  EXPECT_GT(Run(20e6, absl::Milliseconds(300)), 18e6);
}

TEST_F(SendWindowTest, QueueIsShortAgainAfterTheLinkHasBecomeSlow) {
  Run(50e6, absl::Milliseconds(50));
  Run(1e6, absl::Milliseconds(50));
  EXPECT_LT(last_delay_, absl::Seconds(1));
}

}  // namespace
}  // namespace warren::standby
