// QueueCensus: tells whether a sum over the leaders of queues lacks a queue.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/broker.h"

namespace warren::operations {

// The queues that should have a reachable leader. A queue has none just after its declaration. So
// while all nodes run, queues that are newer than the previous sample are not expected.
class ExpectedQueues {
 public:
  // `newest`: see Sample::newest_queue. None if there is no sample.
  ExpectedQueues(broker::Broker* broker, cluster::GroupId newest);
  bool Has(const cluster::Queue& queue) const { return newest_.IsNone() || queue.group <= newest_; }

 private:
  cluster::GroupId newest_;  // None: all queues.
};

// The lengths of all queues are known if `counted`, summed over the nodes, reaches `expected`.
struct QueueCensus {
  uint64_t counted = 0;   // The expected queues that this node leads.
  uint64_t expected = 0;  // In the whole cluster.
};

// `rows`: the result of Broker::ListQueues(). `topology` must be as recent as the rows, or newer.
QueueCensus TakeCensus(const std::vector<broker::QueueRow>& rows, const broker::Topology& topology,
                       const ExpectedQueues& expected);

// Returns the highest group that the catalog has assigned to an existing queue, or `before` if that
// is higher. Never returns none.
cluster::GroupId NewestQueue(const broker::Topology& topology, cluster::GroupId before);

}  // namespace warren::operations
