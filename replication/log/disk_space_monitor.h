// DiskSpaceMonitor: monitors the free disk space and keeps a reserve.
#pragma once

#include <cstdint>
#include <string>

#include "base/logging/logger.h"
#include "base/monotonic_time.h"
#include "replication/log/config.h"
#include "replication/log/disk/file_system.h"

namespace warren::log {

// With a full disk, the log must still be able to free space: to acknowledge messages, take
// snapshots, retire segments and restart. So publishers are stopped early (disk_free_min), and two
// reserve files hold space. The first is released when a write needs space. Other programs may take
// that space too, so the second is released only when a log is opened. Both are created again when
// there is room.
//
//   free |=========|------------|..............| used
//                  disk_free_min   the reserves
//
// Thread safety: one thread at a time.
class DiskSpaceMonitor {
 public:
  // Deletes the reserves of the previous process, because opening a log needs space too.
  DiskSpaceMonitor(FileSystem* files, const LogConfig& config, base::Logger logger);

  // Checks the free space. Creates missing reserves if there is room for them.
  void Look();
  bool short_of_space() const { return short_of_space_; }
  // Call when a write failed for lack of space: deletes the reserve for writes. Returns false if
  // there was none.
  bool GiveUpReserve();
  // Returns true if a check is `urgent`, or the last one was a second ago. It counts as a check.
  bool TakeTurn(base::MonotonicTime now, bool urgent) {
    if (!urgent && now - checked_at_ < kInterval) return false;
    checked_at_ = now;
    return true;
  }

  static constexpr absl::Duration kInterval = absl::Seconds(1);

 private:
  struct Reserve {
    std::string path;
    uint64_t bytes = 0;
    bool exists = false;
  };

  // Creates the reserve if it is missing and `beside` bytes remain free, and subtracts its size
  // from `*free`. Returns true if the disk is too full for it.
  bool Lacks(Reserve* reserve, uint64_t beside, uint64_t* free);

  FileSystem* const files_;
  const std::string directory_;
  const uint64_t free_min_;
  const base::Logger logger_;
  Reserve for_writes_;
  Reserve for_start_;
  bool has_looked_ = false;
  bool short_of_space_ = false;
  base::MonotonicTime checked_at_;
};

}  // namespace warren::log
