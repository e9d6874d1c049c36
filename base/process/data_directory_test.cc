#include "base/process/data_directory.h"

#include <filesystem>
#include <fstream>

#include "gtest/gtest.h"

namespace warren::base {
namespace {

namespace fs = std::filesystem;

class DataDirectoryTest : public ::testing::Test {
 protected:
  void SetUp() override { fs::remove_all(state_); }
  void TearDown() override { fs::remove_all(state_); }
  void PutNodeInto(const fs::path& directory) const {
    fs::create_directories(directory);
    std::ofstream(directory / "identity") << "a node";
  }

  const fs::path state_ = fs::path(::testing::TempDir()) / "data_directory";
};

TEST_F(DataDirectoryTest, IsOnTheVolumeThatIsMountedForRabbitMq) {
  EXPECT_EQ(DefaultDataDirectory(state_), state_ / "warren");
  fs::create_directories(state_ / "rabbitmq");
  EXPECT_EQ(DefaultDataDirectory(state_), state_ / "rabbitmq/warren");
}

TEST_F(DataDirectoryTest, IsOnAVolumeForRabbitMqsMnesiaDirectory) {
  const fs::path mnesia = state_ / "rabbitmq/mnesia";
  const fs::path mounts = state_ / "mountinfo";
  fs::create_directories(mnesia);
  std::ofstream(mounts) << "22 1 0:5 / /proc rw - proc proc rw\n";
  EXPECT_EQ(DefaultDataDirectory(state_, mounts), state_ / "rabbitmq/warren");
  std::ofstream(mounts) << "36 22 8:1 /volumes/1 " << mnesia.string()
                        << " rw,noatime - ext4 /dev/sda1 rw\n";
  EXPECT_EQ(DefaultDataDirectory(state_, mounts), mnesia / "warren");
  PutNodeInto(state_ / "rabbitmq/warren");
  EXPECT_EQ(DefaultDataDirectory(state_, mounts), state_ / "rabbitmq/warren");
}

TEST_F(DataDirectoryTest, StaysWhereANodeHasItsData) {
  fs::create_directories(state_ / "rabbitmq");
  PutNodeInto(state_ / "warren");
  EXPECT_EQ(DefaultDataDirectory(state_), state_ / "warren");
  PutNodeInto(state_ / "rabbitmq/warren");
  EXPECT_EQ(DefaultDataDirectory(state_), state_ / "rabbitmq/warren");
}

}  // namespace
}  // namespace warren::base
