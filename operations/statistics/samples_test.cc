#include "operations/statistics/samples.h"

#include <array>

#include "gtest/gtest.h"

#include "operations/statistics/trends.h"

namespace warren::operations {
namespace {

constexpr std::array<Retention, 2> kWindows = {
    {{.age = absl::Seconds(60), .interval = absl::Seconds(5)},
     {.age = absl::Seconds(600), .interval = absl::Minutes(1)}}};
constexpr int64_t kStart = 1'200'000'000;

std::shared_ptr<const Sample> SampleAt(int64_t seconds, size_t objects = 0) {
  auto sample = std::make_shared<Sample>();
  sample->time = absl::FromUnixSeconds(kStart + seconds);
  sample->totals.of_queues.ready = static_cast<uint64_t>(seconds);
  for (size_t i = 0; i < objects; ++i) sample->connections[i] = {};
  return sample;
}

// Returns the seconds of the samples.
std::vector<int64_t> TimesOf(const Samples& samples) {
  std::vector<int64_t> times;
  for (const auto& sample : samples) times.push_back(absl::ToUnixSeconds(sample->time) - kStart);
  return times;
}

double Ready(const Sample& sample) { return static_cast<double>(sample.totals.of_queues.ready); }

TEST(SamplesTest, OldSamplesBecomeFewer) {
  Samples samples;
  for (int64_t time = 0; time <= 1800; time += 5) AddSample(SampleAt(time), kWindows, 0, &samples);
  EXPECT_EQ(TimesOf(samples), (std::vector<int64_t>{1200, 1260, 1320, 1380, 1440, 1500, 1560, 1620,
                                                    1680, 1740, 1745, 1750, 1755, 1760, 1765, 1770,
                                                    1775, 1780, 1785, 1790, 1795, 1800}));
}

TEST(SamplesTest, OldestAreRemovedIfThereAreManyObjects) {
  Samples samples;
  for (int64_t time = 0; time <= 600; time += 60) {
    AddSample(SampleAt(time, 10), kWindows, 25, &samples);
  }
  EXPECT_EQ(TimesOf(samples), (std::vector<int64_t>{420, 480, 540, 600}));
}

TEST(SamplesTest, ClockMayBeSetBack) {
  Samples samples;
  for (const int64_t time : {0, 5, 10, 15, 5}) AddSample(SampleAt(time), kWindows, 0, &samples);
  EXPECT_EQ(TimesOf(samples), (std::vector<int64_t>{0, 5}));
}

TEST(SamplesTest, TrendsHaveOneSamplePerInterval) {
  auto samples = std::make_shared<Samples>();
  for (int64_t time = 0; time <= 300; time += 5)
    AddSample(SampleAt(time), kWindows, 0, samples.get());
  Counters counters;
  Trends(samples, 240, 60).Put("ready", 0, Ready, &counters);
  EXPECT_EQ(counters[0].rate(), 1.0);
  EXPECT_EQ(counters[0].average(), 180.0);
  EXPECT_EQ(counters[0].average_rate(), 1.0);
  ASSERT_EQ(counters[0].samples_size(), 5);
  EXPECT_EQ(counters[0].times(0), kStart + 300);
  EXPECT_EQ(counters[0].samples(0), 300);
  EXPECT_EQ(counters[0].samples(4), 60);
}

// Clients expect a sample, also on a node that has just started.
TEST(SamplesTest, TrendsHaveAtLeastOneSample) {
  auto samples = std::make_shared<Samples>();
  AddSample(SampleAt(35), kWindows, 0, samples.get());
  Counters counters;
  Trends(samples, 600, 60).Put("ready", 0, Ready, &counters);
  ASSERT_EQ(counters[0].samples_size(), 1);
  EXPECT_EQ(counters[0].samples(0), 35);
  EXPECT_EQ(counters[0].rate(), 0.0);
}

}  // namespace
}  // namespace warren::operations
