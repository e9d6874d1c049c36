// AuditLog: writes the audit log; see docs/audit.md.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "broker/events/audit.h"
#include "server/config/config.h"

namespace warren::server {

// Write() formats a JSON line and leaves it to a thread, so a slow disk or a full pipe delays
// nobody. Lines that find no room or cannot be written are counted. The count is logged, and
// becomes a line of its own when the output works again.
//
// It does not use the ordinary log's outputs: they write on the caller's thread, share one lock
// for the console, and cannot tell which lines they have lost.
//
// Thread safety: any thread.
class AuditLog final : public broker::AuditSink {
 public:
  struct Platform {
    std::string node;
    std::string data_dir;
    const base::Clock* clock = nullptr;  // Must outlive it.
    base::Logger log = {};
    size_t waiting_bytes_max = size_t{16} << 20;
  };
  AuditLog(Platform platform, LogSettings settings);
  ~AuditLog() override;  // Writes the waiting lines, unless the output is stuck.

  // Opens the output. Call when the node owns its data directory; earlier lines wait.
  absl::Status Open();
  // After Open(), also reopens the file. After an error, everything remains unchanged.
  absl::Status Reopen(const LogSettings& settings);

  void Write(const broker::Actor& actor, const broker::AuditEntry& entry,
             const absl::Status& result) override;

  uint64_t written() const { return written_; }
  uint64_t dropped() const { return dropped_; }

 private:
  class Output;
  absl::Status Switch(const LogSettings& settings);
  std::string LineOf(const broker::Actor& actor, const broker::AuditEntry& entry,
                     const absl::Status& result) const;
  void Drop(std::string_view why);
  void Run();

  const Platform platform_;
  std::atomic<uint64_t> written_ = 0;
  std::atomic<uint64_t> dropped_ = 0;
  std::atomic<bool> is_enabled_;
  std::atomic<bool> is_stopping_ = false;

  std::mutex mutex_;  // Never held during a system call.
  std::condition_variable changed_;
  LogSettings settings_;
  std::shared_ptr<Output> output_;  // Null before Open().
  std::vector<std::string> waiting_;
  size_t waiting_bytes_ = 0;

  std::thread writer_;
};

}  // namespace warren::server
