// The life of entry files: recovery, creation by a retirement, and removal.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/status_macros.h"
#include "raft/codec.h"
#include "replication/log/engine_impl.h"

namespace warren::log {
namespace {

// Consecutive entries get a file if they fill this part of a segment. That limits the number of
// syncs in one retirement, however many groups there are.
constexpr uint32_t kEntryFilesPerSegmentMax = 128;
// The size of each read of a file that may have returned.
constexpr uint64_t kReturnedEntriesMax = 4096;
constexpr size_t kReturnedBytesMax = size_t{1} << 20;

// Returns those of the `indexes` that the file has intact and with a payload.
absl::StatusOr<base::IntervalSet> FindPayloads(const EntryFileDirectory& directory,
                                               const EntryFile& file, const GroupState& group,
                                               const base::IntervalSet& indexes) {
  base::IntervalSet found;
  raft::Index index = file.first;
  while (const auto run = indexes.NextRun(index.value())) {
    index = raft::Index(run->first);
    if (index > file.last) break;
    const raft::Index last =
        std::min({raft::Index(run->last), file.last, index + (kReturnedEntriesMax - 1)});
    const auto read = directory.Read(file, index, last, kReturnedBytesMax);
    if (!read.ok() && !absl::IsDataLoss(read.status())) return read.status();
    for (const base::Bytes& encoded : read.value_or(std::vector<base::Bytes>(1))) {
      const absl::StatusOr<raft::Entry> entry = raft::DecodeEntry(group.id(), index, encoded);
      if (entry.ok() && !entry->payload.empty() && entry->id.term == group.TermAt(index)) {
        found.Insert(index.value());
      }
      index = index + 1;
    }
  }
  return found;
}

}  // namespace

bool LogEngine::Impl::UsesFiles(const GroupState& group) const {
  return platform_.uses_files && group.snapshot() != nullptr &&
         platform_.uses_files(*group.snapshot());
}

absl::Status LogEngine::Impl::OpenEntryFiles() {
  WARREN_ASSIGN_OR_RETURN(const std::vector<EntryFile> files, file_directory_.List());
  for (const EntryFile& file : files) {
    const bool is_incomplete = file.segment > opening_->retired;  // Its retirement was interrupted.
    WARREN_RETURN_IF_ERROR(is_incomplete ? file_directory_.Remove(file) : absl::OkStatus());
    if (is_incomplete) continue;
    stats_.entry_file_bytes_on_disk += file.bytes;
    AddEntryFile(file, FrameNo());
  }
  for (const auto& [no, group] : groups_.groups()) {
    group->uses_files = UsesFiles(*group);
    WARREN_RETURN_IF_ERROR(ReturnToEntryFiles(*group));
    DropDeadEntryFiles(*group, FrameNo());
    const uint64_t lost = group->LoseWithoutFile();
    if (lost == 0) continue;
    platform_.logger.Error(
        "log.stream_file_missing",
        {{"directory", config_.directory}, {"group", group->id().value()}, {"entries", lost}});
  }
  return absl::OkStatus();
}

// Returns the live entries in the range of a file whose current copy is empty, and is not in a
// file.
absl::StatusOr<base::IntervalSet> LogEngine::Impl::FindReplacements(const GroupState& group) const {
  base::IntervalSet covered;
  for (const EntryFile& file : group.entry_files.files()) {
    covered.InsertRange(file.first.value(), file.last.value());
  }
  covered.IntersectWith(group.snapshot()->live);
  covered.Subtract(group.missing());
  base::IntervalSet in_store = covered;
  in_store.Subtract(group.entry_files.indexes());
  base::IntervalSet replaced;
  group.places().ForEachUpTo(FrameNo(raft::kOrdinalMax),
                             [&](raft::Index index, const EntryLocation& place) {
                               if (!covered.Contains(index.value())) return;
                               in_store.Erase(index.value());
                               if (place.bytes == raft::kEntryHeaderBytes)
                                 replaced.Insert(index.value());
                             });
  const auto note = [&replaced](raft::Index index, const base::Bytes& encoded) {
    if (encoded.size() == raft::kEntryHeaderBytes) replaced.Insert(index.value());
    return true;
  };
  for (const base::IntervalSet::Run& run : in_store.Runs()) {
    absl::Status read =
        store_->Read(group.no(), raft::Index(run.first), raft::Index(run.last), note);
    if (!read.ok() && !absl::IsDataLoss(read)) return read;
  }
  return replaced;
}

// A group may replace the entries that no replica has by empty ones. If their file was put back, it
// has the only copy, and must not be removed as unneeded.
absl::Status LogEngine::Impl::ReturnToEntryFiles(GroupState& group) {
  const std::vector<EntryFile>& files = group.entry_files.files();
  if (files.empty() || group.snapshot() == nullptr) return absl::OkStatus();
  WARREN_ASSIGN_OR_RETURN(base::IntervalSet replaced, FindReplacements(group));
  for (auto file = files.rbegin(); file != files.rend() && !replaced.empty(); ++file) {
    WARREN_ASSIGN_OR_RETURN(const base::IntervalSet found,
                            FindPayloads(file_directory_, *file, group, replaced));
    replaced.EraseRange(file->first.value(),
                        file->last.value());  // Older files do not count there.
    if (found.empty()) continue;
    group.ReturnToFiles(found);
    platform_.logger.Info("log.stream_file_returned",
                          {{"file", file_directory_.PathOf(*file)}, {"entries", found.size()}});
  }
  return absl::OkStatus();
}

void LogEngine::Impl::AddEntryFile(const EntryFile& file, FrameNo frame) {
  if (GroupState* const group = groups_.Find(file.group); group != nullptr) {
    group->entry_files.Add(file);
  } else {
    dead_files_.push_back({.file = file, .frame = frame});
  }
}

void LogEngine::Impl::DropDeadEntryFiles(GroupState& group, FrameNo frame) {
  if (group.snapshot() == nullptr) return;
  for (const EntryFile& file : group.entry_files.KeepOnly(group.snapshot()->live)) {
    dead_files_.push_back({.file = file, .frame = frame});
  }
}

// If the store fails afterwards, the next start may find the move completed all the same. So the
// files stay, and the next attempt uses them.
absl::Status LogEngine::Impl::WriteEntryFiles(Retirement& retirement) {
  const size_t bytes_min = config_.segment_bytes / kEntryFilesPerSegmentMax;
  for (const FileRun& run : SelectFileRuns(retirement, bytes_min)) {
    const auto contains_run = [&run](const EntryFile& file) {
      return file.group == run.file.group && file.first <= run.file.first &&
             file.last >= run.file.last;
    };
    if (std::any_of(new_files_.begin(), new_files_.end(), contains_run)) continue;
    WARREN_RETURN_IF_ERROR(WriteFileRun(run, file_directory_, supply_.caching(), retirement));
    new_files_.push_back(run.file);
    const absl::MutexLock lock(&mutex_);
    stats_.entry_file_bytes_written += run.file.bytes;
    stats_.entry_file_bytes_on_disk += run.file.bytes;
  }
  return file_directory_.Sync();
}

// Needs no write, so it works on a full disk. Removes about as much as a retirement adds, so that
// neither has to wait long for the other.
bool LogEngine::Impl::RemoveDeadEntryFiles() {
  uint64_t removed_bytes = 0;
  while (removed_bytes < config_.segment_bytes) {
    EntryFile file;
    {
      const absl::MutexLock lock(&mutex_);
      if (dead_files_.empty()) break;
      const bool is_durable = dead_files_.front().frame <= rounds_.synced();
      if (!is_durable && !Has<PlantedBug::kEntryFileRemovedEarly>()) break;
      file = dead_files_.front().file;
      dead_files_.pop_front();
      stats_.entry_file_bytes_on_disk -= file.bytes;
    }
    removed_bytes += file.bytes;
    if (const absl::Status removed = file_directory_.Remove(file); !removed.ok()) {
      platform_.logger.Warning("log.stream_file_not_removed", {{"error", removed.ToString()}});
    }
  }
  return removed_bytes > 0;
}

}  // namespace warren::log
