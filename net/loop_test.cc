#include "net/loop.h"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <thread>
#include <vector>

#include "absl/synchronization/notification.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "net/testing/test_server.h"

namespace warren::net {
namespace {

using ::testing::ElementsAre;

class Recorder final : public DescriptorListener {
 public:
  explicit Recorder(std::function<void()> then) : then_(std::move(then)) {}
  void OnReady(uint32_t) override {
    ++count;
    if (then_) then_();
  }
  int count = 0;

 private:
  std::function<void()> then_;
};

struct Pair {
  Descriptor one;
  Descriptor other;
  Pair() {
    std::array<int, 2> ends = {};
    socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data());
    one = Descriptor(ends[0]);
    other = Descriptor(ends[1]);
  }
  void Say() { EXPECT_EQ(send(other.number(), "x", 1, 0), 1); }
};

class LoopTest : public ::testing::Test {
 protected:
  base::ManualClock clock_;
  std::unique_ptr<Loop> loop_ = *Loop::Make(&clock_);
};

TEST_F(LoopTest, ReadyDescriptorsAreServed) {
  Pair pair;
  Recorder recorder(nullptr);
  loop_->Add(pair.one.number(), EPOLLIN, &recorder);
  loop_->Wait(absl::ZeroDuration());
  EXPECT_EQ(recorder.count, 0);
  pair.Say();
  loop_->Wait(absl::Hours(1));
  EXPECT_EQ(recorder.count, 1);
}

TEST_F(LoopTest, RemovedDescriptorGetsNoEvent) {
  Pair first;
  Pair second;
  DescriptorSlot slots[2] = {};
  int served = 0;
  const auto remove_both = [&] {
    ++served;
    loop_->Remove(slots[0]);
    loop_->Remove(slots[1]);
  };
  Recorder recorder(remove_both);
  slots[0] = loop_->Add(first.one.number(), EPOLLIN, &recorder);
  slots[1] = loop_->Add(second.one.number(), EPOLLIN, &recorder);
  first.Say();
  second.Say();
  loop_->Wait(absl::Hours(1));
  EXPECT_EQ(served, 1);
}

TEST_F(LoopTest, ReusedSlotHasAnotherId) {
  Pair pair;
  Recorder recorder(nullptr);
  const DescriptorSlot before = loop_->Add(pair.one.number(), EPOLLIN, &recorder);
  loop_->Remove(before);
  const DescriptorSlot after = loop_->Add(pair.one.number(), EPOLLIN, &recorder);
  EXPECT_NE(before, after);
  loop_->Remove(before);  // No effect.
  pair.Say();
  loop_->Wait(absl::Hours(1));
  EXPECT_EQ(recorder.count, 1);
}

TEST_F(LoopTest, WakeBeforeTheWaitEndsIt) {
  loop_->Wake();
  loop_->Wait(absl::Hours(1));  // Returns immediately.
}

TEST_F(LoopTest, WakeFromAnotherThreadEndsTheWait) {
  for (int i = 0; i < 200; ++i) {
    std::thread other([this] { loop_->Wake(); });
    loop_->Wait(absl::Hours(1));
    other.join();
  }
}

TEST_F(LoopTest, TimersFireInOrder) {
  std::vector<int> fired;
  Timer late(loop_.get(), [&] { fired.push_back(2); });
  Timer early(loop_.get(), [&] { fired.push_back(1); });
  Timer cancelled(loop_.get(), [&] { fired.push_back(3); });
  late.Set(loop_->Now() + absl::Seconds(2));
  early.Set(loop_->Now() + absl::Seconds(1));
  cancelled.Set(loop_->Now() + absl::Seconds(1));
  cancelled.Cancel();
  loop_->Wait(absl::ZeroDuration());
  EXPECT_THAT(fired, ElementsAre());
  clock_.Advance(absl::Seconds(3));
  loop_->Wait(absl::Hours(1));
  EXPECT_THAT(fired, ElementsAre(1, 2));
  EXPECT_FALSE(early.is_set());
}

TEST_F(LoopTest, HookRunsBeforeEachWaitAndCanPreventIt) {
  int calls = 0;
  loop_->SetBeforeWait([&] {
    ++calls;
    return false;
  });
  loop_->Turn(absl::Hours(1));
  loop_->Turn(absl::Hours(1));
  EXPECT_EQ(calls, 2);
}

}  // namespace
}  // namespace warren::net
