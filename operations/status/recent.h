// How a node answers the question RECENT from its samples. It judges nothing: the rules do.
#pragma once

#include <cstdint>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "operations/context/context.h"
#include "operations/statistics/samples.h"

namespace warren::operations {

// Fills the fields that come from the samples of objects. Leaves them empty if there are too few.
void PutSamples(const Samples& samples, reports::Recent* recent);
// Returns the rates now, and before `grows_since`.
reports::Flow FlowOf(const Samples& samples, cluster::GroupId group, absl::Time grows_since);

// Remembers what kind of message waits in the queues that have no consumer, so that each is read
// only once.
//
// Thread safety: any thread except a shard's.
class KnownHeads {
 public:
  // Sets Queue::head, as far as there is time for it. `sample` is the newest one.
  void Put(const Context& context, const Sample& sample, reports::Recent* recent);

 private:
  using Heads = absl::flat_hash_map<uint64_t, reports::Recent::Queue::Head>;  // By group.
  absl::Mutex mutex_;
  Heads heads_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::operations
