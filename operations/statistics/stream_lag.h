// How far the consumers of streams are behind.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/broker.h"

namespace warren::operations {

// Returns the number of messages from a consumer's next offset to the end of its stream. The two
// offsets are read at different times, so the consumer can seem to be ahead.
inline uint64_t OffsetLag(uint64_t stream_next, uint64_t consumer_next) {
  return stream_next > consumer_next ? stream_next - consumer_next : 0;
}

// RabbitMQ's tools show the offset before the next one, which is -1 at the start of a stream.
inline int64_t OffsetBefore(uint64_t next) { return static_cast<int64_t>(next - 1); }

struct StreamLag {
  broker::QueuePointer queue;
  uint64_t messages = 0;
};
// Returns the largest lag of this node's consumers for each stream, of all protocols. Uses the
// replica on this node. Without one, waits at most a second for the leader, and leaves the stream
// out if there is no answer. Must not be called on a shard.
std::vector<StreamLag> OwnStreamLags(broker::Broker* broker);

}  // namespace warren::operations
