#include "base/process/data_directory.h"

#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>

namespace warren::base {
namespace {

// Every node writes this file when it starts for the first time. A directory that this user cannot
// enter counts too: otherwise its node would start with another, empty one.
bool HoldsNode(const std::filesystem::path& directory) {
  std::error_code error;
  if (std::filesystem::exists(directory / "identity", error)) return true;
  return error == std::errc::permission_denied && std::filesystem::is_directory(directory, error);
}

// Returns whether a file system is mounted at the directory. `mounts`: see proc_pid_mountinfo(5).
bool IsMountPoint(const std::filesystem::path& directory, const std::string& mounts) {
  std::ifstream file(mounts);
  for (std::string line; std::getline(file, line);) {
    std::istringstream fields(line);
    std::string ignored;
    std::string mount_point;
    fields >> ignored >> ignored >> ignored >> ignored >> mount_point;
    if (mount_point == directory) return true;
  }
  return false;
}

}  // namespace

std::string DefaultDataDirectory(const std::string& state, const std::string& mounts) {
  const std::filesystem::path own = std::filesystem::path(state) / "warren";
  std::filesystem::path volume = std::filesystem::path(state) / "rabbitmq";
  if (!HoldsNode(volume / "warren") && IsMountPoint(volume / "mnesia", mounts)) {
    volume /= "mnesia";
  }
  std::error_code error;
  const bool has_volume = std::filesystem::is_directory(volume, error);
  const bool stays = HoldsNode(own) && !HoldsNode(volume / "warren");
  return has_volume && !stays ? (volume / "warren").string() : own.string();
}

}  // namespace warren::base
