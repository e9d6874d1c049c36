#include "replication/host/removed_groups.h"

#include <memory>
#include <utility>

#include "base/bytes.h"
#include "base/status_macros.h"

namespace warren::replication {
namespace {

constexpr uint64_t kLost = uint64_t{1} << 63;  // Above the numbers of all groups.

// Returns the number that marks a group as one in memory. No group has such a number: they are
// consecutive from 1, or from 2^62 on if a node has assigned them without a majority.
uint64_t MemoryMarkOf(GroupId group) {
  constexpr uint64_t kRange = uint64_t{1} << 60;
  return (group.value() < kRange ? 2 : 3) * kRange + group.value() % kRange;
}

}  // namespace

// kNodeGroup is created before all other groups. So if it is missing, others may be missing, too.
// If damage may have destroyed groups, the log's recovery has marked kNodeGroup as amnesiac.
absl::Status RemovedGroups::Open(log::LogStore* log, const log::RecoveredGroup* found,
                                 Start start) {
  const absl::MutexLock lock(&mutex_);
  log_ = log;
  const bool has_lost = found == nullptr ? start == Start::kLater : found->hard_state.amnesiac;
  if (found == nullptr) {
    raft::Recovered first;
    first.hard_state.amnesiac = has_lost;
    WARREN_RETURN_IF_ERROR(log_->Create(kNodeGroup, first, {}));
  } else if (found->snapshot != nullptr) {
    version_ = found->snapshot->last.id.index;
    WARREN_ASSIGN_OR_RETURN(gone_, base::IntervalSet::Deserialize(found->snapshot->state.view()),
                            "the list of removed groups");
  }
  if (has_lost) gone_.InsertRange(kLost, base::IntervalSet::kPositionMax);
  return absl::OkStatus();
}

bool RemovedGroups::Holds(GroupId group) const {
  const absl::MutexLock lock(&mutex_);
  return !base::IsPlanted<HostBug::kGroupRevived>(bug_) && gone_.Contains(group.value());
}

bool RemovedGroups::MayHaveLost(GroupId group) const {
  const absl::MutexLock lock(&mutex_);
  return gone_.Contains(kLost + group.value());
}

bool RemovedGroups::IsNew(GroupId group) const {
  const absl::MutexLock lock(&mutex_);
  return !first_new_.IsNone() && group >= first_new_ && !gone_.Contains(kLost + group.value());
}

void RemovedGroups::SetFirstNew(GroupId first) {
  const absl::MutexLock lock(&mutex_);
  first_new_ = first;
  const uint64_t found = gone_.EraseRange(kLost + first.value(), base::IntervalSet::kPositionMax);
  // If the log has no room now, the change is stored when the next removal is recorded.
  if (found > 0) Write(gone_).IgnoreError();
}

absl::Status RemovedGroups::RecordRemoved(GroupId group) {
  const absl::MutexLock lock(&mutex_);
  if (!removed_at_restart_.Contains(group.value())) WARREN_RETURN_IF_ERROR(WriteWith(group));
  removed_at_restart_.Erase(group.value());
  removed_at_restart_.Erase(MemoryMarkOf(group));
  gone_.Erase(MemoryMarkOf(group));
  gone_.Insert(group.value());
  return absl::OkStatus();
}

absl::Status RemovedGroups::RecordRemovedAtRestart(GroupId group) {
  const absl::MutexLock lock(&mutex_);
  if (removed_at_restart_.Contains(group.value())) return absl::OkStatus();
  base::IntervalSet gone = gone_;
  gone.Insert(group.value());
  gone.Insert(MemoryMarkOf(group));
  WARREN_RETURN_IF_ERROR(Write(std::move(gone)));
  removed_at_restart_.Insert(group.value());
  removed_at_restart_.Insert(MemoryMarkOf(group));
  return absl::OkStatus();
}

absl::Status RemovedGroups::KeepAtRestart(GroupId group) {
  const absl::MutexLock lock(&mutex_);
  if (!removed_at_restart_.Contains(group.value())) return absl::OkStatus();
  removed_at_restart_.Erase(group.value());
  removed_at_restart_.Erase(MemoryMarkOf(group));
  absl::Status written = Write(gone_);
  if (written.ok()) return written;
  removed_at_restart_.Insert(group.value());
  removed_at_restart_.Insert(MemoryMarkOf(group));
  return written;
}

// If the log has no room now, the change is stored when the next removal is recorded.
void RemovedGroups::NoteReplicaElsewhere(GroupId group) {
  const absl::MutexLock lock(&mutex_);
  if (!gone_.Contains(group.value()) || !gone_.Contains(MemoryMarkOf(group))) return;
  gone_.Erase(MemoryMarkOf(group));
  gone_.Erase(group.value());
  gone_.Insert(kLost + group.value());
  Write(gone_).IgnoreError();
}

absl::Status RemovedGroups::RecordLost(GroupId group) {
  const absl::MutexLock lock(&mutex_);
  const GroupId lost(kLost + group.value());
  if (gone_.Contains(lost.value())) return absl::OkStatus();
  WARREN_RETURN_IF_ERROR(WriteWith(lost));
  gone_.Insert(lost.value());
  return absl::OkStatus();
}

void RemovedGroups::Add(GroupId group) {
  const absl::MutexLock lock(&mutex_);
  gone_.Erase(MemoryMarkOf(group));
  gone_.Insert(group.value());
}

// Writes all recorded groups and `group`.
absl::Status RemovedGroups::WriteWith(GroupId group) {
  base::IntervalSet gone = gone_;
  gone.Insert(group.value());
  return Write(std::move(gone));
}

// Writes `gone` and the groups that are removed at the next start.
absl::Status RemovedGroups::Write(base::IntervalSet gone) {
  gone.UnionWith(removed_at_restart_);
  auto snapshot = std::make_shared<raft::Snapshot>();
  snapshot->last = {.id = {.index = version_ + 1, .term = raft::Term(1)}, .time = {}};
  snapshot->terms = raft::TermRuns(snapshot->last.id);
  snapshot->membership.voters.Insert(NodeId(1));  // Every snapshot must have members.
  snapshot->state = base::Bytes::Adopt(gone.Serialize());
  log::Write write;
  write.group = kNodeGroup;
  write.hard_state = raft::HardState();  // Not amnesiac: `gone` contains the lost groups.
  write.install = std::move(snapshot);
  write.is_urgent = true;  // Groups in memory can be created while the disk hangs.
  WARREN_RETURN_IF_ERROR(log_->Submit(std::move(write)));
  version_ = version_ + 1;
  return absl::OkStatus();
}

}  // namespace warren::replication
