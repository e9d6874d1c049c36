// The life of stream files: recovery, creation by a retirement, and removal.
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
// syncs in one retirement, however many streams there are.
constexpr uint32_t kStreamFilesPerSegmentMax = 128;
// The size of each read of a file that may have returned.
constexpr uint64_t kReturnedEntriesMax = 4096;
constexpr size_t kReturnedBytesMax = size_t{1} << 20;

// Returns those of the `indexes` that the file has intact and with a payload.
absl::StatusOr<base::IntervalSet> FindPayloads(const StreamDirectory& directory,
                                               const StreamFile& file, const GroupState& group,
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

bool LogEngine::Impl::IsStream(const GroupState& group) const {
  return platform_.is_stream && group.snapshot() != nullptr &&
         platform_.is_stream(*group.snapshot());
}

absl::Status LogEngine::Impl::OpenStreamFiles() {
  WARREN_ASSIGN_OR_RETURN(const std::vector<StreamFile> files, stream_directory_.List());
  for (const StreamFile& file : files) {
    const bool is_incomplete = file.segment > retired_;  // Its retirement was interrupted.
    WARREN_RETURN_IF_ERROR(is_incomplete ? stream_directory_.Remove(file) : absl::OkStatus());
    if (is_incomplete) continue;
    stats_.stream_bytes_on_disk += file.bytes;
    AddStreamFile(file, FrameNo());
  }
  for (const auto& [no, group] : groups_.groups()) {
    group->is_stream = IsStream(*group);
    WARREN_RETURN_IF_ERROR(ReturnToStreamFiles(*group));
    DropDeadStreamFiles(*group, FrameNo());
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
  for (const StreamFile& file : group.stream_files.files()) {
    covered.InsertRange(file.first.value(), file.last.value());
  }
  covered.IntersectWith(group.snapshot()->live);
  covered.Subtract(group.missing());
  base::IntervalSet in_store = covered;
  in_store.Subtract(group.stream_files.indexes());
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

// A stream replaces the entries that no replica has by empty ones. If their file was put back, it
// has the only copy, and must not be removed as unneeded.
absl::Status LogEngine::Impl::ReturnToStreamFiles(GroupState& group) {
  const std::vector<StreamFile>& files = group.stream_files.files();
  if (files.empty() || group.snapshot() == nullptr) return absl::OkStatus();
  WARREN_ASSIGN_OR_RETURN(base::IntervalSet replaced, FindReplacements(group));
  for (auto file = files.rbegin(); file != files.rend() && !replaced.empty(); ++file) {
    WARREN_ASSIGN_OR_RETURN(const base::IntervalSet found,
                            FindPayloads(stream_directory_, *file, group, replaced));
    replaced.EraseRange(file->first.value(),
                        file->last.value());  // Older files do not count there.
    if (found.empty()) continue;
    group.ReturnToFiles(found);
    platform_.logger.Info("log.stream_file_returned",
                          {{"file", stream_directory_.PathOf(*file)}, {"entries", found.size()}});
  }
  return absl::OkStatus();
}

void LogEngine::Impl::AddStreamFile(const StreamFile& file, FrameNo frame) {
  if (GroupState* const group = groups_.Find(file.group); group != nullptr) {
    group->stream_files.Add(file);
  } else {
    dead_files_.push_back({.file = file, .frame = frame});
  }
}

void LogEngine::Impl::DropDeadStreamFiles(GroupState& group, FrameNo frame) {
  if (group.snapshot() == nullptr) return;
  for (const StreamFile& file : group.stream_files.KeepOnly(group.snapshot()->live)) {
    dead_files_.push_back({.file = file, .frame = frame});
  }
}

// If the store fails afterwards, the next start may find the move completed all the same. So the
// files stay, and the next attempt uses them.
absl::Status LogEngine::Impl::WriteStreamFiles(Retirement& retirement) {
  const size_t bytes_min = config_.segment_bytes / kStreamFilesPerSegmentMax;
  for (const StreamRun& run : SelectStreamRuns(retirement, bytes_min)) {
    const auto contains_run = [&run](const StreamFile& file) {
      return file.group == run.file.group && file.first <= run.file.first &&
             file.last >= run.file.last;
    };
    if (std::any_of(new_files_.begin(), new_files_.end(), contains_run)) continue;
    WARREN_RETURN_IF_ERROR(WriteStreamRun(run, stream_directory_, files_->caching(), retirement));
    new_files_.push_back(run.file);
    const absl::MutexLock lock(&mutex_);
    stats_.stream_bytes_written += run.file.bytes;
    stats_.stream_bytes_on_disk += run.file.bytes;
  }
  return stream_directory_.Sync();
}

// Needs no write, so it works on a full disk. Removes about as much as a retirement adds, so that
// neither has to wait long for the other.
bool LogEngine::Impl::RemoveDeadStreamFiles() {
  uint64_t removed_bytes = 0;
  while (removed_bytes < config_.segment_bytes) {
    StreamFile file;
    {
      const absl::MutexLock lock(&mutex_);
      if (dead_files_.empty()) break;
      const bool is_durable = dead_files_.front().frame <= synced_;
      if (!is_durable && !Has<PlantedBug::kStreamFileRemovedEarly>()) break;
      file = dead_files_.front().file;
      dead_files_.pop_front();
      stats_.stream_bytes_on_disk -= file.bytes;
    }
    removed_bytes += file.bytes;
    if (const absl::Status removed = stream_directory_.Remove(file); !removed.ok()) {
      platform_.logger.Warning("log.stream_file_not_removed", {{"error", removed.ToString()}});
    }
  }
  return removed_bytes > 0;
}

}  // namespace warren::log
