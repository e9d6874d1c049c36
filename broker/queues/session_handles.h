// SessionHandles: all queue handles of a shard.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/time/time.h"

#include "base/monotonic_time.h"
#include "broker/ports/queue_handle.h"
#include "broker/ports/slice.h"
#include "broker/queues/queue_traffic.h"
#include "broker/queues/shard_handle.h"

namespace warren::broker {

struct QueueHandleConfig {
  // unresolved_bytes_max: acknowledgements wait behind published messages. 512 KiB of messages keep
  // the disks busy; more would only delay consumers. settle_delay: acknowledgements wait for
  // the session's next command, or to be combined. That saves half of the writes of a queue.
  replication::SessionConfig session = {.unresolved_bytes_max = size_t{512} << 10,
                                        .settle_delay = absl::Milliseconds(100)};
  // How long an unused handle is kept, for clients that open a new channel for each message.
  absl::Duration idle_max = absl::Seconds(10);
  // How long a node may be unavailable before requests to its classic queues are refused. Should
  // cover a restart, because messages published without confirms are lost when they are refused.
  // Should be shorter than the time for which publishers wait for a confirm, often five seconds.
  absl::Duration absence_max = absl::Seconds(3);
  // How long a queue may have no leader before requests to it are refused. Should cover the restart
  // of a node.
  absl::Duration leaderless_max = absl::Seconds(30);
};

// Contains a handle for each queue that clients of this shard use. When no client uses a handle, it
// is idle. Idle handles are closed after `idle_max` if nothing is pending.
//
// Destroy it after the node has stopped and after all users of handles. Thread safety: its shard
// only.
class SessionHandles final : public QueueHandles {
 public:
  using DeferFn = absl::AnyInvocable<void(absl::AnyInvocable<void()>)>;
  using MakeHandleFn = absl::AnyInvocable<std::unique_ptr<ShardHandle>(
      LinkContext* context, std::shared_ptr<const cluster::Queue> queue,
      std::shared_ptr<QueueTraffic> traffic)>;
  // `shard` must outlive it. `make_stream_handle` is required if there are streams.
  SessionHandles(const QueueHandleConfig& config, replication::Shard* shard, DeferFn defer,
                 MakeHandleFn make_stream_handle = nullptr);
  ~SessionHandles() override;

  std::shared_ptr<QueueHandle> Open(const std::shared_ptr<const cluster::Queue>& queue) override;
  void CatchUp(cluster::GroupId group, CaughtUpFn then) override;
  void SendSettlements(cluster::GroupId group) override;

  // Call with the new record when the queue's members or its configuration have changed. The handle
  // needs the members to find the leader.
  void OnMoved(const std::shared_ptr<const cluster::Queue>& queue);
  // Call when the queue's record was deleted.
  void OnDeleted(cluster::GroupId group);
  // Call periodically, never during a call of a session or handle.
  void Tick();

  size_t handles() const { return handles_.size(); }
  bool AreQuiet() const;  // See ShardHandle::IsQuiet(). Visits all handles.
  HeldConfirms& confirms() { return confirms_; }

  // Adds the traffic of each queue. Removes the counters of queues for which `exists` returns
  // false.
  using ExistsFn = absl::FunctionRef<bool(const cluster::Queue&)>;
  void AddTo(std::vector<QueueTrafficRow>* rows, Slice* slice, ExistsFn exists);
  // Removes those counters when they have become many. Call periodically: a node without statistics
  // never calls AddTo().
  void ForgetDeleted(ExistsFn exists);

 private:
  struct Kept {
    std::unique_ptr<ShardHandle> handle;
    std::weak_ptr<QueueHandle> shared;  // Shared by the users.
    uint64_t idle = 0;                  // Identifies the current idle period; 0: in use.
  };
  struct Idle {
    replication::GroupId group;
    uint64_t number = 0;
    base::MonotonicTime since;
  };
  void OnUnused(replication::GroupId group);
  void Retire(std::unique_ptr<ShardHandle> handle);
  void LookForAbsences();

  struct Counted {
    std::shared_ptr<const cluster::Queue> queue;
    std::shared_ptr<QueueTraffic> traffic;
  };

  const QueueHandleConfig config_;
  HeldConfirms confirms_;
  LinkContext context_;
  MakeHandleFn make_stream_handle_;
  absl::flat_hash_map<replication::GroupId, Kept> handles_;
  // For all queues that were used here; their counters outlive the handles.
  absl::btree_map<replication::GroupId, Counted> traffic_;
  size_t traffic_kept_ = 0;       // Its size after the last search for deleted queues.
  std::vector<Idle> newly_idle_;  // Idle since the last Tick(), which sets the time.
  std::deque<Idle>
      idle_;  // The longest idle ones first. Handles that are in use again are skipped.
  uint64_t last_idle_ = 0;
  std::vector<std::unique_ptr<ShardHandle>> retired_;  // Kept until their sessions have ended.
  std::shared_ptr<SessionHandles*> self_;              // For handles that outlive this object.
};

}  // namespace warren::broker
