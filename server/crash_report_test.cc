#include "server/crash_report.h"

#include <csignal>
#include <cstdlib>

#include "gtest/gtest.h"

namespace warren::server {
namespace {

[[gnu::noinline]] void FailOnPurpose() { std::abort(); }

TEST(CrashReportDeathTest, TheReportNamesTheSignalAndTheCallers) {
  const auto crash = [] {
    ReportCrashes("test");
    FailOnPurpose();
  };
  EXPECT_EXIT(crash(), ::testing::KilledBySignal(SIGABRT),
              "crashed with SIGABRT.*CrashReportDeathTest");
}

}  // namespace
}  // namespace warren::server
