// The program warren-queue-sim: compares the queue machine with a simple model.
#include "chaos/queue_model/program/program.h"

int main(int argc, char** argv) {
  return warren::seed_runs::RunSeedProgram(warren::queue_model::MakeProgram(), argc, argv);
}
