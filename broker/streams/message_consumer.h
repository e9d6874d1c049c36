// MessageConsumer: a subscription whose consumer gets single messages, like that of a queue.

#pragma once

#include <memory>
#include <optional>
#include <tuple>
#include <vector>

#include "base/containers/interval_set.h"
#include "broker/queues/queue_traffic.h"
#include "broker/streams/subscriptions.h"
#include "formats/stream/chunk.h"

namespace warren::broker::streams {

// Unpacks chunks, and converts as many messages as the consumer has credit for.
//
// Thread safety: owned by one shard. The consumer is never called during its own calls.
class MessageConsumer final : private StreamSubscription::Listener {
 public:
  struct Platform {
    Caller* caller = nullptr;
    Writer* writer = nullptr;
    Subscriptions* subscriptions = nullptr;
    ShardState* shard = nullptr;
    QueueHandle* handle = nullptr;
    QueueTraffic* traffic = nullptr;
    std::function<void(ConsumerEnd)> end;  // Destroys this object, and tells the consumer.
  };
  MessageConsumer(Platform platform, QueueConsumer* consumer);

  // See QueueHandle.
  void Cancel();
  void Grant(uint32_t credit);
  void Drain(uint32_t credit);
  void Settle(queue::Verdict verdict, queue::KeyRange keys);

  QueueConsumer* consumer() const { return consumer_; }

 private:
  void OnStarted(stream::Offset first) override;
  void OnChunks() override { Deliver(); }
  void OnEnd(StreamSubscription::End why) override;

  void ResumeAs(const std::string& name);
  void ResumeAt(stream::Offset position);
  void StartAt(const stream::OffsetSpec& start);
  // Returns the next message, and sets its bytes and its era. Adds its work to `steps`.
  std::optional<stream::Record> NextRecord(base::Bytes* message, queue::Era* era, uint64_t* steps);
  // Returns the message in the format of queues, or nullopt if the filter refuses it.
  std::optional<base::Bytes> Convert(const base::Bytes& stored, stream::Offset offset,
                                     uint64_t* steps) const;
  bool IsDrained() const;
  void DeliverLater();
  void Deliver();
  void StorePosition();

  const Platform platform_;
  QueueConsumer* const consumer_;
  StreamSelection selection_;
  std::unique_ptr<Subscription> subscription_;  // Null after Cancel().
  bool is_attached_ = false;
  // The chunk stays in the subscription, which may replace it by a part or a copy.
  std::tuple<stream::Offset, const char*, size_t> records_of_;
  stream::RecordReader records_{stream::Offset(), ""};
  stream::Offset next_;                       // Earlier messages of a chunk are skipped.
  std::optional<stream::Offset> resumed_at_;  // The stored position, until OnStarted().
  uint64_t credit_ = 0;
  uint64_t bytes_since_grant_ = 0;
  bool is_draining_ = false;
  bool drains_to_end_ = false;  // Otherwise only the chunks that have been read count.
  bool is_delivery_due_ = false;
  base::IntervalSet unacknowledged_;  // Offsets; only for a consumer that resumes.
  Lifetime lifetime_;
};

}  // namespace warren::broker::streams
