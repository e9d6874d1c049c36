#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"

#include "amqp/types.h"
#include "base/monotonic_time.h"
#include "broker/ports/queue_handle.h"

namespace warren::broker {

class Consumer;

// The owner of unacknowledged messages: a consumer of a queue handle, or the handle itself for
// messages received with basic.get. Outlives its consumer, because messages of a cancelled consumer
// can still be settled.
struct Holder {
  std::shared_ptr<QueueHandle> handle;
  replication::ConsumerNumber number;  // 0: messages received with basic.get.
  Consumer* consumer = nullptr;        // Null after its end, and for basic.get.
  // Number of messages that were sent to the client and not settled; the prefetch limit applies to
  // it.
  uint64_t held = 0;

  // For operators; see ConsumerProgress.
  uint64_t delivered = 0;
  uint64_t acknowledged = 0;
  std::optional<base::MonotonicTime> acknowledged_at;
  base::MonotonicTime silent_since;  // Its last settlement, or a later delivery while it held none.
  absl::Duration longest_silence;
};

// Messages with consecutive tags and consecutive keys.
struct UnsettledRun {
  uint64_t first_tag = 0;
  queue::KeyRange keys;
  std::shared_ptr<Holder> holder;
  base::MonotonicTime delivered_at{};  // Of the first message.
};

// The unacknowledged messages of a channel by delivery tag. Stored as runs, so that a thousand
// messages that one consumer gets within a second take one entry. Messages that arrive alternately
// from two queues take one entry each.
//
// Each operation takes logarithmic time, because a client may settle a million messages in any
// order.
//
// Thread safety: a plain value.
class UnackedDeliveries {
 public:
  // Requires: `tag` is higher than all earlier ones.
  void Add(amqp::DeliveryTag tag, const std::shared_ptr<Holder>& holder, queue::OrderKey key,
           base::MonotonicTime now);

  // Removes one message, or all up to `tag` (0: all), and calls take(const UnsettledRun&) for each
  // run of them, in order. Returns false, without removing anything, if there is no message with
  // this tag. With `multiple` and tag 0 it always returns true.
  template <typename Take>
  bool Settle(amqp::DeliveryTag tag, bool multiple, Take take);
  // Reverts the removal.
  void PutBack(const UnsettledRun& run);

  // Returns when each holder got its oldest message. Looks at a limited number of runs, so holders
  // can be missing.
  absl::flat_hash_map<const Holder*, base::MonotonicTime> OldestDeliveries() const;

  uint64_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

 private:
  struct Run {
    uint64_t first_tag = 0;
    uint64_t last_tag = 0;
    queue::OrderKey first_key;
    std::shared_ptr<Holder> holder;
    base::MonotonicTime delivered_at;
    uint64_t size() const { return last_tag - first_tag + 1; }
  };
  // Ordered by the first tag with which a run was added. The key does not change when the front of
  // the run is settled. So a key is at most first_tag, and higher than the last_tag of the previous
  // run.
  using Runs = absl::btree_map<uint64_t, Run>;

  Runs::iterator Find(uint64_t tag);  // Returns the run that contains the tag, or end().
  UnsettledRun TakeOne(Runs::iterator at, uint64_t tag);
  UnsettledRun TakeFront(uint64_t count);

  Runs runs_;
  uint64_t size_ = 0;
};

// ---- Inline functions -------------------------------------------------------------------------

template <typename Take>
bool UnackedDeliveries::Settle(amqp::DeliveryTag tag, bool multiple, Take take) {
  const uint64_t wanted = tag.value();
  if (multiple && wanted == 0) {
    while (!runs_.empty()) take(TakeFront(runs_.begin()->second.size()));
    return true;
  }
  const auto at = Find(wanted);
  if (at == runs_.end()) return false;
  if (!multiple) {
    take(TakeOne(at, wanted));
    return true;
  }
  while (!runs_.empty() && runs_.begin()->second.first_tag <= wanted) {
    const Run& front = runs_.begin()->second;
    take(TakeFront(std::min(front.last_tag, wanted) - front.first_tag + 1));
  }
  return true;
}

}  // namespace warren::broker
