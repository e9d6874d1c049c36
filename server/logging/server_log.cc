#include "server/logging/server_log.h"

#include <algorithm>
#include <filesystem>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "fmt/format.h"
#include "server/logging/json_line.h"

namespace warren::server {
namespace {

// For each output. Callers wait for their lines, so that a crash loses none.
constexpr absl::Duration kLineWaitMax = absl::Milliseconds(100);
constexpr size_t kWaitingLinesMax = 4096;

// Creates the folder of the log file and returns the file's path.
absl::StatusOr<std::string> PrepareFile(const LogSettings& settings, const std::string& data_dir) {
  const std::string path = settings.FilePath(data_dir);
  const std::filesystem::path folder = std::filesystem::path(path).parent_path();
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) {
    return absl::UnavailableError(
        absl::StrCat("log.dir: folder ", folder.string(), " cannot be created: ", error.message()));
  }
  return path;
}

LogLine LineOf(const base::LogRecord& record, LogFormat format) {
  const bool is_json = format == LogFormat::kJson;
  return {.time = record.time,
          .level = record.level,
          .is_json = is_json,
          .text = is_json ? JsonLine(record) + "\n"
                          : fmt::format("{} {} {}\n", base::LogTimeText(record.time),
                                        base::NameOf(record.level), record.text)};
}

}  // namespace

absl::StatusOr<std::unique_ptr<ServerLog>> ServerLog::Open(const LogSettings& settings,
                                                           const std::string& data_dir) {
  std::unique_ptr<ServerLog> log(new ServerLog(data_dir));
  WARREN_RETURN_IF_ERROR(log->Reopen(settings));
  return log;
}

absl::StatusOr<std::unique_ptr<const ServerLog::Outputs>> ServerLog::Make(
    const LogSettings& settings) const {
  auto outputs = std::make_unique<Outputs>();
  if (settings.console.enabled) {
    base::SpdlogConfig config;
    config.to_stdout = settings.console_to_stdout;
    WARREN_ASSIGN_OR_RETURN(outputs->all[0].sink, base::SpdlogSink::Open(config));
    outputs->all[0].settings = settings.console;
  }
  if (settings.file.enabled) {
    base::SpdlogConfig config;
    WARREN_ASSIGN_OR_RETURN(config.file, PrepareFile(settings, data_dir_));
    constexpr uint64_t kNever = std::numeric_limits<int64_t>::max();
    config.file_bytes_max = settings.rotation_bytes == 0 ? kNever : settings.rotation_bytes;
    config.files_max = std::max<size_t>(settings.rotation_count, 1);
    WARREN_ASSIGN_OR_RETURN(outputs->all[1].sink, base::SpdlogSink::Open(config));
    outputs->all[1].settings = settings.file;
  }
  for (Output& output : outputs->all) {
    if (output.sink != nullptr) output.writer = std::make_unique<base::BlockingWorker>("log lines");
  }
  outputs->exchange = settings.exchange;
  for (size_t area = 0; area < kLogAreas.size(); ++area) {
    const auto found = settings.areas.find(std::string(kLogAreas[area].name));
    outputs->areas[area] = found == settings.areas.end() ? LevelMin::kDebug : found->second;
  }
  return outputs;
}

absl::Status ServerLog::Reopen(const LogSettings& settings) {
  WARREN_ASSIGN_OR_RETURN(auto outputs, Make(settings));
  const absl::MutexLock lock(&mutex_);
  outputs_.swap(outputs);
  return absl::OkStatus();
}

void ServerLog::WriteTo(const Output& output, const base::LogRecord& record) {
  LogLine line = LineOf(record, output.settings.format);
  line.text.pop_back();  // The sink ends the line.
  output.writer->Run(
      [sink = output.sink, line = std::move(line)] {
        sink->WriteLine(line.level, line.text);
        sink->Flush();
      },
      kLineWaitMax);
}

void ServerLog::Write(const base::LogRecord& record) {
  const absl::ReaderMutexLock lock(&mutex_);
  if (!IsAtLeast(record.level, outputs_->areas[LogAreaOf(record.event)])) return;
  for (const Output& output : outputs_->all) {
    if (output.sink == nullptr || !IsAtLeast(record.level, output.settings.level)) continue;
    if (output.writer->pending() >= kWaitingLinesMax) {
      ++output.dropped;
      continue;
    }
    if (const uint64_t dropped = output.dropped.exchange(0); dropped > 0) {
      const std::string text = absl::StrCat("log.lines_not_written lines=", dropped);
      WriteTo(output, {.time = record.time,
                       .level = base::LogLevel::kWarning,
                       .event = "log.lines_not_written",
                       .text = text});
    }
    WriteTo(output, record);
  }
  const LogOutput& exchange = outputs_->exchange;
  if (exchange.enabled && IsAtLeast(record.level, exchange.level)) {
    lines_.Add(LineOf(record, exchange.format));
  }
}

base::LogLevel ServerLog::LowestLevel() const {
  const absl::ReaderMutexLock lock(&mutex_);
  LevelMin lowest = LevelMin::kError;
  if (outputs_->exchange.enabled) lowest = std::min(lowest, outputs_->exchange.level);
  for (const Output& output : outputs_->all) {
    if (output.sink != nullptr) lowest = std::min(lowest, output.settings.level);
  }
  return static_cast<base::LogLevel>(lowest);
}

}  // namespace warren::server
