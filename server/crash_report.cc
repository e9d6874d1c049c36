#include "server/crash_report.h"

#include <execinfo.h>
#include <grpc/support/log.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <initializer_list>
#include <string_view>

#include "absl/debugging/symbolize.h"

namespace warren::server {
namespace {

constexpr int kFramesMax = 40;
constexpr unsigned kReportSecondsMax = 5;  // The stream may be a full pipe.

void Write(std::initializer_list<const char*> texts) {
  for (const char* const text : texts) {
    if (write(STDERR_FILENO, text, std::strlen(text)) < 0) return;
  }
}

void OnCrash(int signal) {
  std::signal(SIGALRM, [](int) { _exit(EXIT_FAILURE); });  // Process 1 ignores the default action.
  alarm(kReportSecondsMax);
  Write({"warrend has crashed with SIG", sigabbrev_np(signal), ". Please report these lines:\n"});
  std::array<void*, kFramesMax> frames{};
  const auto count = static_cast<size_t>(backtrace(frames.data(), kFramesMax));
  std::array<char, 512> name{};
  for (size_t i = 1; i < count; ++i) {
    if (absl::Symbolize(frames[i], name.data(), name.size())) Write({name.data(), " at "});
    backtrace_symbols_fd(&frames[i], 1, STDERR_FILENO);
  }
  raise(signal);
}

// gRPC's other lines are mostly errors of peers, and would lack the limits of our log.
void WriteOnlyAssertion(gpr_log_func_args* line) {
  if (std::string_view(line->message).starts_with("assertion failed"))
    Write({"gRPC: ", line->file, ": ", line->message, "\n"});
}

}  // namespace

void ReportCrashes(const char* program) {
  if (std::getenv("GRPC_VERBOSITY") == nullptr) gpr_set_log_function(WriteOnlyAssertion);
  absl::InitializeSymbolizer(program);
  void* frame = nullptr;
  backtrace(&frame, 1);  // The first call loads a library, which a handler must not do.
  for (const int signal : {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT}) {
    struct sigaction action = {};
    if (sigaction(signal, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
    action.sa_handler = OnCrash;
    action.sa_flags = static_cast<int>(SA_RESETHAND);
    sigaction(signal, &action, nullptr);
  }
}

}  // namespace warren::server
