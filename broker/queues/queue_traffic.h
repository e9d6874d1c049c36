// QueueTraffic: counters of the traffic between clients and a queue.
#pragma once

#include <cstdint>
#include <memory>

#include "cluster/catalog/records/records.h"

namespace warren::broker {

// Counts from the first use of the queue by this shard. The counters have the meaning of RabbitMQ's
// message_stats.
struct QueueTraffic {
  // The default delivery limit. A message that is delivered more often is probably in a loop.
  static constexpr uint32_t kManyDeliveries = 20;

  uint64_t published = 0;       // Messages accepted by the queue.
  uint64_t delivered = 0;       // To consumers with acknowledgements.
  uint64_t delivered_auto = 0;  // To consumers without.
  uint64_t redelivered = 0;     // By both kinds of consumers.
  uint64_t got = 0;             // With basic.get and acknowledgements.
  uint64_t got_auto = 0;
  uint64_t get_empty = 0;
  uint64_t acknowledged = 0;
  // RabbitMQ does not have these.
  uint64_t refused_as_full = 0;  // Messages that exceeded a length limit of the queue.
  uint64_t looping = 0;          // Deliveries of messages after their first kManyDeliveries.

  QueueTraffic& operator+=(const QueueTraffic& more) {
    published += more.published;
    delivered += more.delivered;
    delivered_auto += more.delivered_auto;
    redelivered += more.redelivered;
    got += more.got;
    got_auto += more.got_auto;
    get_empty += more.get_empty;
    acknowledged += more.acknowledged;
    refused_as_full += more.refused_as_full;
    looping += more.looping;
    return *this;
  }
};

struct QueueTrafficRow {
  std::shared_ptr<const cluster::Queue> queue;
  QueueTraffic traffic;
};

}  // namespace warren::broker
