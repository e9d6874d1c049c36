// BatchPublisher: publishes to a queue or stream, for threads that may wait.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "broker/broker.h"
#include "broker/ports/queue_handle.h"
#include "broker/ports/stream_handle.h"

namespace warren::operations {

// Uses the handle of the queue directly. So no exchange is involved, no permission is checked, and
// the caller decides on the stored form of each message.
//
// Each function waits at most ten seconds, times the timeout factor, and returns the outcomes in
// the order of the messages.
//
// Thread safety: one thread, but not a shard's.
class BatchPublisher final : private broker::QueuePublisher {
 public:
  explicit BatchPublisher(broker::Broker* broker) : broker_(*broker) {}

  struct Copy {
    queue::NewMessage message;
    base::BytesChain content;
  };
  struct Outcome {
    replication::PublishOutcome::Kind kind = replication::PublishOutcome::Kind::kUnknown;
    queue::Refusal reason = queue::Refusal::kNone;
  };
  std::vector<Outcome> Publish(const broker::QueuePointer& target, std::vector<Copy> copies);
  // Requires: the target is a stream.
  std::vector<Outcome> Append(const broker::QueuePointer& target,
                              const std::vector<broker::StreamHandle::NewEntry>& entries);

 private:
  // Sends the message with this index. Returns false if the queue has no room.
  using SendFn = std::function<bool(broker::QueueHandle&, size_t index)>;
  std::vector<Outcome> SendAll(const broker::QueuePointer& target, size_t count, SendFn send);

  // QueuePublisher. The ticket of each message is its index plus 1.
  void OnOutcome(broker::QueueHandle&, broker::PublishTicket first, broker::PublishTicket last,
                 replication::PublishOutcome::Kind kind, queue::Refusal reason) override;
  void OnRoom(broker::QueueHandle& target) override;

  broker::Broker& broker_;

  // These belong to the shard.
  std::shared_ptr<broker::QueueHandle> target_;
  SendFn send_;
  size_t count_ = 0;
  size_t sent_ = 0;

  std::mutex mutex_;  // Guards the following members.
  std::condition_variable changed_;
  std::vector<Outcome> outcomes_;
  size_t undecided_ = 0;
};

// Returns the reason of the first message that is neither confirmed nor stored before.
std::optional<queue::Refusal> FirstRefusal(const std::vector<BatchPublisher::Outcome>& outcomes);

}  // namespace warren::operations
