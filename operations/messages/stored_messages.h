// StoredMessages: reads and appends the messages of a queue or stream, for operators.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "broker/broker.h"
#include "formats/amqp10/conversion/shown_message.h"
#include "formats/amqp10/conversion/to_amqp091.h"
#include "formats/stream/offset_spec.h"
#include "queue/inspection.h"

namespace warren::operations {

// Borrowed during the visit.
struct StoredMessage {
  struct InStream {
    stream::Offset offset;
    stream::Timestamp time;  // Of its chunk.
    // If not 0, this many messages are in compressed or malformed sub-batches, and `content` is
    // empty.
    uint64_t unreadable = 0;
  };
  // As a client of AMQP 0-9-1 gets it, but without the headers that a delivery adds.
  amqp10::Amqp091Message content;
  // From 1 at the head, or at the start of the read in a stream. None for an unacknowledged
  // message.
  std::optional<uint64_t> position;
  // Exactly one of these two is set.
  std::optional<queue::MessageView> in_queue = {};
  std::optional<InStream> in_stream = {};
  base::Bytes stored = {};  // In the format of its queue or stream.

  // Returns nothing for a message that has only what `content` shows.
  std::optional<amqp10::ShownMessage> ShowSections() const;
};

// What the scans of one request may still read.
class ScanBudget {
 public:
  virtual ~ScanBudget() = default;
  virtual bool IsOver() const = 0;
  virtual uint64_t MessagesLeft(uint64_t bytes_each) const = 0;
  virtual void CountBytes(uint64_t bytes) = 0;
};

// A message from a backup. For a stream, a chunk.
struct SavedMessage {
  uint64_t sequence = 0;      // Ascending. For a chunk, that of its first message.
  queue::NewMessage message;  // Without a producer. Streams ignore it.
  base::Bytes content;        // In the stored form; the entries of a chunk.
};

// There is one implementation for queues, and one for streams. Reading delivers and changes
// nothing. No permission is checked. Functions return UNAVAILABLE if the leader does not answer in
// time.
//
// Thread safety: one thread, but not a shard's. Must be destroyed before the broker.
class StoredMessages {
 public:
  using VisitFn = absl::FunctionRef<bool(const StoredMessage&)>;  // False ends the visits.
  struct Start {
    uint64_t position = 1;
    std::optional<stream::OffsetSpec> offset = {};  // If it is set, a stream uses it instead.
  };

  static std::unique_ptr<StoredMessages> Open(broker::Broker* broker, broker::QueuePointer queue);
  virtual ~StoredMessages() = default;

  // Visits the messages in their order, without the unacknowledged ones.
  virtual absl::Status Read(const Start& start, VisitFn visit) = 0;
  // Visits the ready and the unacknowledged messages once each, in no particular order. Of a long
  // queue, it visits those near the head. Returns whether there are no other messages, such as
  // delayed ones. A message that returns to the queue meanwhile can be missed.
  virtual absl::StatusOr<bool> Scan(ScanBudget* budget, VisitFn visit) = 0;
  // Stores each sequence of the producer once, so the call can be repeated. Returns the reason of
  // the first message that is not confirmed, which is kNone if its outcome is unknown. Returns
  // DATA_LOSS for an invalid content.
  virtual absl::StatusOr<std::optional<queue::Refusal>> Append(
      const std::string& producer, std::vector<SavedMessage> messages) = 0;

 private:
  static std::unique_ptr<StoredMessages> OpenStream(broker::Broker* broker,
                                                    broker::QueuePointer queue);
};

}  // namespace warren::operations
