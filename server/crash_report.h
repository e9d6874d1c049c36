// What a process says when a mistake of the program ends it.
#pragma once

namespace warren::server {

// From now on, SIGSEGV, SIGBUS, SIGILL, SIGFPE and SIGABRT write the stack of their thread to the
// standard error stream, and then end the process as before. Handlers of sanitizers stay.
void ReportCrashes(const char* program);

}  // namespace warren::server
