#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/container/flat_hash_map.h"

#include "broker/ports/queue_port.h"

namespace warren::broker {

// PublishLinks: the links to the queues to which a client has recently published. They are kept
// open, because most clients publish to the same queues again. A server that answers requests uses
// a new queue for each answer. So when there are many links, those without pending outcomes are
// closed.
//
// Thread safety: a plain value.
class PublishLinks {
 public:
  struct Entry {
    std::shared_ptr<QueueLink> link;
    uint64_t unresolved = 0;  // Pending outcomes.
  };

  // Opens the link if necessary. The entry is valid until the next call.
  Entry& Open(QueueLinks* all, QueuePublisher* publisher,
              const std::shared_ptr<const cluster::Queue>& queue);
  void Resolved(const QueueLink& link, uint64_t outcomes);
  void ForgetAll(QueuePublisher* publisher);

  size_t size() const { return links_.size(); }

 private:
  static constexpr size_t kFewMax = 32;
  void LetGo(QueuePublisher* publisher);

  absl::flat_hash_map<replication::GroupId, std::unique_ptr<Entry>> links_;
  Entry* last_ = nullptr;  // The entry of the last message, in links_.
  size_t sweep_at_ = kFewMax;
};

}  // namespace warren::broker
