// CrashReport: prints how to repeat a run if the process aborts.
#pragma once

#include <string_view>

namespace warren::seed_runs {

// A failed check in simulated code aborts the process. If that happens on this thread while this
// object exists, the process prints `text` and exits with 1.
//
// Thread safety: at most one object per thread at a time.
class CrashReport {
 public:
  explicit CrashReport(std::string_view text);
  ~CrashReport();
  CrashReport(const CrashReport&) = delete;
  CrashReport& operator=(const CrashReport&) = delete;
};

}  // namespace warren::seed_runs
