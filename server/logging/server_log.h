// ServerLog: the outputs of the server's log.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"

#include "base/logging/logger.h"
#include "base/logging/spdlog_sink.h"
#include "base/threads/blocking_worker.h"
#include "server/config/config.h"
#include "server/config/log_areas.h"
#include "server/logging/line_buffer.h"

namespace warren::server {

// Console, file and log exchange, each with its own level and format, and a level per category. All
// settings can be changed at any time. Reopen() also reopens the file, for external log rotation.
//
// An output that hangs, such as a file on a frozen disk, delays one caller for a moment. Further
// lines wait in memory; beyond a limit they are dropped and counted.
//
// Thread safety: any thread.
class ServerLog final : public base::LogSink {
 public:
  // The default folder for log files is in `data_dir`. Errors name the file.
  static absl::StatusOr<std::unique_ptr<ServerLog>> Open(const LogSettings& settings,
                                                         const std::string& data_dir);

  void Write(const base::LogRecord& record) override;
  // After an error, everything remains unchanged.
  absl::Status Reopen(const LogSettings& settings);

  // Lines below this level are not written to any output.
  base::LogLevel LowestLevel() const;

  // The lines for the log exchange.
  LineBuffer& lines() { return lines_; }

 private:
  struct Output {
    LogOutput settings;
    std::shared_ptr<base::SpdlogSink> sink;
    std::unique_ptr<base::BlockingWorker> writer;
    mutable std::atomic<uint64_t> dropped = 0;  // Lines, since the last notice.
  };
  struct Outputs {
    std::array<Output, 2> all;  // Outputs without a sink are disabled.
    LogOutput exchange;
    std::array<LevelMin, kLogAreas.size()> areas = {};
  };

  static void WriteTo(const Output& output, const base::LogRecord& record);

  explicit ServerLog(std::string data_dir) : data_dir_(std::move(data_dir)) {}
  absl::StatusOr<std::unique_ptr<const Outputs>> Make(const LogSettings& settings) const;

  const std::string data_dir_;
  LineBuffer lines_;
  mutable absl::Mutex mutex_;
  std::unique_ptr<const Outputs> outputs_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::server
