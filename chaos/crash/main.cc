// The program warren-crash: tests the log with power failures and damaged disks, and reports
// errors.
#include <unistd.h>

#include <string_view>

#include "chaos/crash/kill_loop.h"
#include "chaos/crash/program.h"

int main(int argc, char** argv) {
  if (argc == 3 && std::string_view(argv[1]) == "--be-killed") {  // Started by the kill loop.
    return warren::crash::WriteUntilKilled(argv[2], STDOUT_FILENO);
  }
  return warren::seed_runs::RunSeedProgram(warren::crash::MakeProgram(), argc, argv);
}
