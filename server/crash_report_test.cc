#include "server/crash_report.h"

#include <grpc/support/log.h>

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

TEST(CrashReportDeathTest, GrpcWritesOnlyItsFailedAssertion) {
  const auto crash = [] {
    unsetenv("GRPC_VERBOSITY");
    ReportCrashes("test");
    gpr_log_verbosity_init();
    gpr_log(GPR_ERROR, "an error of a peer");
    GPR_ASSERT(std::getenv("GRPC_VERBOSITY") != nullptr);
  };
  EXPECT_EXIT(crash(), ::testing::KilledBySignal(SIGABRT), "^gRPC: [^\n]*assertion failed");
}

}  // namespace
}  // namespace warren::server
