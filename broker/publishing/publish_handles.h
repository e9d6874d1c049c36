#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/container/flat_hash_map.h"

#include "broker/ports/queue_handle.h"

namespace warren::broker {

// PublishHandles: the handles to the queues to which a client has recently published. They are kept
// open, because most clients publish to the same queues again. A server that answers requests uses
// a new queue for each answer. So when there are many handles, those without pending outcomes are
// closed.
//
// Thread safety: a plain value.
class PublishHandles {
 public:
  struct Entry {
    std::shared_ptr<QueueHandle> handle;
    uint64_t unresolved = 0;  // Pending outcomes.
  };

  // Opens the handle if necessary. The entry is valid until the next call.
  Entry& Open(QueueHandles* all, QueuePublisher* publisher,
              const std::shared_ptr<const cluster::Queue>& queue);
  void Resolved(const QueueHandle& handle, uint64_t outcomes);
  void ForgetAll(QueuePublisher* publisher);

  size_t size() const { return handles_.size(); }

 private:
  static constexpr size_t kFewMax = 32;
  void CloseUnused(QueuePublisher* publisher);

  absl::flat_hash_map<replication::GroupId, std::unique_ptr<Entry>> handles_;
  Entry* last_ = nullptr;  // The entry of the last message, in handles_.
  size_t sweep_at_ = kFewMax;
};

}  // namespace warren::broker
