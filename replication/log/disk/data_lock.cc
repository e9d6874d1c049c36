#include "replication/log/disk/data_lock.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <thread>

#include "absl/strings/ascii.h"

#include "base/status_macros.h"
#include "fmt/format.h"
#include "replication/log/disk/posix_error.h"
#include "replication/log/disk/posix_file_system.h"

namespace warren::log {
namespace {

std::string HolderOf(int descriptor) {
  std::array<char, 32> text{};
  const ssize_t got = pread(descriptor, text.data(), text.size(), 0);
  const std::string pid(
      absl::StripAsciiWhitespace(std::string(text.data(), got < 0 ? 0 : static_cast<size_t>(got))));
  return pid.empty() ? "another process" : fmt::format("process {}", pid);
}

// Returns 0, or the error number. Waits for shared locks: with those, warrenctl checks for a moment
// whether a node runs.
int LockExclusively(int descriptor) {
  constexpr int kAttempts = 1000;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    if (flock(descriptor, LOCK_EX | LOCK_NB) == 0) return 0;
    if (errno != EWOULDBLOCK || flock(descriptor, LOCK_SH | LOCK_NB) != 0) return errno;
    flock(descriptor, LOCK_UN);
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return EWOULDBLOCK;
}

}  // namespace

absl::StatusOr<DataLock> DataLock::Take(const std::string& directory) {
  WARREN_RETURN_IF_ERROR(PosixFileSystem().CreateDirectories(directory));
  const std::string path = directory + "/lock";
  // Follows no link, because root may call this for the directory of another user.
  const int descriptor = open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0640);
  if (descriptor < 0) return PosixError(errno, "open", path);
  DataLock lock(descriptor);
  if (const int error = LockExclusively(descriptor); error != 0) {
    if (error != EWOULDBLOCK) return PosixError(error, "lock", path);
    return absl::FailedPreconditionError(
        fmt::format("the data directory {} is in use by {}: it holds the lock on {}; stop that "
                    "process, or use another directory",
                    directory, HolderOf(descriptor), path));
  }
  const std::string pid = fmt::format("{}\n", getpid());
  // The node must be able to start on a full disk, because that is how space is freed. So the file
  // keeps its block, and may remain empty if it has none.
  const bool is_written = pwrite(descriptor, pid.data(), pid.size(), 0) >= 0 &&
                          ftruncate(descriptor, std::ssize(pid)) == 0;
  if (!is_written && errno != ENOSPC && errno != EDQUOT) return PosixError(errno, "write", path);
  return lock;
}

DataLock::~DataLock() {
  if (descriptor_ >= 0) close(descriptor_);
}

}  // namespace warren::log
