#include "replication/log/memory/split_log.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"

namespace warren::log {
namespace {

absl::Status Elsewhere(raft::GroupId group, const char* where) {
  return absl::AlreadyExistsError(
      absl::StrCat("log: group ", group.value(), " already exists, ", where));
}

}  // namespace

absl::Status SplitLog::Create(raft::GroupId group, const raft::Recovered& first,
                              raft::WriteTicket ticket) {
  if (memory_->Holds(group)) return Elsewhere(group, "in memory");
  return disk_->Create(group, first, ticket);
}

absl::Status SplitLog::CreateInMemory(raft::GroupId group, const raft::Recovered& first,
                                      raft::WriteTicket ticket) {
  if (disk_->Describe(group).ok()) return Elsewhere(group, "on disk");
  return memory_->Create(group, first, ticket);
}

absl::Status SplitLog::BeginMoveToDisk(raft::GroupId group) {
  WARREN_ASSIGN_OR_RETURN(const RecoveredGroup found, memory_->Describe(group));
  WARREN_RETURN_IF_ERROR(disk_->Create(group, ToRecovered(found), {}));
  memory_->Freeze(group);
  return absl::OkStatus();
}

absl::Status SplitLog::Destroy(raft::GroupId group, raft::WriteTicket ticket) {
  WARREN_RETURN_IF_ERROR(HomeOf(group).Destroy(group, ticket));
  if (memory_->Holds(group)) memory_->Forget(group);  // It was moving.
  return absl::OkStatus();
}

absl::Status SplitLog::Submit(Write&& write) {
  LogStore& home = HomeOf(write.group);
  return home.Submit(std::move(write));
}

absl::StatusOr<std::vector<raft::Entry>> SplitLog::Read(raft::GroupId group, raft::Index first,
                                                        raft::Index last, size_t bytes_max) {
  if (memory_->Holds(group)) {
    auto entries = memory_->Read(group, first, last, bytes_max);
    if (entries.ok() || memory_->TakesWrites(group)) return entries;
  }
  return disk_->Read(group, first, last, bytes_max);
}

absl::StatusOr<std::vector<raft::Entry>> SplitLog::ReadSparse(
    raft::GroupId group, std::span<const raft::Index> indexes) {
  if (!memory_->Holds(group)) return disk_->ReadSparse(group, indexes);
  auto entries = memory_->ReadSparse(group, indexes);
  if (entries.ok() || memory_->TakesWrites(group)) return entries;
  std::vector<raft::Entry> of_both;
  for (const raft::Index index : indexes) {
    WARREN_ASSIGN_OR_RETURN(std::vector<raft::Entry> one, Read(group, index, index, SIZE_MAX));
    of_both.push_back(std::move(one.front()));
  }
  return of_both;
}

absl::StatusOr<RecoveredGroup> SplitLog::Describe(raft::GroupId group) {
  return HomeOf(group).Describe(group);
}

LogStats SplitLog::GetStats() {
  LogStats stats = disk_->GetStats();
  const LogStats memory = memory_->GetStats();
  stats.memory_groups = memory.memory_groups;
  stats.memory_bytes = memory.memory_bytes;
  return stats;
}

}  // namespace warren::log
