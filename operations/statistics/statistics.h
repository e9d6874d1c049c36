// Statistics: samples of this node's counters over the last day.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "base/clock.h"
#include "base/histogram.h"
#include "base/threads/repeating_thread.h"
#include "broker/broker.h"
#include "operations/statistics/samples.h"

namespace warren::operations {

// Takes a sample every five seconds, or less often if configured. For the shards, a sample costs as
// much as a list of all queues. There is no cost per message.
//
// Thread safety: any thread.
class Statistics {
 public:
  static constexpr absl::Duration kInterval = absl::Seconds(5);
  // Limits for CurrentTotals().
  static constexpr uint64_t kReplicasVisitedMax = 1000;
  static constexpr absl::Duration kSumsAgeMax = absl::Seconds(6);  // A little more than kInterval.

  // Borrows the pointers. Takes samples on its own thread between Start() and Stop().
  Statistics(broker::Broker* broker, const base::Clock* clock,
             uint64_t replicas_visited_max = kReplicasVisitedMax)
      : broker_(*broker), clock_(*clock), replicas_visited_max_(replicas_visited_max) {}
  ~Statistics() { Stop(); }
  // Rounds the interval up to a multiple of kInterval.
  void Start(absl::Duration interval = kInterval);
  void Stop();
  void TakeSample();
  // Called with each new sample, on the thread that takes it. Set it before Start().
  void set_observer(std::function<void(std::shared_ptr<const Sample>)> observer) {
    observer_ = std::move(observer);
  }
  // Set it before Start(). Without it, samples have no links.
  void set_link_source(std::function<LinkSamples()> source) { link_source_ = std::move(source); }

  // Returns the node's totals. If the node has more than `replicas_visited_max` replicas, takes the
  // sums of the queues from the last sample, unless that sample is older than kSumsAgeMax. So a
  // request for metrics does not visit thousands of queues. All other numbers are current.
  broker::Totals CurrentTotals() const;
  QueueCensus CurrentCensus() const;  // As old as the sums of CurrentTotals().
  ExpectedQueues CurrentlyExpected() const;
  // Returns samples of the last day. They only contain the counters of the whole node.
  std::shared_ptr<const Samples> node_samples() const;
  // Returns samples of the last hour, which also contain the counters of each queue, connection and
  // so on. If there are many of these, the samples cover a shorter time.
  std::shared_ptr<const Samples> object_samples() const;
  // Returns a histogram with the age of each queue's oldest ready message at each sample since the
  // start, in nanoseconds.
  base::Histogram message_ages() const;

 private:
  // Returns the last sample if it replaces a visit of all queues; otherwise null.
  std::shared_ptr<const Sample> SampleInsteadOfVisit() const;
  cluster::GroupId NewestSampledQueue() const;

  broker::Broker& broker_;
  const base::Clock& clock_;
  const uint64_t replicas_visited_max_;
  std::function<void(std::shared_ptr<const Sample>)> observer_;
  std::function<LinkSamples()> link_source_;
  LoadMeter load_meter_{&broker_, &clock_};
  mutable absl::Mutex mutex_;
  std::shared_ptr<const Samples> node_samples_ ABSL_GUARDED_BY(mutex_) =
      std::make_shared<const Samples>();
  std::shared_ptr<const Samples> object_samples_ ABSL_GUARDED_BY(mutex_) =
      std::make_shared<const Samples>();
  base::MonotonicTime sampled_at_ ABSL_GUARDED_BY(mutex_);
  base::Histogram message_ages_ ABSL_GUARDED_BY(mutex_);
  std::optional<base::RepeatingThread> thread_;
};

}  // namespace warren::operations
