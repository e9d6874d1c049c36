#include "server/node/directory_origin.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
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

// Returns a text that a copy of the log's folder does not have; nothing if there is no log.
std::optional<std::string> OriginOf(const std::string& directory) {
  struct statx state = {};
  if (statx(AT_FDCWD, (directory + "/log").c_str(), 0, STATX_INO | STATX_BTIME, &state) != 0)
    return std::nullopt;
  if ((state.stx_mask & STATX_BTIME) == 0) state.stx_btime = {};
  return absl::StrCat(state.stx_ino, " ", state.stx_btime.tv_sec, " ", state.stx_btime.tv_nsec,
                      "\n");
}

absl::Time LastWriteIn(const std::string& folder) {
  absl::Time last = absl::InfinitePast();
  std::error_code error;
  for (std::filesystem::directory_iterator each(folder, error), end; !error && each != end;
       each.increment(error)) {
    struct stat state = {};
    if (stat(each->path().c_str(), &state) == 0 && S_ISREG(state.st_mode))
      last = std::max(last, absl::TimeFromTimespec(state.st_mtim));
  }
  return last;
}

absl::Status WriteOrigin(const std::string& directory, const std::string& text) {
  if (ReadTextFile(directory + "/" + kOriginFile).text == text) return absl::OkStatus();
  log::PosixFileSystem files;
  return log::ReplaceFile(&files, directory, kOriginFile, text);
}

std::optional<std::string> FindSignOfRestore(const std::string& directory, absl::Time now) {
  const std::optional<std::string> origin = OriginOf(directory);
  if (!origin) return std::nullopt;
  const FileText recorded = ReadTextFile(directory + "/" + kOriginFile);
  if (recorded.text == kSuspectedOrigin) return "an earlier start has suspected that";
  if (recorded.fault.empty() && recorded.text != *origin) return "it is a copy";
  const absl::Duration age =
      now - std::max(LastWriteIn(directory), LastWriteIn(directory + "/log"));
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
  const std::optional<std::string> origin = OriginOf(directory);
  return origin ? WriteOrigin(directory, *origin) : absl::NotFoundError("it has no log");
}

}  // namespace warren::server
