// MessageMover: takes messages from a queue, for threads that may wait.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "broker/broker.h"
#include "broker/ports/queue_handle.h"

namespace warren::operations {

// Uses the handle of the queue directly, so no permission is checked. A BatchPublisher can pass the
// messages on.
//
// Its consumer is that of a link (queue::LinkClaim), with one id for all movers. Therefore:
//   - Messages that it returns never count towards the delivery limit, not even after a crash.
//   - It replaces an earlier mover of the queue, whose messages are ready again at once.
//   - Its end does not delete an auto-delete queue.
//
// Each function waits at most ten seconds, times the timeout factor.
//
// Thread safety: one thread, but not a shard's. Must be destroyed before the broker.
class MessageMover final : private broker::QueueConsumer {
 public:
  // Requires: the queue is not a stream, and broker::SupportsLinks().
  MessageMover(broker::Broker* broker, broker::QueuePointer queue);
  // Returns the messages that were not acknowledged to their places, as if they had not been taken.
  ~MessageMover() override;
  MessageMover(const MessageMover&) = delete;
  MessageMover& operator=(const MessageMover&) = delete;

  absl::Status AwaitStart();  // Must succeed before the other functions are called.
  // Returns an error if the mover has lost its messages, or its queue has not answered in time.
  absl::Status status();

  // Takes up to `count` ready messages, and about queue::kBytesPerGrantMax at most. After a change
  // of leader, some of them may only be part of the next result.
  absl::StatusOr<std::vector<replication::DeliveredMessage>> Take(uint32_t count);
  // Returns whether Take() has returned all messages that the queue has sent.
  absl::StatusOr<bool> HasTakenAll();
  void Acknowledge(std::span<const queue::OrderKey> keys);
  absl::Status AwaitAcknowledgements();

 private:
  void OnShard(absl::FunctionRef<void()> task);
  void Update(absl::FunctionRef<void()> change);
  absl::Status Await(const bool* is_done);
  void Fail(absl::Status failure);

  // QueueConsumer
  void OnAttached(broker::QueueHandle&) override;
  void OnDelivered(broker::QueueHandle&,
                   std::span<const replication::DeliveredMessage> messages) override;
  void OnLost(broker::QueueHandle&, queue::KeyRange) override;
  void OnActive(broker::QueueHandle&, bool) override {}
  void OnDrained(broker::QueueHandle&) override;
  void OnEnd(broker::QueueHandle&, broker::ConsumerEnd why) override;

  broker::Broker& broker_;
  const broker::QueuePointer queue_;
  const replication::ShardNo shard_;
  replication::ConsumerNumber consumer_;
  uint64_t held_ = 0;       // Taken, and not acknowledged.
  absl::Duration timeout_;  // Follows the timeout factor.

  std::shared_ptr<broker::QueueHandle> source_;  // Belongs to the shard.

  std::mutex mutex_;  // Guards the following members.
  std::condition_variable changed_;
  absl::Status failure_;  // Of the consumer.
  bool is_attached_ = false;
  bool is_drained_ = false;
  std::vector<replication::DeliveredMessage> delivered_;
};

}  // namespace warren::operations
