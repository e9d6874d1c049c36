// Latencies: how long messages of a shard wait for other parts of the system.
#pragma once

#include "base/histogram.h"

namespace warren::broker {

// In nanoseconds. Samples: see base/duration_sampler.h. Only the shard's thread changes them;
// Broker::CollectLatencies() returns the sums over all shards.
struct Latencies {
  base::Histogram confirm;      // From basic.publish to its confirm.
  base::Histogram acknowledge;  // From a delivery to its acknowledgement or rejection.
  base::Histogram replicate;    // From sending an entry to a replica to its answer.

  Latencies& operator+=(const Latencies& more) {
    confirm.Merge(more.confirm);
    acknowledge.Merge(more.acknowledge);
    replicate.Merge(more.replicate);
    return *this;
  }
};

}  // namespace warren::broker
