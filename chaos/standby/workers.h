// The clients of each site. They always run, and are refused while their site is not active.
#pragma once

#include "chaos/broker/world.h"
#include "chaos/standby/job_book.h"

namespace warren::standby_sim {

// Adds these users:
//
// - A producer of jobs, which stops at the end of the run.
// - For each queue of the chain, a worker that consumes a job, publishes it to the next stage,
//   waits for the confirm, and acknowledges it.
// - A reader of the stream, which begins at its first message with each connection.
// - A user that declares, fills and deletes further queues.
//
// All arguments must outlive the users.
void AddWorkers(const StandbySetup& setup, Side side, broker_sim::World* world, JobBook* book);

}  // namespace warren::standby_sim
