// The messages that queues would lose by a change.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "operations/context/context.h"
#include "queue/config.h"

namespace warren::operations {

struct PlannedChange {
  cluster::GroupId group;
  std::optional<queue::QueueConfig> config;  // Not set: the queue is deleted.
};

// Asks the leaders of the queues. Each applies the change to a copy of the queue's state, and
// counts what has left it. The result lacks the queues that have no reachable leader, and those for
// which some seconds were not enough.
using Losses = std::map<cluster::GroupId, reports::Loss>;
Losses AskForLosses(const Context& context, const std::vector<PlannedChange>& changes);

}  // namespace warren::operations
