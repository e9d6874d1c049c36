#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "absl/time/time.h"

#include "base/clock.h"
#include "base/logging/log_field.h"
#include "base/logging/log_limiter.h"

namespace warren::base {

enum class LogLevel : uint8_t {
  kDebug,
  kInfo,     // Useful for later investigation.
  kWarning,  // An operator may have to act.
  kError,    // Must not happen in normal operation; makes a simulation fail.
};
inline constexpr size_t kLogLevels = 4;

std::string_view NameOf(LogLevel level);

// One log line. `text` is, for example, "queue.declared node=a vhost=/ queue=orders".
struct LogRecord {
  absl::Time time;
  LogLevel level = LogLevel::kInfo;
  std::string_view event;
  std::string_view text;  // Begins with the event; printable and without line breaks.
};

// The destination of log lines: a file or terminal (base/logging/spdlog_sink.h), or a list in
// tests.
class LogSink {
 public:
  virtual ~LogSink() = default;
  virtual void Write(const LogRecord& record) = 0;  // May be called on any thread.
};

struct LogConfig {
  // Events below this level are dropped before they are formatted. kDebug produces many lines on a
  // busy node.
  LogLevel level_min = LogLevel::kInfo;
  // Limit for repeated events of one name: this many lines at once, then one per interval.
  // Suppressed lines are counted, and the count is logged. Low limits can hide which objects are
  // affected.
  uint32_t repeat_burst = 50;
  absl::Duration repeat_interval = absl::Milliseconds(200);
};

// Connects loggers to the sink. Applies the level, limits repeated events and counts events. Create
// one per process, which must outlive all loggers. Thread safety: all functions may be called on
// any thread.
class LogPipeline {
 public:
  // `sink` and `clock` must outlive this object.
  LogPipeline(const LogConfig& config, LogSink* sink, const Clock* clock);

  bool IsEnabled(LogLevel level) const { return level >= level_min_.load(); }
  void SetLevelMin(LogLevel level) { level_min_ = level; }

  void Write(LogLevel level, LogName event, std::string_view prefix,
             std::initializer_list<LogField> fields);

  // Logs "log.repetitions_dropped" for each event with suppressed lines that were not reported yet.
  // Call it periodically and at shutdown.
  void ReportHeldBack();

  // Number of events of this level since the start, including suppressed ones.
  uint64_t CountOf(LogLevel level) const { return counts_[static_cast<size_t>(level)].load(); }

 private:
  LogSink* const sink_;
  const Clock* const clock_;
  LogLimiter limiter_;
  std::atomic<LogLevel> level_min_;
  std::array<std::atomic<uint64_t>, kLogLevels> counts_ = {};
};

// Logs events with a fixed set of fields, such as the connection or the queue. These fields are
// formatted once.
//
//   Logger log = node_log.With({{"queue", name}, {"group", group_id}});
//   log.Info("queue.leader_elected", {{"term", term}, {"took", elapsed}});
//
// Name the event after what happened and use fields for the affected objects, so that lines can be
// counted and searched. Do not log on hot paths. Log an error where it is handled, not where it is
// returned.
//
// Thread safety: a plain value; copies share the pipeline, which must outlive them.
class Logger {
 public:
  Logger() = default;  // Drops all events.
  explicit Logger(LogPipeline* pipeline) : pipeline_(pipeline) {}

  Logger With(std::initializer_list<LogField> fields) const;

  bool IsEnabled(LogLevel level) const {
    return pipeline_ != nullptr && pipeline_->IsEnabled(level);
  }

  using Fields = std::initializer_list<LogField>;
  void Debug(LogName event, Fields fields = {}) const { Log(LogLevel::kDebug, event, fields); }
  void Info(LogName event, Fields fields = {}) const { Log(LogLevel::kInfo, event, fields); }
  void Warning(LogName event, Fields fields = {}) const { Log(LogLevel::kWarning, event, fields); }
  void Error(LogName event, Fields fields = {}) const { Log(LogLevel::kError, event, fields); }

 private:
  void Log(LogLevel level, LogName event, Fields fields) const {
    if (IsEnabled(level)) pipeline_->Write(level, event, prefix_, fields);
  }

  LogPipeline* pipeline_ = nullptr;
  std::string prefix_;  // " key=value" for each bound field.
};

}  // namespace warren::base
