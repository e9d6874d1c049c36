#include "server/node/data_directory.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace warren::server {
namespace {

// Checks that there is enough disk space for a new node. An existing node already has its files.
absl::Status CheckRoom(const Config& config, const std::string& label) {
  const std::filesystem::path folder = config.node.data_dir;
  std::error_code error;
  const uint64_t wanted = config.storage.segment_bytes + config.storage.reserve_bytes;
  const std::filesystem::space_info space = std::filesystem::space(folder, error);
  if (error || space.available >= wanted || std::filesystem::exists(folder / "log", error)) {
    return absl::OkStatus();
  }
  return absl::ResourceExhaustedError(
      absl::StrCat(label, ": ", space.available >> 20,
                   " MiB are free on its disk, but the node needs ", (wanted >> 20) + 1,
                   " MiB to start; free disk space, or lower warren.storage.segment_size (and "
                   "max_message_size)"));
}

}  // namespace

std::string DescribeDataDirectory(const Config& config, const SettingsInForce& settings) {
  const std::string origin = settings.OriginOf("data_dir");
  return absl::StrCat("the data directory '", config.node.data_dir, "'",
                      origin.empty() ? "" : absl::StrCat(" (data_dir comes from ", origin, ")"));
}

absl::Status PrepareDataDirectory(const Config& config, const SettingsInForce& settings) {
  const std::string label = DescribeDataDirectory(config, settings);
  const std::string& folder = config.node.data_dir;
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) {
    return absl::UnavailableError(
        absl::StrCat(label, " cannot be created by user ", geteuid(), ": ", error.message(),
                     "; create it for this user, or set data_dir to a writable folder"));
  }
  struct stat state = {};
  const bool is_ours = stat(folder.c_str(), &state) == 0 && state.st_uid == geteuid();
  // The directory contains messages in plain text, so other users must not have access.
  if (is_ours && (state.st_mode & 07) != 0) chmod(folder.c_str(), state.st_mode & 0770);
  if (access(folder.c_str(), R_OK | W_OK | X_OK) != 0) {
    const int why = errno;
    return absl::PermissionDeniedError(
        absl::StrCat(label, " is not writable for user ", geteuid(), ": ", std::strerror(why),
                     "; change its owner, or set data_dir to another folder"));
  }
  return CheckRoom(config, label);
}

}  // namespace warren::server
