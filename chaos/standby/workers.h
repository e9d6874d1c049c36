// The clients of the chain of queues.
#pragma once

#include "chaos/standby/site_user.h"

namespace warren::standby_sim {

// Adds these users:
//
// - A producer of jobs, which stops at the end of the run.
// - For each queue of the chain, a worker that consumes a job, publishes it to the next stage,
//   waits for the confirm, and acknowledges it.
// - A reader of the stream, which begins at its first message with each connection.
// - A user that declares, fills and deletes further queues.
void AddWorkers(const UserGround& ground);

}  // namespace warren::standby_sim
