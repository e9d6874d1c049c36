#include "server/node/directory_origin.h"

#include <chrono>
#include <filesystem>
#include <fstream>

#include "gtest/gtest.h"

#include "base/clock.h"
#include "replication/log/disk/testing/temp_dir.h"

namespace warren::server {
namespace {

class DirectoryOriginTest : public ::testing::Test {
 protected:
  void MakeLog() const {
    std::filesystem::create_directories(data_ + "/log");
    std::ofstream(data_ + "/log/segment") << "entries";
  }

  const base::SystemClock clock_{};
  const log::TempDir folder_;
  const std::string data_ = std::string(folder_.path()) + "/data";
};

TEST_F(DirectoryOriginTest, ANewOrJustUsedDirectoryIsNotSuspected) {
  EXPECT_FALSE(SuspectRestore(data_, clock_.WallNow()));
  MakeLog();
  ASSERT_TRUE(AcceptDirectory(data_).ok());
  EXPECT_FALSE(SuspectRestore(data_, clock_.WallNow()));
}

TEST_F(DirectoryOriginTest, ACopyIsSuspected) {
  MakeLog();
  ASSERT_TRUE(AcceptDirectory(data_).ok());
  std::filesystem::copy(data_, data_ + "2", std::filesystem::copy_options::recursive);
  EXPECT_EQ(SuspectRestore(data_ + "2", clock_.WallNow()), "it is a copy");
}

TEST_F(DirectoryOriginTest, AnOldDirectoryStaysSuspectedUntilItIsAccepted) {
  MakeLog();
  ASSERT_TRUE(AcceptDirectory(data_).ok());
  const auto segment = std::filesystem::path(data_) / "log/segment";
  last_write_time(segment, last_write_time(segment) - std::chrono::hours(1));
  std::ofstream(data_ + "/events.log") << "a line of this start";
  EXPECT_TRUE(SuspectRestore(data_, clock_.WallNow()));
  std::ofstream(segment) << "new entries";
  EXPECT_TRUE(SuspectRestore(data_, clock_.WallNow()));
  ASSERT_TRUE(AcceptDirectory(data_).ok());
  EXPECT_FALSE(SuspectRestore(data_, clock_.WallNow()));
}

}  // namespace
}  // namespace warren::server
