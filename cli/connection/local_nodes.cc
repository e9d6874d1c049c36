#include "cli/connection/local_nodes.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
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

// In a container, root may not inspect the processes of other users, apart from their names.
bool IsHiddenServer(const fs::path& process) {
  std::error_code error;
  static_cast<void>(fs::read_symlink(process / "exe", error));
  if (error != std::errc::permission_denied) return false;
  std::string id;
  std::string name;
  char state = 0;
  std::ifstream(process / "stat") >> id >> name >> state;
  return name == "(warrend)" && state != 'Z';
}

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

// Tries the lock, because the process id in the file is useless in another container, and may be
// stale after a start on a full disk. A starting node waits for a shared lock to end.
bool HasProcess(const std::string& data_directory) {
  const int lock =
      open((fs::path(data_directory) / "lock").c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (lock < 0) return errno != ENOENT;
  const bool is_free = flock(lock, LOCK_SH | LOCK_NB) == 0;
  close(lock);
  return !is_free;
}

std::vector<LocalNode> FindLocalNodes() {
  std::vector<LocalNode> nodes;
  std::error_code error;
  for (fs::directory_iterator each("/proc", error), end; !error && each != end;
       each.increment(error)) {
    const bool was_trusted = IsTrusted(each->path());  // A process can change its user and program.
    const bool is_hidden = IsHiddenServer(each->path());
    const std::string directory = IsServer(each->path()) ? DataDirectoryOf(each->path()) : "";
    if (!directory.empty() && was_trusted && IsTrusted(each->path())) {
      nodes.push_back(ReadLocalNode(directory));
    } else if (!directory.empty() || is_hidden) {
      nodes.push_back(
          {.data_directory = directory, .name = "", .cluster = "", .is_trusted = false});
    }
  }
  std::sort(nodes.begin(), nodes.end(), [](const LocalNode& a, const LocalNode& b) {
    return a.data_directory < b.data_directory;
  });
  return nodes;
}

bool AreOneCluster(const std::vector<LocalNode>& nodes) {
  if (nodes.size() <= 1) return !nodes.empty();
  return std::all_of(nodes.begin(), nodes.end(), [&](const LocalNode& node) {
    return node.cluster == nodes.front().cluster && !node.cluster.empty() &&
           node.cluster != kNoCluster;
  });
}

}  // namespace warren::cli
