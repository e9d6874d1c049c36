#include "operations/status/recent.h"

#include <functional>
#include <memory>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "operations/statistics/queue_facts.h"
#include "operations/status/node.h"

namespace warren::operations {
namespace {

using ::testing::ElementsAre;

constexpr cluster::GroupId kGroup(7);

// Returns samples at 0, 5, 10, ... seconds. `fill` gets the time.
Samples SamplesUpTo(uint64_t seconds, const std::function<void(uint64_t, Sample*)>& fill) {
  Samples samples;
  for (uint64_t time = 0; time <= seconds; time += 5) {
    Sample sample;
    sample.time = absl::UnixEpoch() + absl::Seconds(time);
    sample.load.time = base::MonotonicTime(absl::Seconds(time));
    fill(time, &sample);
    samples.push_back(std::make_shared<const Sample>(std::move(sample)));
  }
  return samples;
}

reports::Recent RecentOf(const Samples& samples) {
  reports::Recent recent;
  PutSamples(samples, &recent);
  return recent;
}

TEST(RecentTest, TooFewSamplesSayNothingButTheLedQueues) {
  const reports::Recent recent = RecentOf(
      SamplesUpTo(35, [](uint64_t time, Sample* sample) { sample->queues[kGroup].ready = time; }));
  EXPECT_EQ(recent.seconds(), 0u);
  EXPECT_EQ(recent.queues_size(), 0);
  EXPECT_THAT(recent.led_groups(), ElementsAre(7));
}

TEST(RecentTest, NewLeaderDoesNotReportThatTheQueueWasEmpty) {
  const reports::Recent recent = RecentOf(SamplesUpTo(60, [](uint64_t time, Sample* sample) {
    if (time >= 30) sample->queues[kGroup] = {.messages = 2000, .ready = 1000 + time};
  }));
  EXPECT_THAT(recent.queues().at(0).ready(), ElementsAre(1060));
}

TEST(RecentTest, CounterThatBeginsAgainDoesNotIncrease) {
  const reports::Recent recent = RecentOf(SamplesUpTo(40, [](uint64_t time, Sample* sample) {
    sample->traffic[kGroup].looping = time <= 20 ? 100 + time : 1;
  }));
  EXPECT_EQ(recent.traffic().at(0).looping().earlier(), 20u);
  EXPECT_EQ(recent.traffic().at(0).looping().later(), 0u);
}

TEST(RecentTest, FlowComparesWithTheTimeBeforeTheGrowth) {
  const Samples samples = SamplesUpTo(120, [](uint64_t time, Sample* sample) {
    const uint64_t slow_time = time - std::min<uint64_t>(time, 50);
    sample->queues[kGroup] = {.messages = 6 * slow_time, .ready = 6 * slow_time};
    sample->traffic[kGroup] = {.published = 10 * time, .acknowledged = 10 * time - 6 * slow_time};
  });
  const int64_t since = RecentOf(samples).queues().at(0).grows_since();
  EXPECT_EQ(since, 50);
  const reports::Flow flow = FlowOf(samples, kGroup, absl::FromUnixSeconds(since));
  EXPECT_EQ(flow.before().consumed(), 10);
  EXPECT_EQ(flow.now().consumed(), 4);
  EXPECT_EQ(flow.now().published(), 10);
  EXPECT_FALSE(FlowOf(samples, kGroup, absl::UnixEpoch()).has_before());
}

TEST(RecentTest, LinkIsDownSinceItsFirstSampleInThatState) {
  const reports::Recent recent = RecentOf(SamplesUpTo(60, [](uint64_t time, Sample* sample) {
    sample->links[{"shovel", "/", "s", 0}].is_down = time != 20;
    sample->links[{"shovel", "/", "t", 0}].is_stalled = time != 40;
  }));
  EXPECT_EQ(recent.links().at(0).seconds_down(), 35u);
  EXPECT_EQ(recent.links().at(0).seconds_stalled(), 0u);
  EXPECT_EQ(recent.links().at(1).seconds_stalled(), 15u);
}

TEST(LoadTest, CoversTheLastHalfMinuteAndOmitsWhatIsUnknown) {
  const api::NodeStatus::Load load = LoadOf(SamplesUpTo(100, [](uint64_t time, Sample* sample) {
    sample->load.cpu_time = absl::Seconds(time - std::min<uint64_t>(time, 70)) / 2;
    sample->load.loop_delay = absl::Milliseconds(time == 10 ? 900 : 3);
  }));
  EXPECT_EQ(load.cpu_use(), 0.5);
  EXPECT_EQ(load.loop_delay_ms(), 3);
  EXPECT_FALSE(load.has_io_sync_avg_time());
  EXPECT_FALSE(load.has_cpu_throttled());
  EXPECT_FALSE(load.has_confirm_latency_ms());
}

TEST(LoadTest, PercentileIgnoresEarlierValues) {
  base::Histogram before;
  before.Record(1'000'000, 500);
  base::Histogram now = before;
  EXPECT_EQ(P99Since(before, now), std::nullopt);
  now.Record(10, 98);
  now.Record(100);
  now.Record(5000);
  EXPECT_EQ(P99Since(before, now), 100u);
}

TEST(ConsumerCapacityTest, IsTheShareOfSamplesWithoutWaitingMessages) {
  auto queue = std::make_shared<cluster::Queue>();
  queue->group = kGroup;
  broker::QueueRow row;
  row.queue = queue;
  const Samples samples = SamplesUpTo(10, [](uint64_t time, Sample* sample) {
    sample->queues[kGroup] = {.ready = time, .consumers = 1};
  });
  EXPECT_EQ(ConsumerCapacity(row, samples), 0);
  row.counts.consumers = 1;
  EXPECT_EQ(ConsumerCapacity(row, samples), 0.5);
}

}  // namespace
}  // namespace warren::operations
