#include "cli/connection/local_nodes.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <system_error>

namespace warren::cli {
namespace {

namespace fs = std::filesystem;

// The cluster id of a node that is not clustered.
constexpr char kNoCluster[] = "warren";

// Checks the executable, not the process name. A replaced executable is "warrend (deleted)".
bool IsServer(const fs::path& process) {
  std::error_code error;
  const std::string program = fs::read_symlink(process / "exe", error).filename();
  return !error && program.starts_with("warrend");
}

// Another user could run any program as warrend, and would receive the passwords of new users.
bool IsTrusted(const fs::path& process) {
  struct stat state = {};
  return stat(process.c_str(), &state) == 0 && (state.st_uid == geteuid() || state.st_uid == 0);
}

// Returns the folder of the file "lock", which a node keeps open in its data directory; empty if
// there is none.
std::string DataDirectoryOf(const fs::path& process) {
  std::error_code error;
  for (fs::directory_iterator each(process / "fd", error), end; !error && each != end;
       each.increment(error)) {
    std::error_code unreadable;
    const fs::path target = fs::read_symlink(each->path(), unreadable);
    if (!unreadable && target.filename() == "lock") return target.parent_path();
  }
  return "";
}

}  // namespace

LocalNode ReadLocalNode(const std::string& data_directory) {
  LocalNode node{.data_directory = data_directory, .name = "", .cluster = ""};
  std::ifstream file(fs::path(data_directory) / "identity");
  for (std::string word; file >> word;) {
    if (word == "cluster") file >> node.cluster;
    if (word == "name") file >> node.name;
  }
  return node;
}

// The file "lock" names the last process, whose number may belong to another program by now. So the
// process must also have the file open.
bool HasProcess(const std::string& data_directory) {
  const fs::path lock = fs::path(data_directory) / "lock";
  std::error_code error;
  if (!fs::exists(lock, error)) return static_cast<bool>(error);
  std::string process;
  std::ifstream(lock) >> process;
  if (process.empty()) {  // The disk was full at its start.
    return std::ranges::any_of(FindLocalNodes(), [&](const LocalNode& node) {
      return fs::equivalent(node.data_directory, data_directory, error);
    });
  }
  fs::directory_iterator each(fs::path("/proc") / process / "fd", error);
  if (error == std::errc::permission_denied) return true;
  for (const fs::directory_iterator end; !error && each != end; each.increment(error)) {
    std::error_code closed;
    if (fs::equivalent(each->path(), lock, closed)) return true;
  }
  return false;
}

std::vector<LocalNode> FindLocalNodes() {
  std::vector<LocalNode> nodes;
  std::error_code error;
  for (fs::directory_iterator each("/proc", error), end; !error && each != end;
       each.increment(error)) {
    if (!IsServer(each->path()) || !IsTrusted(each->path())) continue;
    const std::string directory = DataDirectoryOf(each->path());
    if (directory.empty()) continue;
    LocalNode node = ReadLocalNode(directory);
    if (!node.name.empty()) nodes.push_back(std::move(node));
  }
  std::sort(nodes.begin(), nodes.end(), [](const LocalNode& a, const LocalNode& b) {
    return a.data_directory < b.data_directory;
  });
  return nodes;
}

bool AreOneCluster(const std::vector<LocalNode>& nodes) {
  if (nodes.size() <= 1) return !nodes.empty();
  return std::all_of(nodes.begin(), nodes.end(), [&](const LocalNode& node) {
    return node.cluster == nodes.front().cluster && node.cluster != kNoCluster;
  });
}

}  // namespace warren::cli
