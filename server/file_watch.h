// FileWatch: detects replaced files, such as certificates that Kubernetes renews.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace warren::server {

// Thread safety: one thread.
class FileWatch {
 public:
  explicit FileWatch(const std::vector<std::string>& paths) { Add(paths); }

  // Ignores paths that are empty, or are watched already.
  void Add(const std::vector<std::string>& paths);

  // Returns whether the modification time of a file has changed since the last call. A missing file
  // counts as unchanged until it exists again.
  bool HasChanged();

 private:
  std::map<std::string, std::filesystem::file_time_type> changed_;
};

}  // namespace warren::server
