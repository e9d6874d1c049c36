// PosixFileSystem: the file system of the operating system.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "replication/log/disk/file_system.h"

namespace warren::log {

// Thread safety: any thread; it has no state.
class PosixFileSystem final : public FileSystem {
 public:
  PosixFileSystem() = default;
  explicit PosixFileSystem(unsigned permissions) : permissions_(permissions) {}  // Of new files.

  absl::StatusOr<std::unique_ptr<File>> Open(const std::string& path, OpenMode mode,
                                             Caching caching) override;
  absl::Status Remove(const std::string& path) override;
  absl::Status Rename(const std::string& from, const std::string& to) override;
  absl::StatusOr<std::vector<std::string>> List(const std::string& directory) override;
  absl::Status CreateDirectories(const std::string& directory) override;
  absl::Status SyncDirectory(const std::string& directory) override;
  absl::StatusOr<uint64_t> FreeBytes(const std::string& directory) override;

 private:
  unsigned permissions_ = 0640;
};

}  // namespace warren::log
