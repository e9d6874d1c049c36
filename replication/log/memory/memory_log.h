// MemoryLog: the logs of groups that are stored in memory only.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <memory>
#include <span>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/synchronization/mutex.h"

#include "replication/log/log_store.h"
#include "replication/log/memory/memory_group.h"

namespace warren::log {

// A LogStore without a disk. A write is complete when Submit() returns, and all data is lost when
// the process ends. Only for groups with one member, whose queues promise no durability.
//
// It contains the entries that a group's last snapshot requires, and all later ones. It never
// requests snapshots, because it does not know which entries are dead; GroupConfig::dead_bytes_max
// triggers them. It has no size limit and refuses no writes for lack of memory: acknowledging a
// message is a write too, and the only way to free memory. Set limits on the queues, or monitor
// GetStats().
//
// The listener is called during the call that made the write, or during such a call of another
// thread. No lock is held, and the order per group is that of submission. The listener may be
// called before Submit() has returned. Dispatcher can handle that, since it only posts to the
// mailbox of the group's shard.
//
// Thread safety: any thread.
class MemoryLog final : public LogStore {
 public:
  // Borrows the listener.
  explicit MemoryLog(LogListener* listener) : listener_(listener) {}

  absl::Status Create(raft::GroupId group, const raft::Recovered& first,
                      raft::WriteTicket ticket) override;
  absl::Status CreateInMemory(raft::GroupId group, const raft::Recovered& first,
                              raft::WriteTicket ticket) override {
    return Create(group, first, ticket);
  }
  absl::Status Destroy(raft::GroupId group, raft::WriteTicket ticket) override;
  absl::Status Submit(Write&& write) override;
  absl::StatusOr<std::vector<raft::Entry>> Read(raft::GroupId group, raft::Index first,
                                                raft::Index last, size_t bytes_max) override;
  absl::StatusOr<std::vector<raft::Entry>> ReadSparse(
      raft::GroupId group, std::span<const raft::Index> indexes) override;
  absl::StatusOr<RecoveredGroup> Describe(raft::GroupId group) override;
  LogStats GetStats() override;  // Sets only memory_groups and memory_bytes.

  bool Holds(raft::GroupId group) const;

  // For a group that moves to another log. Freeze() only marks it; Forget() removes it like
  // Destroy(), but without a completion. Forget() returns false if the group does not exist.
  void Freeze(raft::GroupId group);
  bool Forget(raft::GroupId group);
  bool TakesWrites(raft::GroupId group) const;  // It is here, and not frozen.

 private:
  // Groups that share a lock. There are many stripes, so that shards rarely contend.
  struct Stripe {
    mutable absl::Mutex mutex;
    absl::flat_hash_map<raft::GroupId, std::unique_ptr<MemoryGroup>> groups ABSL_GUARDED_BY(mutex);
    absl::flat_hash_set<raft::GroupId> frozen ABSL_GUARDED_BY(mutex);
    size_t bytes ABSL_GUARDED_BY(mutex) = 0;
    // Completions not reported yet, and whether a thread is reporting them.
    std::vector<Completion> completed ABSL_GUARDED_BY(mutex);
    bool telling ABSL_GUARDED_BY(mutex) = false;
  };

  Stripe& StripeOf(raft::GroupId group) { return stripes_[group.value() % stripes_.size()]; }
  const Stripe& StripeOf(raft::GroupId group) const {
    return stripes_[group.value() % stripes_.size()];
  }
  void Notify(Stripe& stripe);

  LogListener* const listener_;
  std::array<Stripe, 16> stripes_;
  std::atomic<size_t> groups_ = 0;
};

}  // namespace warren::log
