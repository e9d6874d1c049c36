// SplitLog: combines the log on disk and the log in memory.
#pragma once

#include <span>
#include <vector>

#include "replication/log/log_store.h"
#include "replication/log/memory/memory_log.h"

namespace warren::log {

// Forwards each call to the log that stores the group. This is determined when the group is
// created, until BeginMoveToDisk(). This costs one lookup per call, but nothing on nodes without
// groups in memory.
//
// Requires: a group is created by one thread at a time. Shards ensure that. Thread safety: any
// thread.
class SplitLog final : public LogStore {
 public:
  // Borrows both.
  SplitLog(LogStore* disk, MemoryLog* memory) : disk_(disk), memory_(memory) {}

  absl::Status Create(raft::GroupId group, const raft::Recovered& first,
                      raft::WriteTicket ticket) override;
  absl::Status CreateInMemory(raft::GroupId group, const raft::Recovered& first,
                              raft::WriteTicket ticket) override;
  absl::Status BeginMoveToDisk(raft::GroupId group) override;
  void FinishMoveToDisk(raft::GroupId group) override { memory_->Forget(group); }
  absl::Status Destroy(raft::GroupId group, raft::WriteTicket ticket) override;
  absl::Status Submit(Write&& write) override;
  absl::StatusOr<std::vector<raft::Entry>> Read(raft::GroupId group, raft::Index first,
                                                raft::Index last, size_t bytes_max) override;
  absl::StatusOr<std::vector<raft::Entry>> ReadSparse(
      raft::GroupId group, std::span<const raft::Index> indexes) override;
  absl::StatusOr<RecoveredGroup> Describe(raft::GroupId group) override;
  LogStats GetStats() override;
  DiskSpace GetDiskSpace() const override { return disk_->GetDiskSpace(); }
  void WantDiskSpace(bool wanted) override { disk_->WantDiskSpace(wanted); }

 private:
  LogStore& HomeOf(raft::GroupId group) {
    if (memory_->TakesWrites(group)) return *memory_;
    return *disk_;
  }

  LogStore* const disk_;
  MemoryLog* const memory_;
};

}  // namespace warren::log
