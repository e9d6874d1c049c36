// Positions of messages: how queues recognise a message that another queue has sent them before.
//
//   queue A --deliver, with position--> link --publish--> queue B: stored before? confirm only
//
// A message keeps its position in its queue when it is delivered again, so a link between two
// clusters needs no memory to avoid duplicates.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "amqp/properties.h"
#include "amqp/table.h"
#include "base/identity.h"
#include "queue/command.h"
#include "queue/config.h"
#include "queue/types.h"

namespace warren::broker {

// The capability of brokers that add positions to messages. A consumer requests them by setting the
// argument kPositionHeader to true.
inline constexpr std::string_view kPositionsCapability = "warren_positions";
inline constexpr std::string_view kPositionHeader = "x-warren-position";
// Identifies the queue, and the era and priority of the message. No other queue has the same value,
// even in another cluster.
inline constexpr std::string_view kPositionQueueHeader = "x-warren-position-queue";

// A global parameter that is part of the identity of all queues. It changes when queues may have
// lost their latest messages, and give new messages the same positions: Broker::ForgetLost().
inline constexpr char kHistoryParameter[] = "queue_history";
inline constexpr size_t kHistoryBytesMax = 64;

// Adds the positions to the messages of one queue. Borrows the configuration.
class PositionWriter {
 public:
  PositionWriter(std::string queue, const queue::QueueConfig* config)
      : queue_(std::move(queue)), config_(*config) {}

  // Returns the encoded properties with the two headers.
  std::string AddTo(std::string_view properties, queue::Era era, queue::OrderKey position) const;

 private:
  const std::string queue_;
  const queue::QueueConfig& config_;
};

// Returns the properties without the two headers, and without the headers x-warren-producer-* of an
// application. Brokers do not store these: a client that publishes a received message again must
// not use the sequences of the first publisher.
std::string WithoutProducer(std::string_view properties);

// The fingerprint of the publisher's user. It is part of each producer id, so that one user cannot
// change the sequences of another one.
using ProducerOwner = base::Identity<struct ProducerOwnerTag>;
inline constexpr size_t kProducerNameBytesMax = queue::kProducerIdBytesMax - sizeof(uint64_t);
// Requires: `name` has at most kProducerNameBytesMax bytes.
base::Bytes ProducerId(ProducerOwner owner, std::string_view name);

// Translates a position to a producer's sequence. Returns nullopt if the headers have no position,
// or not one that a broker has written.
//
// The target must recognise a position within the latest 65,536 ones, but a producer's window has
// 4,096 sequences. So 16 producers take turns, with an epoch for each round:
//
//   position   0 ... 4095 | 4096 ... 8191 | ... | 65535 | 65536 ...
//   producer   .../0      | .../1         | ... |  /15  | .../0
//   epoch      0          | 0             | ... |   0   | 1
std::optional<queue::ProducerStamp> StampOfPosition(const amqp::TableView& headers,
                                                    ProducerOwner owner);
// Requires: `source` is short.
queue::ProducerStamp StampOfPosition(std::string_view source, uint64_t position,
                                     ProducerOwner owner);

}  // namespace warren::broker
