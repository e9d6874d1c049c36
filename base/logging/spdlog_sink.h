#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "base/logging/logger.h"

namespace spdlog {
class logger;
}

namespace warren::base {

struct SpdlogConfig {
  // If empty, lines go to the standard error stream, or to the standard output if `to_stdout`.
  std::string file;
  bool to_stdout = false;
  // Maximum size of a log file. Larger files are rotated, and the oldest one is removed:
  // warren.log, warren.1.log, ... need up to file_bytes_max * files_max. Requires: both > 0.
  size_t file_bytes_max = 64 * 1024 * 1024;
  size_t files_max = 5;
};

// Returns the time as "2024-05-01T12:00:00.000000Z", in UTC.
std::string LogTimeText(absl::Time time);

// Writes lines through spdlog as "2024-05-01T12:00:00.000000Z info TEXT", with the time in UTC.
// Writes on the calling thread; flushes warnings and errors immediately.
//
// Errors: Open() returns a Status. Lines that cannot be written later, for example because the disk
// is full, are dropped and counted.
//
// Thread safety: all functions may be called on any thread.
class SpdlogSink final : public LogSink {
 public:
  static absl::StatusOr<std::unique_ptr<SpdlogSink>> Open(const SpdlogConfig& config);
  ~SpdlogSink() override;

  void Write(const LogRecord& record) override;
  // Writes a line that is already complete.
  void WriteLine(LogLevel level, std::string_view line);
  void Flush();
  uint64_t FailedWrites() const { return failed_writes_.load(); }

 private:
  explicit SpdlogSink(std::unique_ptr<spdlog::logger> logger);

  std::unique_ptr<spdlog::logger> logger_;
  std::atomic<uint64_t> failed_writes_{0};
};

}  // namespace warren::base
