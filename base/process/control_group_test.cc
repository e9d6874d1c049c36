#include "base/process/control_group.h"

#include <filesystem>
#include <fstream>

#include "gtest/gtest.h"

namespace warren::base {
namespace {

class CpuLimitTest : public ::testing::Test {
 protected:
  CpuLimitTest()
      : root_(std::filesystem::path(::testing::TempDir()) /
              ::testing::UnitTest::GetInstance()->current_test_info()->name()) {
    std::filesystem::remove_all(root_);
  }
  ~CpuLimitTest() override { std::filesystem::remove_all(root_); }

  void Write(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories((root_ / path).parent_path());
    std::ofstream(root_ / path) << text << "\n";
  }
  ControlGroups Groups() const {
    return {.membership = (root_ / "membership").string(), .root = (root_ / "groups").string()};
  }

  const std::filesystem::path root_;
};

TEST_F(CpuLimitTest, LimitOfAContainerIsReadFromTheRootGroup) {
  Write("membership", "0::/docker/0123abc");
  Write("groups/memory.max", "1000");
  Write("groups/cpu.max", "150000 100000");
  EXPECT_EQ(MemoryLimit(Groups()), 1000u);
  EXPECT_EQ(CpuLimit(Groups()), 1.5);
}

TEST_F(CpuLimitTest, LowestCpuLimitApplies) {
  Write("membership", "0::/kubepods/pod1");
  Write("groups/kubepods/pod1/cpu.max", "max 100000");
  EXPECT_EQ(CpuLimit(Groups()), std::nullopt);
  Write("groups/kubepods/cpu.max", "800000 100000");
  EXPECT_EQ(CpuLimit(Groups()), 8);
  Write("groups/kubepods/pod1/cpu.max", "200000 100000");
  EXPECT_EQ(CpuLimit(Groups()), 2);
}

TEST_F(CpuLimitTest, ThrottlingIsThatOfTheGroupWithTheLowestLimit) {
  Write("membership", "0::/kubepods/pod1");
  Write("groups/kubepods/cpu.stat", "usage_usec 9\nnr_periods 900\nnr_throttled 1");
  Write("groups/kubepods/pod1/cpu.stat", "usage_usec 5\nnr_periods 70\nnr_throttled 30");
  EXPECT_FALSE(ReadCpuThrottling(Groups()).has_value());
  Write("groups/kubepods/cpu.max", "800000 100000");
  Write("groups/kubepods/pod1/cpu.max", "200000 100000");
  const CpuThrottling counts = ReadCpuThrottling(Groups()).value_or(CpuThrottling());
  EXPECT_EQ(counts.periods, 70u);
  EXPECT_EQ(counts.throttled, 30u);
}

TEST_F(CpuLimitTest, GroupsOfVersion1AreRead) {
  Write("membership", "3:cpu,cpuacct:/a\n2:memory:/a");
  Write("groups/memory/a/memory.limit_in_bytes", "500");
  Write("groups/cpu,cpuacct/a/cpu.cfs_period_us", "100000");
  Write("groups/cpu,cpuacct/a/cpu.cfs_quota_us", "-1");
  EXPECT_EQ(MemoryLimit(Groups()), 500u);
  EXPECT_EQ(CpuLimit(Groups()), std::nullopt);
  Write("groups/cpu,cpuacct/a/cpu.cfs_quota_us", "300000");
  EXPECT_EQ(CpuLimit(Groups()), 3);
}

}  // namespace
}  // namespace warren::base
