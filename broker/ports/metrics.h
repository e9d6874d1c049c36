// The counters of a shard.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string_view>

namespace warren::broker {

// Counts since the shard has started. Plain integers, because only the shard's thread changes them;
// Broker::Collect() returns the sums over all shards. Each counter has the meaning of RabbitMQ's,
// if there is one.
struct Counters {
  uint64_t published = 0;          // Messages received with basic.publish.
  uint64_t published_bytes = 0;    // Size of their bodies.
  uint64_t published_confirm = 0;  // Those on channels with confirms.
  // By size of the body; see CountSize().
  uint64_t published_to_100 = 0;
  uint64_t published_to_1k = 0;
  uint64_t published_to_10k = 0;
  uint64_t published_to_100k = 0;
  uint64_t published_to_1m = 0;
  uint64_t published_to_10m = 0;
  uint64_t published_to_50m = 0;
  uint64_t published_to_100m = 0;
  uint64_t publishers_begun = 0;  // Channels that have published a message.
  uint64_t publishers_ended = 0;
  uint64_t consumers_begun = 0;
  uint64_t consumers_ended = 0;
  uint64_t routed = 0;     // Copies published to queues.
  uint64_t confirmed = 0;  // Messages confirmed with basic.ack.
  uint64_t refused = 0;    // Messages refused with basic.nack.
  uint64_t unroutable_returned = 0;
  uint64_t unroutable_dropped = 0;

  uint64_t delivered = 0;       // To consumers with acknowledgements.
  uint64_t delivered_auto = 0;  // To consumers without.
  uint64_t delivered_bytes = 0;
  uint64_t redelivered = 0;  // To consumers and with basic.get.
  uint64_t got = 0;          // With basic.get and acknowledgements.
  uint64_t got_auto = 0;
  uint64_t get_empty = 0;
  uint64_t acknowledged = 0;
  uint64_t rejected = 0;  // With basic.reject or basic.nack.

  // Without a queue that accepts them: dropped, or kept to retry.
  uint64_t dead_letters_unroutable = 0;

  // The broker's own messages (firehose, events, log lines) that were dropped for lack of room.
  uint64_t own_messages_dropped = 0;

  uint64_t connections_opened = 0;
  uint64_t connections_closed = 0;
  uint64_t channels_opened = 0;
  uint64_t channels_closed = 0;
  uint64_t logins_accepted = 0;
  uint64_t logins_refused = 0;
  uint64_t queues_declared = 0;  // Including existing ones.
  uint64_t queues_created = 0;
  uint64_t queues_deleted = 0;  // Removed from the catalog for any reason.

  // The error codes that clients of the stream protocol have received.
  uint64_t error_stream_does_not_exist = 0;
  uint64_t error_subscription_id_already_exists = 0;
  uint64_t error_subscription_id_does_not_exist = 0;
  uint64_t error_stream_already_exists = 0;
  uint64_t error_stream_not_available = 0;
  uint64_t error_sasl_mechanism_not_supported = 0;
  uint64_t error_authentication_failure = 0;
  uint64_t error_sasl_error = 0;
  uint64_t error_vhost_access_failure = 0;
  uint64_t error_unknown_frame = 0;
  uint64_t error_frame_too_large = 0;
  uint64_t error_internal_error = 0;
  uint64_t error_access_refused = 0;
  uint64_t error_precondition_failed = 0;
  uint64_t error_publisher_does_not_exist = 0;

