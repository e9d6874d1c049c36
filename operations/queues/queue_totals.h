// QueueTotals: sums over queues, and the number of queues that are missing in them.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/types/span.h"

#include "operations/queues/queues.h"
#include "operations/statistics/queue_census.h"
#include "operations/statistics/trends.h"

namespace warren::operations {

// Only the leader of a queue knows its length and its consumers. If a queue has no reachable
// leader, the values are lower bounds, and the rates and samples that lack it are unknown. If no
// queue has one, there are no values.
struct QueueTotals {
  Counters lengths;  // messages, messages_ready and messages_unacknowledged.
  std::optional<uint64_t> consumers;
  uint64_t unknown_queues = 0;
};

// Returns the totals of the cluster. `report` has the answers to Question::TOTALS.
QueueTotals TotalsOfCluster(const Report& report);

QueueTotals TotalsOfVhosts(const QueueFigures& figures, const ExpectedQueues& expected,
                           absl::Span<const broker::VhostView* const> vhosts);

}  // namespace warren::operations
