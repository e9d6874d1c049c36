// Writes a stack trace when the process crashes.
#pragma once

namespace warren::server {

// From now on, SIGSEGV, SIGBUS, SIGILL, SIGFPE and SIGABRT write the stack of their thread to the
// standard error stream, and then end the process. A sanitizer's handler is not replaced.
// gRPC writes only its failed assertions, unless the environment has GRPC_VERBOSITY.
void ReportCrashes(const char* program);

}  // namespace warren::server
