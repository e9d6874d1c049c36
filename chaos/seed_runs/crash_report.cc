#include "chaos/seed_runs/crash_report.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "base/check.h"

namespace warren::seed_runs {
namespace {

// Prepared in advance, because a signal handler must not allocate memory.
thread_local char last_words[512];
thread_local size_t last_words_bytes = 0;

void OnAbort(int /*signal*/) {
  if (last_words_bytes > 0) {
    // A failure cannot be handled here.
    [[maybe_unused]] const ssize_t written = write(STDERR_FILENO, last_words, last_words_bytes);
  }
  _exit(1);
}

}  // namespace

CrashReport::CrashReport(std::string_view text) {
  last_words_bytes = std::min(text.size(), sizeof(last_words));
  std::memcpy(last_words, text.data(), last_words_bytes);
  WARREN_CHECK(signal(SIGABRT, OnAbort) != SIG_ERR);
}

CrashReport::~CrashReport() { last_words_bytes = 0; }

}  // namespace warren::seed_runs
