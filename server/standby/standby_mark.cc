#include "server/standby/standby_mark.h"

#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

#include "absl/strings/str_cat.h"

#include "base/crc32c.h"
#include "base/status_macros.h"
#include "replication/log/disk/posix_file_system.h"
#include "replication/log/disk/replace_file.h"

namespace warren::server {
namespace {

// Comments, because RABBITMQ_CONFIG_FILES can name all files of a folder.
constexpr std::string_view kStandbyMarkText =
    "# This node belongs to a standby. If it starts without its data, it refuses clients.\n"
    "# Warren deletes this file when the site becomes active.\n";

// Nodes of different clusters can share a folder and a name, which by default is the host's.
std::string StandbyMarkName(const NodeSettings& node) {
  std::error_code error;
  const std::filesystem::path data = std::filesystem::absolute(node.data_dir, error) / "";
  return absl::StrCat("standby-", node.name, "-",
                      absl::Hex(base::Crc32c(data.lexically_normal().string()), absl::kZeroPad8));
}

}  // namespace

StandbyMark::StandbyMark(const Config& config, const std::vector<std::string>& config_files)
    : folder_(config.standby.mark_dir), name_(StandbyMarkName(config.node)) {
  std::error_code error;
  if (folder_.empty() && !config_files.empty())
    folder_ = std::filesystem::absolute(config_files.front(), error).parent_path().string();
}

std::string StandbyMark::path() const { return absl::StrCat(folder_, "/", name_); }

bool StandbyMark::Exists() const {
  std::error_code error;
  return !folder_.empty() && std::filesystem::exists(path(), error);
}

absl::Status StandbyMark::Follow(cluster::SiteRole role) const {
  using enum cluster::SiteRole;
  const bool is_wanted = role == kStandby || role == kReplaced || role == kTakingOver;
  if (is_wanted == Exists()) return absl::OkStatus();
  if (folder_.empty()) return absl::FailedPreconditionError("warren.standby.mark_dir is not set");
  log::PosixFileSystem files;
  if (is_wanted) return log::ReplaceFile(&files, folder_, name_, kStandbyMarkText);
  WARREN_RETURN_IF_ERROR(files.Remove(path()));
  return files.SyncDirectory(folder_);
}

}  // namespace warren::server
