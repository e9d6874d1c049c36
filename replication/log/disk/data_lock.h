// DataLock: permits one process per data directory.
#pragma once

#include <string>
#include <utility>

#include "absl/status/statusor.h"

namespace warren::log {

// Holds a lock on the file `lock` of a data directory while it exists. The kernel releases the lock
// when the process ends in any way. The file remains; it contains the process id, for people,
// unless the disk was full.
//
// Thread safety: a plain value that can be moved but not copied.
class DataLock {
 public:
  // Creates the directory if it is missing. Returns FAILED_PRECONDITION if this or another process
  // holds the lock.
  static absl::StatusOr<DataLock> Take(const std::string& directory);

  DataLock(DataLock&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  DataLock& operator=(DataLock&& other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    return *this;
  }
  DataLock(const DataLock&) = delete;
  DataLock& operator=(const DataLock&) = delete;
  ~DataLock();

 private:
  explicit DataLock(int descriptor) : descriptor_(descriptor) {}

  int descriptor_ = -1;
};

}  // namespace warren::log
