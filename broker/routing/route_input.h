// RouteInput: the input for routing a message.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "amqp/properties.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

// Maximum number of steps for routing one message; about 10 ms of CPU time. Each comparison with a
// trie node, a binding or a header is a step, and so is each repeated match of a destination. The
// first match of a destination is not counted, so an exchange can have any number of queues.
//
// Without the limit, 300 bindings such as `#.a.#.b.#` and one message with 450 keys in its CC
// header would block a shard for 10 seconds.
inline constexpr uint64_t kRouteStepsMax = 1'000'000;

// After this many steps, about 1 ms, a shard serves its other connections before it routes more.
inline constexpr uint64_t kRouteStepsPerTurn = 100'000;

// Returns the steps for hashing or copying text of this size.
constexpr uint64_t StepsOfBytes(size_t bytes) { return bytes / 64; }

// Borrowed: valid during the call.
struct RouteInput {
  // The routing key, followed by those in the headers CC and BCC.
  std::span<const std::string_view> keys;
  // Null: none. Malformed headers are used as far as they can be decoded.
  const amqp::PropertiesView* properties = nullptr;
  uint64_t random = 0;  // A different value for each message, for random exchanges.
  // For x-local-random: the node whose queues are selected. Not set: all queues.
  cluster::NodeId local_node{};
  // Stop at exchanges that delay messages, and report them in RouteBuffer::delaying().
  bool stops_at_delays = false;
  // If the limit is exceeded, the message has no destinations.
  uint64_t steps_max = kRouteStepsMax;
};

}  // namespace warren::broker