  Counters& operator+=(const Counters& more);
};

// By Protocol::label. The label "" has the counters that belong to no client.
using ProtocolCounters = std::map<std::string_view, Counters>;

struct CounterName {
  std::string_view name;  // Name of the member.
  uint64_t Counters::*counter;
};

// Contains all counters. Only counters in this table are summed.
inline constexpr std::array kCounterNames = {
    CounterName{"published", &Counters::published},
    CounterName{"published_bytes", &Counters::published_bytes},
    CounterName{"published_confirm", &Counters::published_confirm},
    CounterName{"published_to_100", &Counters::published_to_100},
    CounterName{"published_to_1k", &Counters::published_to_1k},
    CounterName{"published_to_10k", &Counters::published_to_10k},
    CounterName{"published_to_100k", &Counters::published_to_100k},
    CounterName{"published_to_1m", &Counters::published_to_1m},
    CounterName{"published_to_10m", &Counters::published_to_10m},
    CounterName{"published_to_50m", &Counters::published_to_50m},
    CounterName{"published_to_100m", &Counters::published_to_100m},
    CounterName{"publishers_begun", &Counters::publishers_begun},
    CounterName{"publishers_ended", &Counters::publishers_ended},
    CounterName{"consumers_begun", &Counters::consumers_begun},
    CounterName{"consumers_ended", &Counters::consumers_ended},
    CounterName{"routed", &Counters::routed},
    CounterName{"confirmed", &Counters::confirmed},
    CounterName{"refused", &Counters::refused},
    CounterName{"unroutable_returned", &Counters::unroutable_returned},
    CounterName{"unroutable_dropped", &Counters::unroutable_dropped},
    CounterName{"delivered", &Counters::delivered},
    CounterName{"delivered_auto", &Counters::delivered_auto},
    CounterName{"delivered_bytes", &Counters::delivered_bytes},
    CounterName{"redelivered", &Counters::redelivered},
    CounterName{"got", &Counters::got},
    CounterName{"got_auto", &Counters::got_auto},
    CounterName{"get_empty", &Counters::get_empty},
    CounterName{"acknowledged", &Counters::acknowledged},
    CounterName{"rejected", &Counters::rejected},
    CounterName{"dead_letters_unroutable", &Counters::dead_letters_unroutable},
    CounterName{"own_messages_dropped", &Counters::own_messages_dropped},
    CounterName{"connections_opened", &Counters::connections_opened},
    CounterName{"connections_closed", &Counters::connections_closed},
    CounterName{"channels_opened", &Counters::channels_opened},
    CounterName{"channels_closed", &Counters::channels_closed},
    CounterName{"logins_accepted", &Counters::logins_accepted},
    CounterName{"logins_refused", &Counters::logins_refused},
    CounterName{"queues_declared", &Counters::queues_declared},
    CounterName{"queues_created", &Counters::queues_created},
    CounterName{"queues_deleted", &Counters::queues_deleted},
    CounterName{"error_stream_does_not_exist", &Counters::error_stream_does_not_exist},
    CounterName{"error_subscription_id_already_exists",
                &Counters::error_subscription_id_already_exists},
    CounterName{"error_subscription_id_does_not_exist",
                &Counters::error_subscription_id_does_not_exist},
    CounterName{"error_stream_already_exists", &Counters::error_stream_already_exists},
    CounterName{"error_stream_not_available", &Counters::error_stream_not_available},
    CounterName{"error_sasl_mechanism_not_supported",
                &Counters::error_sasl_mechanism_not_supported},
    CounterName{"error_authentication_failure", &Counters::error_authentication_failure},
    CounterName{"error_sasl_error", &Counters::error_sasl_error},
    CounterName{"error_vhost_access_failure", &Counters::error_vhost_access_failure},
    CounterName{"error_unknown_frame", &Counters::error_unknown_frame},
    CounterName{"error_frame_too_large", &Counters::error_frame_too_large},
    CounterName{"error_internal_error", &Counters::error_internal_error},
    CounterName{"error_access_refused", &Counters::error_access_refused},
    CounterName{"error_precondition_failed", &Counters::error_precondition_failed},
    CounterName{"error_publisher_does_not_exist", &Counters::error_publisher_does_not_exist},
};
static_assert(sizeof(Counters) == kCounterNames.size() * sizeof(uint64_t),
              "kCounterNames must contain all counters");

inline Counters& Counters::operator+=(const Counters& more) {
  for (const CounterName& each : kCounterNames) this->*each.counter += more.*each.counter;
  return *this;
}

// The buckets of RabbitMQ's histogram of message sizes. Not cumulative.
struct SizeBucket {
  uint64_t bytes_max;
  uint64_t Counters::*counter;
};
inline constexpr std::array kSizeBuckets = {
    SizeBucket{100, &Counters::published_to_100},
    SizeBucket{1'000, &Counters::published_to_1k},
    SizeBucket{10'000, &Counters::published_to_10k},
    SizeBucket{100'000, &Counters::published_to_100k},
    SizeBucket{1'000'000, &Counters::published_to_1m},
    SizeBucket{10'000'000, &Counters::published_to_10m},
    SizeBucket{50'000'000, &Counters::published_to_50m},
    SizeBucket{100'000'000, &Counters::published_to_100m},
};
inline void CountSize(Counters* counters, uint64_t bytes) {
  for (const SizeBucket& bucket : kSizeBuckets) {
    if (bytes > bucket.bytes_max) continue;
    ++(counters->*bucket.counter);
    return;
  }
}

}  // namespace warren::broker
