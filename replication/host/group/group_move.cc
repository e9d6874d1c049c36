// Group: the move of its log from memory to disk, while it serves clients.
//
// From the beginning of the move, all writes go to the disk. The entries that the snapshot requires
// follow between them, one write at a time, and are read from memory until then. If the node stops
// earlier, the group counts as removed, like any group in memory.
#include <iterator>
#include <utility>
#include <vector>

#include "absl/status/status.h"

#include "base/status_macros.h"
#include "replication/host/group/group.h"

namespace warren::replication {

bool Group::MoveToDisk() {
  if (storage_ == Storage::kOnDisk) return true;
  if (!IsRunning() || removed_) return false;
  ports_->Touch(id_);
  if (storage_ != Storage::kInMemory || writes_.IsStuck()) return false;
  const absl::Status begun = BeginMove();
  if (!begun.ok() && !absl::IsResourceExhausted(begun)) Fail(begun);
  return false;
}

// Changes nothing if it fails.
absl::Status Group::BeginMove() {
  WARREN_ASSIGN_OR_RETURN(const log::RecoveredGroup found, ports_->log().Describe(id_));
  std::vector<raft::Entry> tail;
  if (found.last.index > found.base.id.index) {
    WARREN_ASSIGN_OR_RETURN(
        tail, ports_->log().Read(id_, found.base.id.index + 1, found.last.index, SIZE_MAX));
  }
  WARREN_RETURN_IF_ERROR(ports_->log().BeginMoveToDisk(id_));
  writes_.PushSubmitted({});
  for (std::vector<raft::Entry>& piece : CutToSize(std::move(tail))) {
    PendingWrite pending;
    pending.write.group = id_;
    pending.write.entries = std::move(piece);
    writes_.Push(std::move(pending));
  }
  storage_ = Storage::kMovingBetweenWrites;
  return absl::OkStatus();
}

// Requires: no write waits. A waiting snapshot could make the copied entries dead.
absl::Status Group::ContinueMove() {
  WARREN_ASSIGN_OR_RETURN(const log::RecoveredGroup found, ports_->log().Describe(id_));
  if (found.missing.empty()) {
    // This record is durable no earlier than the entries, and no later than a change of members.
    const absl::Status kept = ports_->KeepAtRestart(id_);
    if (!kept.ok()) return absl::IsResourceExhausted(kept) ? absl::OkStatus() : kept;
    ports_->log().FinishMoveToDisk(id_);
    storage_ = Storage::kOnDisk;
    snapshots_.Want();  // New members need the history, which snapshots in memory lack.
    Log().Info("group.moved_to_disk");
    return absl::OkStatus();
  }
  PendingWrite pending;
  pending.write.group = id_;
  pending.is_of_move = true;
  size_t bytes = 0;
  for (auto run = found.missing.NextRun(0); run.has_value() && bytes < config_.write_bytes_max;
       run = found.missing.NextRun(pending.write.bodies.back().id.index.value() + 1)) {
    WARREN_ASSIGN_OR_RETURN(std::vector<raft::Entry> entries,
                            ports_->log().Read(id_, raft::Index(run->first), raft::Index(run->last),
                                               config_.write_bytes_max - bytes));
    const size_t first_bytes = raft::AccountedBytes(entries.front());
    if (bytes > 0 && bytes + first_bytes > config_.write_bytes_max) break;
    for (const raft::Entry& entry : entries) bytes += raft::AccountedBytes(entry);
    std::move(entries.begin(), entries.end(), std::back_inserter(pending.write.bodies));
  }
  writes_.Push(std::move(pending));
  storage_ = Storage::kMovingWrite;
  return writes_.Submit(ports_->log());
}

}  // namespace warren::replication
