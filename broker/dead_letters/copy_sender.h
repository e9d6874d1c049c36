// CopySender: passes the copies of dead letters to their target queues, in order for each target.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/time/time.h"

#include "base/monotonic_time.h"
#include "broker/limits/vhost_quota.h"
#include "broker/ports/queue_handle.h"
#include "broker/topology/topology.h"

namespace warren::broker {

// Keeps the copies for which a target has no room, and counts those without an outcome. It drops
// none: its owner limits the bytes. A target is stuck if it has accepted nothing for kStuckAfter.
//
// Thread safety: its shard only.
class CopySender {
 public:
  static constexpr absl::Duration kStuckAfter = absl::Seconds(5);

  struct Platform {
    QueueHandles* handles = nullptr;
    QueuePublisher* publisher = nullptr;  // Must pass its events on to OnRoom() and OnOutcome().
    std::function<base::MonotonicTime()> now;
    std::function<void(replication::GroupId, QuotaCharge)> keep_until_measured;
  };
  struct Copy {
    PublishTicket ticket;
    queue::NewMessage message;
    base::BytesChain content;
    QuotaCharge charge = {};  // No queue counts a copy that is on its way.
  };
  void Begin(Platform platform) { platform_ = std::move(platform); }

  // `quota` is that of the target's vhost, or null.
  void Send(const QueuePointer& target, Copy copy, const std::shared_ptr<VhostQuota>& quota);
  void OnRoom(QueueHandle& handle);
  void OnOutcome(PublishTicket first, PublishTicket last);

  bool IsBusy() const;
  bool IsStuck(replication::GroupId target) const;
  size_t waiting_bytes() const { return waiting_bytes_; }
  size_t CountStuckBytes() const;  // A part of waiting_bytes().
  // Returns the bytes without an outcome; 0 if the oldest of them is overdue.
  size_t CountSentBytes() const { return IsOldestSentStuck() ? 0 : sent_bytes_; }

 private:
  struct Line {
    std::shared_ptr<QueueHandle> handle;
    std::deque<Copy> copies;
    size_t bytes = 0;
    // When the queue last accepted a copy, or the first one began to wait.
    base::MonotonicTime moved_at;
  };
  struct Sent {
    size_t bytes = 0;
    base::MonotonicTime at;
  };

  bool TrySend(QueueHandle& handle, Copy& copy);  // Returns false if the queue has no room.
  bool IsOverdue(base::MonotonicTime since) const { return platform_.now() - since >= kStuckAfter; }
  bool IsOldestSentStuck() const { return !sent_.empty() && IsOverdue(sent_.begin()->second.at); }

  Platform platform_;
  absl::flat_hash_map<replication::GroupId, Line> waiting_;  // By target queue.
  size_t waiting_bytes_ = 0;
  std::map<PublishTicket, Sent> sent_;  // Each is forgotten after kStuckAfter.
  size_t sent_bytes_ = 0;
};

}  // namespace warren::broker
