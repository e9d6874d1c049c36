#include "replication/log/disk/data_lock.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <chrono>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "gtest/gtest.h"

#include "fmt/format.h"
#include "replication/log/disk/testing/temp_dir.h"
#include "tests/support/status_matchers.h"

namespace warren::log {
namespace {

using ::testing::HasSubstr;
using warren::testing::IsOk;
using warren::testing::StatusIs;

TEST(DataLockTest, SecondProcessLearnsTheOwner) {
  const TempDir directory;
  WARREN_ASSERT_OK_AND_ASSIGN(const DataLock lock, DataLock::Take(directory.path()));
  EXPECT_THAT(DataLock::Take(directory.path()),
              StatusIs(absl::StatusCode::kFailedPrecondition,
                       HasSubstr(fmt::format("is in use by process {}", getpid()))));
}

TEST(DataLockTest, IsReleasedWithItsOwner) {
  const TempDir directory;
  {
    WARREN_ASSERT_OK_AND_ASSIGN(DataLock lock, DataLock::Take(directory.path()));
    const DataLock moved = std::move(lock);
    EXPECT_THAT(DataLock::Take(directory.path()), StatusIs(absl::StatusCode::kFailedPrecondition));
  }
  EXPECT_THAT(DataLock::Take(directory.path()), IsOk());
}

TEST(DataLockTest, WaitsForAProgramThatChecksTheLock) {
  const TempDir directory;
  const int check = open(directory.File("lock").c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
  EXPECT_EQ(flock(check, LOCK_SH), 0);
  const std::jthread checker([check] {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    close(check);
  });
  EXPECT_THAT(DataLock::Take(directory.path()), IsOk());
}

TEST(DataLockTest, DoesNotWriteThroughALink) {
  const TempDir directory;
  ASSERT_EQ(symlink("target", directory.File("lock").c_str()), 0);
  EXPECT_FALSE(DataLock::Take(directory.path()).ok());
  EXPECT_NE(access(directory.File("target").c_str(), F_OK), 0);
}

TEST(DataLockTest, CreatesTheDirectory) {
  const TempDir directory;
  EXPECT_THAT(DataLock::Take(directory.File("a/b")), IsOk());
}

}  // namespace
}  // namespace warren::log
