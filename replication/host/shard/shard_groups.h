// ShardGroups: the groups of a shard, and which of them need time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"

#include "base/clock.h"
#include "replication/host/group/group.h"
#include "replication/host/shard/deadline_queue.h"
#include "replication/host/shard/work_list.h"

namespace warren::replication {

// A group that may have changed is *touched*. PumpTouched() executes its results, and then records
// whether it needs ticks, has a deadline, or waits for room in the log. An idle group is in no
// list.
//
// Thread safety: its shard only.
class ShardGroups {
 public:
  // `clock` must outlive this object.
  ShardGroups(const base::Clock* clock, absl::Duration tick) : clock_(clock), tick_(tick) {}

  void Add(std::unique_ptr<Group> group);
  void Erase(GroupId id);  // Requires: the group exists.
  Group* Find(GroupId id) const {
    const auto found = groups_.find(id);
    return found == groups_.end() ? nullptr : found->second.group.get();
  }
  template <typename Fn>  // fn(Group&)
  void ForEach(Fn&& fn) const {
    for (const auto& [id, slot] : groups_) fn(*slot.group);
  }
  size_t size() const { return groups_.size(); }
  // Those that need ticks. That includes all groups without a leader.
  const absl::btree_set<GroupId>& awake() const { return awake_; }
  // The bytes that the log has not accepted yet.
  size_t waiting_bytes() const { return waiting_bytes_; }
  uint64_t role_changes() const { return role_changes_; }
  // Returns the previous value; true if the group does not exist.
  bool SetLeaving(GroupId id, bool is_leaving);

  void Touch(GroupId id) {
    const auto found = groups_.find(id);
    if (found != groups_.end() && !std::exchange(found->second.touched, true)) touched_.Add(id);
  }
  void TouchLater(GroupId id) { stuck_.insert(id); }  // When the log may have room.
  void TouchStuck() {
    for (const GroupId id : stuck_) Touch(id);
  }
  bool HasTouched() const { return !touched_.empty(); }
  bool HasUnflushed() const { return !to_flush_.empty(); }
  void PumpTouched();
  void Flush();  // Those that were pumped.

  void Tick();
  void MeetDeadlines(base::MonotonicTime now);
  void RecomputeDeadlines();  // Call when the log clock has changed.
  std::optional<base::MonotonicTime> NextDeadline() const;

  // See Shard.
  GroupWatcher* watcher() const { return watcher_; }
  void set_watcher(GroupWatcher* watcher) { watcher_ = watcher; }
  void CollectChanges();
  std::vector<GroupId> TakeChanges();

 private:
  struct Slot {
    std::unique_ptr<Group> group;
    bool touched = false;
    bool flush_due = false;
    bool awake = false;
    bool stuck = false;
    bool leads = false;
    bool has_changed = false;  // It is in changed_.
    bool is_leaving = false;   // LeaveGroup() waits for an answer.
    size_t waiting_bytes = 0;
    // The log time at which the group must be called, and the earliest time on this node's clock at
    // which log time can reach it.
    std::optional<raft::LogTime> deadline;
    std::optional<base::MonotonicTime> deadline_at;
    std::optional<base::MonotonicTime> pump_deadline;
  };

  void Record(Slot& slot);
  void SetDeadline(Slot& slot, raft::LogTime deadline);

  const base::Clock* const clock_;
  const absl::Duration tick_;
  absl::btree_map<GroupId, Slot> groups_;
  WorkList<GroupId> touched_;
  WorkList<GroupId> to_flush_;
  absl::btree_set<GroupId> awake_;
  absl::btree_set<GroupId> stuck_;
  DeadlineQueue<GroupId> deadlines_;
  DeadlineQueue<GroupId> pump_deadlines_;
  base::MonotonicTime next_tick_;
  size_t waiting_bytes_ = 0;
  uint64_t role_changes_ = 0;
  GroupWatcher* watcher_ = nullptr;
  bool collects_changes_ = false;
  std::vector<GroupId> changed_;
};

}  // namespace warren::replication
