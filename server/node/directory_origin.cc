#include "server/node/directory_origin.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"

#include "replication/log/disk/posix_file_system.h"
#include "replication/log/disk/replace_file.h"
#include "server/config/text_file.h"

namespace warren::server {
namespace {

constexpr char kOriginFile[] = "origin";
constexpr char kSuspectedOrigin[] = "suspected\n";

// Identifies the folder `log`. A copy of it has another inode or creation time.
struct LogFolder {
  uint64_t inode = 0;
  absl::Time created = absl::UnixEpoch();  // The epoch if the file system lacks it.

  std::string ToText() const { return absl::StrCat(inode, " ", absl::ToUnixNanos(created), "\n"); }
};

// Returns nothing if there is no log.
std::optional<LogFolder> LogFolderOf(const std::string& directory) {
  struct statx state = {};
  if (statx(AT_FDCWD, (directory + "/log").c_str(), 0, STATX_INO | STATX_BTIME, &state) != 0)
    return std::nullopt;
  LogFolder origin{.inode = state.stx_ino};
  if ((state.stx_mask & STATX_BTIME) != 0) {
    origin.created +=
        absl::Seconds(state.stx_btime.tv_sec) + absl::Nanoseconds(state.stx_btime.tv_nsec);
  }
  return origin;
}

absl::Time LastWriteOf(const std::string& path) {
  struct stat state = {};
  return stat(path.c_str(), &state) == 0 ? absl::TimeFromTimespec(state.st_mtim)
                                         : absl::UnixEpoch();
}

// Other files, such as a log of events, may have been written during this start.
absl::Time LastWriteIn(const std::string& directory) {
  absl::Time last = LastWriteOf(directory + "/clock");
  std::error_code error;
  for (std::filesystem::directory_iterator each(directory + "/log", error), end;
       !error && each != end; each.increment(error)) {
    last = std::max(last, LastWriteOf(each->path()));
  }
  return last;
}

absl::Status WriteOrigin(const std::string& directory, const std::string& text) {
  if (ReadTextFile(directory + "/" + kOriginFile).text == text) return absl::OkStatus();
  log::PosixFileSystem files;
  return log::ReplaceFile(&files, directory, kOriginFile, text);
}

std::optional<std::string> FindSignOfRestore(const std::string& directory, absl::Time now) {
  const std::optional<LogFolder> origin = LogFolderOf(directory);
  if (!origin) return std::nullopt;
  const FileText recorded = ReadTextFile(directory + "/" + kOriginFile);
  if (recorded.text == kSuspectedOrigin) return "an earlier start has suspected that";
  if (recorded.fault.empty() && recorded.text != origin->ToText()) return "it is a copy";
  // Older versions write no `origin`. The age check below finds a copy that was made earlier.
  if (!recorded.fault.empty() && now - origin->created <= kUnusedDirectoryAgeMax)
    return "it may be a copy";
  const absl::Duration age = now - LastWriteIn(directory);
  if (age <= kUnusedDirectoryAgeMax) return std::nullopt;
  return "it was last written " + absl::FormatDuration(absl::Trunc(age, absl::Seconds(1))) + " ago";
}

}  // namespace

std::optional<std::string> SuspectRestore(const std::string& directory, absl::Time now) {
  std::optional<std::string> why = FindSignOfRestore(directory, now);
  // A node must start on a full disk. The record matters only if this start is interrupted.
  if (why) WriteOrigin(directory, kSuspectedOrigin).IgnoreError();
  return why;
}

absl::Status AcceptDirectory(const std::string& directory) {
  const std::optional<LogFolder> origin = LogFolderOf(directory);
  return origin ? WriteOrigin(directory, origin->ToText()) : absl::NotFoundError("it has no log");
}

}  // namespace warren::server
