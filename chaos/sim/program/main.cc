// The program warren-sim: simulates Raft clusters and reports violations.
#include "chaos/sim/program/program.h"

int main(int argc, char** argv) {
  warren::sim::ProgramOptions options;
  return warren::seed_runs::RunSeedProgram(warren::sim::MakeProgram(&options), argc, argv);
}
