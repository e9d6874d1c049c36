#include "operations/statistics/statistics.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "operations/statistics/outcomes.h"
#include "operations/statistics/stream_lag.h"

namespace warren::operations {
namespace {

// The same as RabbitMQ's retention for counters of a node.
constexpr std::array<Retention, 4> kNodeRetention = {
    {{.age = absl::Seconds(605), .interval = absl::Seconds(5)},
     {.age = absl::Seconds(3660), .interval = absl::Minutes(1)},
     {.age = absl::Seconds(29'400), .interval = absl::Minutes(10)},
     {.age = absl::Seconds(86'400), .interval = absl::Minutes(30)}}};

// With 10,000 queues, the samples of a minute need about 10 MB.
constexpr std::array<Retention, 2> kObjectRetention = {
    {{.age = absl::Seconds(60), .interval = absl::Seconds(5)},
     {.age = absl::Seconds(3660), .interval = absl::Minutes(1)}}};
constexpr size_t kObjectsMax = 250'000;  // For samples older than a minute. Needs at most 30 MB.

// Returns a copy with the new sample, and without samples that are too old.
std::shared_ptr<const Samples> Extended(const Samples& samples, Sample sample,
                                        absl::Span<const Retention> retention) {
  auto extended = std::make_shared<Samples>(samples);
  AddSample(std::make_shared<const Sample>(std::move(sample)), retention, kObjectsMax,
            extended.get());
  return extended;
}

// Returns the time until the next multiple of the interval, when all nodes take their samples.
absl::Duration UntilNext(absl::Duration interval, absl::Time now) {
  // The wait uses another clock. If it ended too early, the sample would replace the previous one,
  // and another would follow at once.
  constexpr absl::Duration kMargin = absl::Milliseconds(20);
  return interval - (now - absl::UnixEpoch()) % interval + kMargin;
}

void SampleClients(broker::Broker* broker, Sample* sample) {
  for (const broker::QueueTrafficRow& row : broker->ListQueueTraffic()) {
    sample->traffic[row.queue->group] += row.traffic;
  }
  const std::vector<broker::ConnectionRow> connections = broker->ListConnections();
  std::vector<broker::ConsumerRow> consumers = broker->ListConsumers();
  SampleUses(connections, consumers, *broker->topology(), sample);
  for (const broker::ConnectionRow& row : connections) {
    sample->connections[row.id] = {.received_bytes = row.received_bytes,
                                   .sent_bytes = row.sent_bytes};
  }
  for (const broker::ChannelCountersRow& row : broker->ListChannelCounters()) {
    ChannelCounterValues& counters = sample->channels[{row.connection, row.channel}];
    for (size_t i = 0; i < counters.size(); ++i) {
      counters[i] = row.counters.*kMessageCounters[i].counter;
    }
  }
  for (broker::ConsumerRow& row : consumers) {
    if (!row.progress) continue;
    sample->consumers[{row.connection, row.channel, std::move(row.tag)}] = {
        .delivered = row.progress->delivered, .acknowledged = row.progress->acknowledged};
  }
  for (const broker::ExchangeTrafficRow& row : broker->ListExchangeTraffic()) {
    sample->exchanges[ExchangeKey(*row.exchange)] += row.traffic;
  }
}

}  // namespace

void Statistics::Start(absl::Duration interval) {
  const absl::Duration rounded = absl::Ceil(std::max(interval, kInterval), kInterval);
  thread_.emplace("statistics", absl::ZeroDuration(), [this, rounded] {
    TakeSample();
    return UntilNext(rounded, clock_.WallNow());
  });
}

void Statistics::Stop() { thread_.reset(); }

void Statistics::TakeSample() {
  const base::MonotonicTime begin = clock_.Now();
  Sample sample;
  const int64_t interval = absl::ToInt64Seconds(kInterval);
  sample.time = absl::FromUnixSeconds(absl::ToUnixSeconds(clock_.WallNow()) / interval * interval);
  sample.topology_version = broker_.topology()->version();
  sample.load = load_meter_.Measure();
  sample.totals = broker_.Collect();
  std::vector<uint64_t> ages;
  const std::vector<broker::QueueRow> queues = broker_.ListQueues();
  const std::shared_ptr<const broker::Topology> topology = broker_.topology();
  sample.census = TakeCensus(queues, *topology, CurrentlyExpected());
  sample.newest_queue = NewestQueue(*topology, NewestSampledQueue());
  // From the rows of the census, which may have a leader that was elected after the totals.
  broker::QueueSums& lengths = sample.totals.of_queues;
  lengths.messages = lengths.ready = lengths.unacknowledged = 0;
  for (const broker::QueueRow& row : queues) {
    if (!row.serves) continue;
    lengths.messages += row.counts.total();
    lengths.ready += row.counts.ready;
    lengths.unacknowledged += row.counts.leased;
    sample.queues[row.queue->group] = {.messages = row.counts.total(),
                                       .ready = row.counts.ready,
                                       .unacknowledged = row.counts.leased,
                                       .ready_bytes = row.counts.ready_bytes,
                                       .consumers = row.counts.consumers,
                                       .oldest_age = row.oldest_age};
    if (!row.stalled.empty()) sample.stalled[row.queue->group] = row.stalled;
    if (row.counts.ready > 0 && !row.stream) {
      ages.push_back(static_cast<uint64_t>(absl::ToInt64Nanoseconds(row.oldest_age)));
    }
  }
  SampleOutcomes(queues, &sample);
  SampleClients(&broker_, &sample);
  if (link_source_) sample.links = link_source_();
  for (const StreamLag& lag : OwnStreamLags(&broker_))
    sample.max_offset_lag = std::max(sample.max_offset_lag.value_or(0), lag.messages);
  Sample node_sample;
  node_sample.max_offset_lag = sample.max_offset_lag;
  node_sample.time = sample.time;
  node_sample.totals = sample.totals;
  node_sample.load = sample.load;
  node_sample.census = sample.census;
  node_sample.newest_queue = sample.newest_queue;
  // The new lists are made before the mutex is locked, and the old ones are destroyed after it is
  // unlocked. Only one thread at a time takes samples.
  std::shared_ptr<const Samples> of_node =
      Extended(*node_samples(), std::move(node_sample), kNodeRetention);
  std::shared_ptr<const Samples> of_objects =
      Extended(*object_samples(), std::move(sample), kObjectRetention);
  const std::shared_ptr<const Sample> newest = of_objects->back();
  {
    const absl::MutexLock lock(&mutex_);
    node_samples_.swap(of_node);
    object_samples_.swap(of_objects);
    sampled_at_ = begin;
    for (const uint64_t age : ages) message_ages_.Record(age);
  }
  if (observer_) observer_(newest);
}

std::shared_ptr<const Sample> Statistics::SampleInsteadOfVisit() const {
  const absl::MutexLock lock(&mutex_);
  const bool is_recent = !node_samples_->empty() && clock_.Now() - sampled_at_ <= kSumsAgeMax;
  if (!is_recent || node_samples_->back()->totals.groups <= replicas_visited_max_) return nullptr;
  return node_samples_->back();
}

broker::Totals Statistics::CurrentTotals() const {
  const std::shared_ptr<const Sample> sample = SampleInsteadOfVisit();
  return sample == nullptr ? broker_.Collect() : broker_.Collect(sample->totals.of_queues);
}

QueueCensus Statistics::CurrentCensus() const {
  if (const std::shared_ptr<const Sample> sample = SampleInsteadOfVisit()) return sample->census;
  const std::vector<broker::QueueRow> queues = broker_.ListQueues();
  return TakeCensus(queues, *broker_.topology(), CurrentlyExpected());
}

cluster::GroupId Statistics::NewestSampledQueue() const {
  const absl::MutexLock lock(&mutex_);
  return node_samples_->empty() ? cluster::GroupId() : node_samples_->back()->newest_queue;
}

ExpectedQueues Statistics::CurrentlyExpected() const { return {&broker_, NewestSampledQueue()}; }

base::Histogram Statistics::message_ages() const {
  const absl::MutexLock lock(&mutex_);
  return message_ages_;
}

std::shared_ptr<const Samples> Statistics::node_samples() const {
  const absl::MutexLock lock(&mutex_);
  return node_samples_;
}

std::shared_ptr<const Samples> Statistics::object_samples() const {
  const absl::MutexLock lock(&mutex_);
  return object_samples_;
}

}  // namespace warren::operations
