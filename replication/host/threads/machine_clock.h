// Reads the clocks of the machine for ClockChoice, and stores its records.
#pragma once

#include <optional>
#include <string>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "base/threads/notification.h"
#include "replication/liveness/clock_choice.h"
#include "replication/log/disk/file_system.h"

namespace warren::replication {

ClockReading ReadClocks(const base::Clock& machine);

// The file `clock` of a data directory, and its copy: docs/formats/clock.md. A thread of its own
// writes them, because heartbeats must not wait for the disk. Errors are logged, and writes are
// repeated.
//
// Thread safety: any thread.
class ClockFile {
 public:
  ClockFile(log::FileSystem* files, std::string directory,
            base::Logger logger);  // Borrows `files`.
  ~ClockFile();                    // Waits for one attempt to write the latest record.
  ClockFile(const ClockFile&) = delete;
  ClockFile& operator=(const ClockFile&) = delete;

  // If one file is missing or damaged, returns the record of the other, and stores it again. If
  // both are, returns a record without a correction.
  ClockRecord Load();
  void Store(const ClockRecord& record);  // Does not wait.

 private:
  absl::StatusOr<ClockRecord> Read(const char* name) const;
  absl::Status Write(const ClockRecord& record) const;
  void Work();
  bool HasWork() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return stops_ || next_; }

  log::FileSystem* const files_;
  const std::string directory_;
  const base::Logger logger_;
  absl::Mutex mutex_;
  std::optional<ClockRecord> next_ ABSL_GUARDED_BY(mutex_);
  bool stops_ ABSL_GUARDED_BY(mutex_) = false;
  base::Notification stopped_;
  std::thread thread_;
};

}  // namespace warren::replication
