// LineBuffer: log lines that wait for the log exchange.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "base/logging/logger.h"

namespace warren::server {

struct LogLine {
  absl::Time time;
  base::LogLevel level = base::LogLevel::kInfo;
  bool is_json = false;
  std::string text;  // The complete line, including its end.
};

// Logging only adds lines here. The broker fetches and publishes them periodically. So code that
// logs never publishes during that call. Log lines that result from publishing are published the
// next time.
//
// Lines beyond kBytesMax are dropped and counted. Thread safety: any thread.
class LineBuffer {
 public:
  static constexpr size_t kBytesMax = size_t{1} << 20;

  void Add(LogLine line) {
    const absl::MutexLock lock(&mutex_);
    bytes_ += line.text.size();
    if (bytes_ > kBytesMax) {
      bytes_ -= line.text.size();
      ++dropped_;
    } else {
      lines_.push_back(std::move(line));
    }
  }

  struct Taken {
    std::vector<LogLine> lines;
    uint64_t dropped = 0;  // Number of lines that were dropped after these.
  };
  Taken Take() {
    const absl::MutexLock lock(&mutex_);
    bytes_ = 0;
    return {.lines = std::exchange(lines_, {}), .dropped = std::exchange(dropped_, 0)};
  }

 private:
  absl::Mutex mutex_;
  std::vector<LogLine> lines_ ABSL_GUARDED_BY(mutex_);
  size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t dropped_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace warren::server
