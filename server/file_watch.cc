#include "server/file_watch.h"

#include <system_error>

namespace warren::server {

void FileWatch::Add(const std::vector<std::string>& paths) {
  for (const std::string& path : paths) {
    std::error_code error;
    if (!path.empty()) changed_.emplace(path, std::filesystem::last_write_time(path, error));
  }
}

bool FileWatch::HasChanged() {
  bool has_changed = false;
  for (auto& [path, last] : changed_) {
    std::error_code error;
    const auto now = std::filesystem::last_write_time(path, error);
    if (error || now == last) continue;
    last = now;
    has_changed = true;
  }
  return has_changed;
}

}  // namespace warren::server
