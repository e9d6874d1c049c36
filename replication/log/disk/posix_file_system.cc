#include "replication/log/disk/posix_file_system.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <memory>

#include "absl/cleanup/cleanup.h"

#include "base/status_macros.h"
#include "fmt/format.h"
#include "replication/log/disk/posix_error.h"
#include "replication/log/disk/posix_file.h"

namespace warren::log {
namespace {

int FlagsOf(OpenMode mode, Caching caching) {
  int flags = O_CLOEXEC | (mode == OpenMode::kRead ? O_RDONLY : O_RDWR);
  if (mode == OpenMode::kCreate) flags |= O_CREAT | O_EXCL;
  if (caching == Caching::kDirect) flags |= O_DIRECT;
  return flags;
}

int OpenPath(const std::string& path, int flags, mode_t permissions = 0) {
  int descriptor = -1;
  do {
    descriptor = open(path.c_str(), flags, permissions);
  } while (descriptor < 0 && errno == EINTR);
  return descriptor;
}

std::string ParentOf(const std::string& path) {
  const std::string parent = std::filesystem::path(path).parent_path();
  return parent.empty() ? "." : parent;
}

// Many disks execute no other request while they release blocks. Releasing 64 MiB at once delayed
// the syncs of the log by 200 ms.
constexpr off_t kReleaseStepBytes = off_t{4} << 20;

}  // namespace

absl::StatusOr<std::unique_ptr<File>> PosixFileSystem::Open(const std::string& path, OpenMode mode,
                                                            Caching caching) {
  const int descriptor = OpenPath(path, FlagsOf(mode, caching), permissions_);
  if (descriptor >= 0) return std::make_unique<PosixFile>(descriptor, path, caching);
  const int error = errno;
  const absl::Status status = PosixError(error, "open", path);
  if (error != EINVAL || caching != Caching::kDirect) return status;
  // The kernel may have created the file before it refused this mode.
  if (mode == OpenMode::kCreate) unlink(path.c_str());
  return absl::FailedPreconditionError(
      fmt::format("{} (direct I/O)", std::string(status.message())));
}

// Shrinks a large file in steps, once no name of it can come back in a crash. After an error in a
// step, closing the file releases the rest.
absl::Status PosixFileSystem::Remove(const std::string& path) {
  const int file = open(path.c_str(), O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
  const absl::Cleanup closes = [file] {
    if (file >= 0) close(file);
  };
  if (unlink(path.c_str()) != 0) return PosixError(errno, "remove", path);
  struct stat about {};
  const bool shrinks = fstat(file, &about) == 0 && about.st_nlink == 0 &&
                       about.st_size > kReleaseStepBytes && SyncDirectory(ParentOf(path)).ok();
  for (off_t size = about.st_size - kReleaseStepBytes; shrinks && size > 0;
       size -= kReleaseStepBytes) {
    if (ftruncate(file, size) != 0 || fdatasync(file) != 0) break;
  }
  return absl::OkStatus();
}

absl::Status PosixFileSystem::Rename(const std::string& from, const std::string& to) {
  if (rename(from.c_str(), to.c_str()) == 0) return absl::OkStatus();
  return PosixError(errno, fmt::format("rename {} to", from), to);
}

absl::StatusOr<std::vector<std::string>> PosixFileSystem::List(const std::string& directory) {
  DIR* const open = opendir(directory.c_str());
  if (open == nullptr) return PosixError(errno, "list", directory);
  const absl::Cleanup close = [open] { closedir(open); };
  std::vector<std::string> names;
  errno = 0;
  while (const dirent* entry = readdir(open)) {
    const std::string name = entry->d_name;
    if (name != "." && name != "..") names.push_back(name);
    errno = 0;
  }
  if (errno != 0) return PosixError(errno, "list", directory);
  std::sort(names.begin(), names.end());
  return names;
}

absl::Status PosixFileSystem::CreateDirectories(const std::string& directory) {
  struct stat about {};
  if (stat(directory.c_str(), &about) == 0) {
    return S_ISDIR(about.st_mode) ? absl::OkStatus() : PosixError(ENOTDIR, "use", directory);
  }
  if (errno != ENOENT) return PosixError(errno, "look for", directory);
  const std::string parent = ParentOf(directory);
  WARREN_RETURN_IF_ERROR(CreateDirectories(parent));
  if (mkdir(directory.c_str(), 0750) != 0 && errno != EEXIST) {
    return PosixError(errno, "create the directory", directory);
  }
  return SyncDirectory(parent);
}

absl::Status PosixFileSystem::SyncDirectory(const std::string& directory) {
  const int descriptor = OpenPath(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return PosixError(errno, "open", directory);
  const absl::Cleanup close_it = [descriptor] { close(descriptor); };
  if (fsync(descriptor) != 0) return PosixError(errno, "sync", directory);
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> PosixFileSystem::FreeBytes(const std::string& directory) {
  struct statvfs about {};
  if (statvfs(directory.c_str(), &about) != 0) {
    return PosixError(errno, "read the free space of", directory);
  }
  return uint64_t{about.f_bavail} * about.f_frsize;
}

}  // namespace warren::log
