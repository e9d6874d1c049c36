#include "server/monitoring/latency_metrics.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/time/time.h"

#include "base/histogram.h"

namespace warren::server {
namespace {

struct DurationBucket {
  std::string_view label;  // In seconds, as Prometheus 2 formats it.
  absl::Duration limit;
};
constexpr std::array<DurationBucket, 17> kDurationBuckets = {{
    {"0.0001", absl::Microseconds(100)},
    {"0.00025", absl::Microseconds(250)},
    {"0.0005", absl::Microseconds(500)},
    {"0.001", absl::Milliseconds(1)},
    {"0.0025", absl::Microseconds(2500)},
    {"0.005", absl::Milliseconds(5)},
    {"0.01", absl::Milliseconds(10)},
    {"0.025", absl::Milliseconds(25)},
    {"0.05", absl::Milliseconds(50)},
    {"0.1", absl::Milliseconds(100)},
    {"0.25", absl::Milliseconds(250)},
    {"0.5", absl::Milliseconds(500)},
    {"1.0", absl::Seconds(1)},
    {"10.0", absl::Seconds(10)},
    {"60.0", absl::Minutes(1)},
    {"600.0", absl::Minutes(10)},
    {"3600.0", absl::Hours(1)},
}};

}  // namespace

void AddDurations(std::string_view name, std::string_view help, const base::Histogram& nanoseconds,
                  MetricsText* page) {
  std::array<MetricsText::Bucket, kDurationBuckets.size()> buckets;
  for (size_t i = 0; i < buckets.size(); ++i) {
    const auto limit = static_cast<uint64_t>(absl::ToInt64Nanoseconds(kDurationBuckets[i].limit));
    buckets[i] = {.le = kDurationBuckets[i].label, .count = nanoseconds.CountUpTo(limit)};
  }
  page->Histogram(
      name, help,
      {.buckets = buckets, .count = nanoseconds.count(), .sum = nanoseconds.Sum() * 1e-9}, {});
}

void AddLatencyMetrics(const NodeSnapshot& node, MetricsText* page) {
  AddDurations("warren_confirm_seconds",
               "Time from publishing a message to its confirm, for a sample of the messages.",
               node.latencies.confirm, page);
  AddDurations(
      "warren_acknowledge_seconds",
      "Time from delivering a message to its acknowledgement or rejection, for a sample of "
      "the messages.",
      node.latencies.acknowledge, page);
  AddDurations("warren_replication_round_trip_seconds",
               "Time until another node has stored and acknowledged entries of this one, for a "
               "sample of them.",
               node.latencies.replicate, page);
  AddDurations("warren_oldest_message_age_seconds",
               "Age of the oldest ready message of each queue that this node leads, measured every "
               "few seconds.",
               node.message_ages, page);
}

}  // namespace warren::server
