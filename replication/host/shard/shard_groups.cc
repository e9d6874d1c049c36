#include "replication/host/shard/shard_groups.h"

#include <algorithm>

namespace warren::replication {

void ShardGroups::Add(std::unique_ptr<Group> group) {
  const GroupId id = group->group();
  groups_[id].group = std::move(group);
  ++role_changes_;
}

void ShardGroups::Erase(GroupId id) {
  const auto found = groups_.find(id);
  Slot& slot = found->second;
  waiting_bytes_ -= slot.waiting_bytes;
  deadlines_.Set(id, slot.deadline_at, std::nullopt);
  pump_deadlines_.Set(id, slot.pump_deadline, std::nullopt);
  awake_.erase(id);
  stuck_.erase(id);
  groups_.erase(found);
  if (collects_changes_) changed_.push_back(id);
  if (watcher_ != nullptr) watcher_->OnChanged(id);
}

bool ShardGroups::SetLeaving(GroupId id, bool is_leaving) {
  const auto found = groups_.find(id);
  return found == groups_.end() || std::exchange(found->second.is_leaving, is_leaving);
}

void ShardGroups::PumpTouched() {
  touched_.TakeEach([this](GroupId id) {
    const auto found = groups_.find(id);
    if (found == groups_.end()) return;
    Slot& slot = found->second;
    slot.touched = false;
    slot.group->Pump();
    if (!std::exchange(slot.flush_due, true)) to_flush_.Add(id);
    Record(slot);
  });
}

void ShardGroups::Flush() {
  to_flush_.TakeEach([this](GroupId id) {
    const auto found = groups_.find(id);
    if (found == groups_.end()) return;
    found->second.flush_due = false;
    found->second.group->Flush();
  });
}

// Updates what is recorded about the group: its deadlines, memory and lists.
void ShardGroups::Record(Slot& slot) {
  Group& group = *slot.group;
  const GroupId id = group.group();
  if (watcher_ != nullptr) watcher_->OnChanged(id);
  if (collects_changes_ && !std::exchange(slot.has_changed, true)) changed_.push_back(id);
  if (const bool awake = group.WantsTick(); awake != slot.awake) {
    slot.awake = awake;
    if (awake) {
      if (awake_.empty() && stuck_.empty()) next_tick_ = clock_->Now() + tick_;
      awake_.insert(id);
    } else {
      awake_.erase(id);
    }
  }
  if (const bool stuck = group.IsStuck(); stuck != slot.stuck) {
    slot.stuck = stuck;
    if (stuck) {
      stuck_.insert(id);
    } else {
      stuck_.erase(id);
    }
  }
  if (std::exchange(slot.leads, group.leads()) != group.leads()) ++role_changes_;
  waiting_bytes_ += group.waiting_bytes() - slot.waiting_bytes;
  slot.waiting_bytes = group.waiting_bytes();
  // A deadline that has moved to a later time is not updated: one early call costs less than
  // searching for its entry each time.
  const std::optional<raft::LogTime> next = group.NextDeadline();
  if (next && (!slot.deadline || *next < *slot.deadline)) SetDeadline(slot, *next);
  pump_deadlines_.Set(id, slot.pump_deadline, group.NextPump());
}

// Log time may be slower than real time but not faster. So the group is called in time or too
// early.
void ShardGroups::SetDeadline(Slot& slot, raft::LogTime deadline) {
  constexpr uint64_t kFar = 86'400'000'000;  // A day, in microseconds.
  const raft::LogTime now = slot.group->Clock();
  const uint64_t left = deadline > now ? std::min(deadline - now, kFar) : 0;
  slot.deadline = deadline;
  deadlines_.Set(slot.group->group(), slot.deadline_at, clock_->Now() + absl::Microseconds(left));
}

void ShardGroups::Tick() {
  const base::MonotonicTime now = clock_->Now();
  if ((awake_.empty() && stuck_.empty()) || now < next_tick_) return;
  // Only one tick after a pause: missed ticks say nothing about the other members.
  next_tick_ = now + tick_;
  const std::vector<GroupId> awake(awake_.begin(), awake_.end());
  for (const GroupId id : awake) groups_.at(id).group->Tick();
  // The log may be full of the writes of other shards, whose completions this shard does not get.
  TouchStuck();
}

void ShardGroups::MeetDeadlines(base::MonotonicTime now) {
  while (const auto id = deadlines_.TakeDue(now)) {
    Slot& slot = groups_.at(*id);
    slot.deadline.reset();
    slot.deadline_at.reset();
    slot.group->OnDeadline();
    Touch(*id);
  }
  while (const auto id = pump_deadlines_.TakeDue(now)) {
    groups_.at(*id).pump_deadline.reset();
    Touch(*id);
  }
}

void ShardGroups::RecomputeDeadlines() {
  for (auto& [id, slot] : groups_) {
    if (slot.deadline.has_value()) SetDeadline(slot, *slot.deadline);
  }
}

std::optional<base::MonotonicTime> ShardGroups::NextDeadline() const {
  const bool needs_tick = !awake_.empty() || !stuck_.empty();
  return base::Earliest({needs_tick ? std::optional(next_tick_) : std::nullopt, deadlines_.Next(),
                         pump_deadlines_.Next()});
}

void ShardGroups::CollectChanges() {
  collects_changes_ = true;
  for (auto& [id, slot] : groups_) {
    if (!std::exchange(slot.has_changed, true)) changed_.push_back(id);
  }
}

std::vector<GroupId> ShardGroups::TakeChanges() {
  for (const GroupId id : changed_) {
    if (const auto found = groups_.find(id); found != groups_.end())
      found->second.has_changed = false;
  }
  return std::exchange(changed_, {});
}

}  // namespace warren::replication
