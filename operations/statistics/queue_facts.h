// Figures of a queue that its counts do not contain. Only the node of its leader knows them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"

#include "amqp/properties.h"
#include "broker/broker.h"
#include "operations/statistics/samples.h"

namespace warren::operations {

// Returns the share of the last minute's samples, and of the present, in which no message waited
// for a consumer. Returns 0 without consumers, and nullopt for a stream.
std::optional<double> ConsumerCapacity(const broker::QueueRow& row, const Samples& samples);

// The time that one request may spend on reading the first messages of queues.
inline constexpr absl::Duration kHeadReadingTime = absl::Milliseconds(200);

struct HeadMessage {
  amqp::Properties properties;
  bool expires = false;
};
// Reads the message that would be delivered next. Returns nullopt if there is none, or if the ready
// messages are so large that reading one would disturb other queues.
std::optional<HeadMessage> ReadHead(broker::Broker* broker, const cluster::Queue& queue,
                                    uint64_t ready, uint64_t ready_bytes);

// Returns the timestamp property of the next message, for those of the queues that this node leads.
// Begins with the oldest message, and stops after kHeadReadingTime.
absl::flat_hash_map<cluster::GroupId, uint64_t> ReadHeadTimestamps(
    broker::Broker* broker, const base::Clock& clock, std::span<const broker::QueueRow> rows);

}  // namespace warren::operations
