// Sample: the values of this node's counters at one time.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/time/time.h"
#include "absl/types/span.h"

#include "broker/broker.h"
#include "operations/statistics/load_meter.h"
#include "operations/statistics/queue_census.h"

namespace warren::operations {

// The samples of a report cover this time, or more if they are taken rarely.
inline constexpr absl::Duration kRecentPeriod = absl::Seconds(40);

// A message counter of a channel, with RabbitMQ's name in the API.
struct MessageCounter {
  const char* name;
  uint64_t broker::Counters::*counter;
};
inline constexpr std::array<MessageCounter, 11> kMessageCounters = {
    {{"publish", &broker::Counters::published},
     {"confirm", &broker::Counters::confirmed},
     {"return_unroutable", &broker::Counters::unroutable_returned},
     {"drop_unroutable", &broker::Counters::unroutable_dropped},
     {"deliver", &broker::Counters::delivered},
     {"deliver_no_ack", &broker::Counters::delivered_auto},
     {"get", &broker::Counters::got},
     {"get_no_ack", &broker::Counters::got_auto},
     {"get_empty", &broker::Counters::get_empty},
     {"ack", &broker::Counters::acknowledged},
     {"redeliver", &broker::Counters::redelivered}}};
// The values of kMessageCounters for one channel.
using ChannelCounterValues = std::array<uint64_t, kMessageCounters.size()>;

// Returns a text that identifies the exchange in the cluster.
std::string ExchangeKey(const cluster::Exchange& exchange);
std::pair<std::string, std::string> SplitExchangeKey(const std::string& key);  // Vhost and name.

struct LinkSample {
  std::string title;         // For operators.
  std::string source_queue;  // Empty if the link does not consume from a named queue.
  bool is_down = false;      // Failed, or starting.
  bool is_stalled = false;   // It runs, but has an error.
  bool is_paused = false;
  std::string error;
  uint64_t failures = 0;
  uint64_t forwarded = 0;
  std::optional<uint64_t> backlog;
  std::optional<absl::Duration> lag;
};
// By component, vhost, name and worker.
using LinkSamples =
    std::map<std::tuple<std::string, std::string, std::string, uint32_t>, LinkSample>;

// Immutable.
struct Sample {
  absl::Time time;  // Rounded to the interval, so that samples of different nodes can be added.

  // Counters and gauges of the whole node.
  broker::Totals totals;
  LoadCounters load;
  std::optional<uint64_t> max_offset_lag;  // Of this node's consumers of streams.
  QueueCensus census;
  cluster::GroupId newest_queue;  // Queues with a higher group did not exist yet.

  // Counters and gauges of each object.
  struct QueueLengths {
    uint64_t messages = 0;
    uint64_t ready = 0;
    uint64_t unacknowledged = 0;
    uint64_t ready_bytes = 0;
    uint64_t consumers = 0;
    absl::Duration oldest_age{};  // Of the ready messages.
  };
  uint64_t topology_version = 0;                               // When the sample began.
  absl::flat_hash_map<cluster::GroupId, QueueLengths> queues;  // Queues whose leader is this node.
  absl::flat_hash_map<cluster::GroupId, broker::QueueTraffic> traffic;  // Of this node's clients.
  struct Traffic {
    uint64_t received_bytes = 0;
    uint64_t sent_bytes = 0;
  };
  absl::flat_hash_map<uint64_t, Traffic> connections;  // By connection id.
  // By connection id and channel number.
  absl::flat_hash_map<std::pair<uint64_t, uint16_t>, ChannelCounterValues> channels;
  absl::flat_hash_map<std::string, broker::ExchangeTraffic> exchanges;  // By ExchangeKey().
  // The members that do not catch up, of the queues that have some.
  absl::flat_hash_map<cluster::GroupId, std::vector<cluster::NodeId>> stalled;
  struct ConsumerCounts {
    uint64_t delivered = 0;
    uint64_t acknowledged = 0;
  };
  // By connection id, channel number and tag.
  absl::flat_hash_map<std::tuple<uint64_t, uint16_t, std::string>, ConsumerCounts> consumers;
  LinkSamples links;
  struct Outcome {
    queue::Balance balance;
    absl::Duration oldest_unacknowledged{};
    uint64_t dead_letters = 0;
  };
  absl::flat_hash_map<cluster::GroupId, Outcome> outcomes;  // Of those `queues` that are in use.
  // By vhost, user, client, and what it has: a literal such as "channels".
  std::map<std::tuple<std::string, std::string, std::string, std::string_view>, uint64_t> uses;

  size_t objects() const {
    return queues.size() + traffic.size() + connections.size() + channels.size() +
           exchanges.size() + consumers.size() + 3 * links.size() +
           2 * (outcomes.size() + uses.size());
  }
};
using Samples = std::vector<std::shared_ptr<const Sample>>;  // In the order of their times.

// Samples up to this age are kept, one per interval.
struct Retention {
  absl::Duration age;
  absl::Duration interval;
};

// Adds the newest sample, and removes old samples. `retention` is sorted by age. Always keeps the
// samples within the first age. If the older samples have more than `objects_max` objects in total,
// removes the oldest samples.
void AddSample(std::shared_ptr<const Sample> sample, absl::Span<const Retention> retention,
               size_t objects_max, Samples* samples);

}  // namespace warren::operations
