// QueueHistory: what the clients know about the messages of one queue.
#pragma once

#include <cstdint>
#include <string>

#include "queue/balance.h"

namespace warren::broker_sim {

// Numbers of different messages. Consumers acknowledge every delivered message in the end.
struct QueueHistory {
  uint64_t sent = 0;
  uint64_t stored = 0;  // Confirmed or delivered.
  uint64_t delivered = 0;
  uint64_t purged = 0;
  uint64_t purged_max = 0;  // Includes a purge without an answer.
};

// Returns the first contradiction between a queue's balance and its history, or an empty text.
// Requires: the queue has counted from its creation on, and has applied all acknowledgements.
std::string FindContradiction(const QueueHistory& history, const queue::Balance& balance,
                              uint64_t present);

}  // namespace warren::broker_sim
