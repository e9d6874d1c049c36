#include "replication/host/threads/liveness_monitor.h"

#include <string>

#include "absl/status/status.h"
#include "absl/synchronization/notification.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::replication {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;

constexpr NodeId kSelf(1), kOther(7810782926505143320);

class Lines final : public base::LogSink {
 public:
  void Write(const base::LogRecord& record) override {
    const absl::MutexLock lock(&mutex_);
    lines_.emplace_back(record.text);
  }
  std::vector<std::string> Get() const {
    const absl::MutexLock lock(&mutex_);
    return lines_;
  }

 private:
  mutable absl::Mutex mutex_;
  std::vector<std::string> lines_ ABSL_GUARDED_BY(mutex_);
};

class Nowhere final : public Transport {
 public:
  void SetPeers(std::vector<PeerAddress> /*peers*/) override {}
  bool Send(NodeId /*to*/, StreamClass /*stream*/, base::BytesChain /*message*/) override {
    return false;
  }
  size_t message_bytes_max() const override { return 0; }
  size_t QueuedBytes(NodeId /*to*/, StreamClass /*stream*/) const override { return 0; }
  std::vector<StreamStats> GetStats() const override { return {}; }
  void Stop() override {}
};

class LivenessMonitorTest : public ::testing::Test {
 protected:
  LivenessMonitorTest() : pipeline_({}, &lines_, &clock_), watch_({}, Platform()) {
    watch_.Start(&nowhere_);
    watch_.SetPeers({{.node = kOther, .name = "rabbit-2", .address = "10.0.0.2:25672"}}, {});
  }
  ~LivenessMonitorTest() override { watch_.Stop(); }

  LivenessMonitor::Platform Platform() {
    return {.self = kSelf,
            .incarnation = Incarnation(1),
            .clock = &clock_,
            .logger = base::Logger(&pipeline_),
            .tell =
                [this](const NodeChanged& change) {
                  if (change.news == NodeNews::kSuspected && !suspected_.HasBeenNotified()) {
                    suspected_.Notify();
                  }
                },
            .reach = [](const ReachChanged&) {},
            .clock_changed = [](const ClockChanged&) {},
            .lease = [](bool) {},
            .progress = [] { return std::vector<uint64_t>(); }};
  }

  base::SystemClock clock_;
  Lines lines_;
  base::LogPipeline pipeline_;
  Nowhere nowhere_;
  absl::Notification suspected_;
  LivenessMonitor watch_;
};

TEST_F(LivenessMonitorTest, SuspicionIsLoggedWithNodeAndReason) {
  watch_.OnDisconnected(kOther, StreamClass::kControl,
                        absl::UnavailableError("10.0.0.2:25672: Connection refused"));
  suspected_.WaitForNotification();
  EXPECT_THAT(lines_.Get(), Contains(AllOf(HasSubstr("peer.suspected"), HasSubstr("peer=rabbit-2"),
                                           HasSubstr("10.0.0.2:25672: Connection refused"))));
}

TEST_F(LivenessMonitorTest, SilenceIsLoggedAsAReason) {
  suspected_.WaitForNotification();
  EXPECT_THAT(lines_.Get(), Contains(AllOf(HasSubstr("peer.suspected"), HasSubstr("peer=rabbit-2"),
                                           HasSubstr("no heartbeats"))));
}

TEST_F(LivenessMonitorTest, UnknownPeersAreLoggedByNumber) {
  EXPECT_EQ(watch_.NameOf(kOther), "rabbit-2");
  EXPECT_EQ(watch_.NameOf(NodeId(42)), "42");
}

}  // namespace
}  // namespace warren::replication
