#include "broker/limits/resource_monitor.h"

#include <cstdint>
#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace warren::broker {
namespace {

// A monitor with a disk alarm below 1,000 free bytes, which measures every 10 s.
class ResourceMonitorTest : public ::testing::Test {
 protected:
  static AlarmConfig Config() {
    AlarmConfig config;
    config.memory_relative = 0;
    config.disk_free_absolute = 1000;
    config.interval = absl::Seconds(10);
    return config;
  }

  base::MonotonicTime At(int seconds) const {
    return base::MonotonicTime(absl::Seconds(1000 + seconds));
  }

  Resources resources_{.memory_used = 1, .memory_available = 1 << 30, .disk_free = 5000};
  bool can_read_ = true;
  bool log_is_short_ = false;
  bool wants_space_ = false;
  std::vector<std::string> alarms_;  // The reasons, after each change.
  AlarmState state_;
  ResourceMonitor monitor_{
      {.alarms = &state_,
       .config = Config(),
       .read_resources = [this]() -> absl::StatusOr<Resources> {
         if (!can_read_) return absl::InternalError("no /proc");
         return resources_;
       },
       .log_is_short_of_space = [this] { return log_is_short_; },
       .want_disk_space = [this](bool wants) { wants_space_ = wants; },
       .on_alarms = [this](const Alarms&, const Alarms& now) { alarms_.push_back(now.Reason()); },
       .find_largest_vhosts = [] { return LargestVhosts(); },
       .logger = {}}};
};

TEST_F(ResourceMonitorTest, MeasuresOncePerInterval) {
  monitor_.Tick(At(0));
  resources_.disk_free = 10;
  monitor_.Tick(At(9));
  EXPECT_FALSE(state_.Get().alarms.disk);
  monitor_.Tick(At(10));
  EXPECT_TRUE(state_.Get().alarms.disk);
  EXPECT_TRUE(wants_space_);
  EXPECT_EQ(alarms_, std::vector<std::string>{"low on disk"});
}

TEST_F(ResourceMonitorTest, ALogWithoutSpaceIsNoticedAtOnce) {
  monitor_.Tick(At(0));
  log_is_short_ = true;
  monitor_.Tick(At(1));
  EXPECT_TRUE(state_.Get().alarms.disk);
  log_is_short_ = false;
  monitor_.Tick(At(2));
  EXPECT_FALSE(state_.Get().alarms.disk);
  EXPECT_EQ(alarms_, (std::vector<std::string>{"low on disk", ""}));
}

TEST_F(ResourceMonitorTest, NewLimitsApplyAtOnce) {
  monitor_.Tick(At(0));
  state_.ChangeLimits(Config(), [](AlarmConfig* limits) { limits->disk_free_absolute = 6000; });
  monitor_.CheckNow(At(1));
  EXPECT_TRUE(state_.Get().alarms.disk);
}

TEST_F(ResourceMonitorTest, AlarmsStayWhileTheResourcesAreUnknown) {
  resources_.disk_free = 10;
  monitor_.Tick(At(0));
  can_read_ = false;
  resources_.disk_free = 5000;
  monitor_.Tick(At(20));
  EXPECT_TRUE(state_.Get().alarms.disk);
}

}  // namespace
}  // namespace warren::broker
