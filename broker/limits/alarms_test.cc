#include "broker/limits/alarms.h"

#include <filesystem>
#include <fstream>
#include <optional>
#include <string>

#include "gtest/gtest.h"

#include "base/process/control_group.h"
#include "tests/support/status_matchers.h"

namespace warren::broker {
namespace {

using ::warren::testing::IsOk;

TEST(AlarmsTest, MeasurementsArePlausible) {
  const auto resources = ReadResources(".");
  ASSERT_THAT(resources, IsOk());
  EXPECT_GT(resources->memory_used, 0u);
  EXPECT_GT(resources->memory_available, resources->memory_used / 2);
  EXPECT_FALSE(ReadResources("no/such/place").ok());
}

TEST(AlarmsTest, LimitsAreFractionsOrAbsolute) {
  const Resources resources{.memory_used = 0, .memory_available = 1000, .disk_free = 0};
  AlarmConfig config;
  config.memory_relative = 0.4;
  EXPECT_EQ(LimitsOf(config, resources).memory_used_max, 400u);
  config.memory_available = 500;
  EXPECT_EQ(LimitsOf(config, resources).memory_used_max, 200u);
  config.memory_absolute = 7;
  EXPECT_EQ(LimitsOf(config, resources).memory_used_max, 7u);
  config.disk_free_absolute = 3;
  EXPECT_EQ(LimitsOf(config, resources).disk_free_min, 3u);
  config.disk_free_relative = 2.0;
  EXPECT_EQ(LimitsOf(config, resources).disk_free_min, 1000u);
}

TEST(AlarmsTest, EachAlarmHasItsReason) {
  AlarmConfig config;
  config.memory_absolute = 100;
  config.disk_free_absolute = 50;
  const auto alarms = [&](uint64_t memory, uint64_t disk) {
    return AlarmsOf(config, {.memory_used = memory, .memory_available = 1000, .disk_free = disk});
  };
  EXPECT_EQ(alarms(100, 50).Reason(), "");
  EXPECT_EQ(alarms(101, 50).Reason(), "low on memory");
  EXPECT_EQ(alarms(100, 49).Reason(), "low on disk");
  EXPECT_EQ(alarms(101, 0).Reason(), "low on memory & disk");
}

TEST(AlarmsTest, LowLogSpaceIsAlwaysAnAlarm) {
  AlarmConfig config;
  config.disk_free_absolute = 0;
  Resources resources{.memory_used = 0, .memory_available = 1000, .disk_free = 1000};
  EXPECT_FALSE(AlarmsOf(config, resources).disk);
  resources.log_is_short_of_space = true;
  EXPECT_TRUE(AlarmsOf(config, resources).disk);
}

TEST(AlarmsTest, LimitZeroBlocksImmediatelyAndNoLimitNever) {
  const Resources resources{.memory_used = 1, .memory_available = 1000, .disk_free = 0};
  AlarmConfig config;
  config.disk_free_absolute = 0;
  config.memory_absolute = 0;  // Operators use this to stop publishers temporarily.
  EXPECT_TRUE(AlarmsOf(config, resources).memory);
  config.memory_absolute.reset();
  config.memory_relative = 0;
  EXPECT_FALSE(AlarmsOf(config, resources).any());
}

class ControlGroupTest : public ::testing::Test {
 protected:
  ControlGroupTest()
      : root_(std::filesystem::path(::testing::TempDir()) /
              ::testing::UnitTest::GetInstance()->current_test_info()->name()) {
    std::filesystem::remove_all(root_);
  }
  ~ControlGroupTest() override { std::filesystem::remove_all(root_); }

  void Write(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories((root_ / path).parent_path());
    std::ofstream(root_ / path) << text << "\n";
  }
  std::optional<uint64_t> Limit() const {
    return base::MemoryLimit({.membership = root_ / "membership", .root = root_ / "groups"});
  }

  const std::filesystem::path root_;
};

TEST_F(ControlGroupTest, LimitOfAServiceIsUsed) {
  Write("membership", "0::/system.slice/warren.service");
  EXPECT_EQ(Limit(), std::nullopt);
  Write("groups/system.slice/warren.service/memory.max", "max");
  EXPECT_EQ(Limit(), std::nullopt);
  Write("groups/system.slice/memory.max", "3000");  // For all services together.
  EXPECT_EQ(Limit(), 3000u);
  Write("groups/system.slice/warren.service/memory.max", "2000");
  EXPECT_EQ(Limit(), 2000u);
}

TEST_F(ControlGroupTest, LimitOfAContainerIsAtTheRoot) {
  Write("membership", "0::/docker/0123abc");
  Write("groups/memory.max", "1000");
  EXPECT_EQ(Limit(), 1000u);
}

TEST_F(ControlGroupTest, Version1GroupsAreSupported) {
  Write("membership", "3:cpu,cpuacct:/a\n2:memory:/a");
  Write("groups/memory/a/memory.limit_in_bytes", "500");
  EXPECT_EQ(Limit(), 500u);
}

}  // namespace
}  // namespace warren::broker
