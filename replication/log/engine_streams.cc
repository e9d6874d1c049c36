// The life of stream files: recovery, creation by a retirement, and removal.
#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "replication/log/engine_impl.h"

namespace warren::log {
namespace {

// Consecutive entries get a file if they fill this part of a segment. That limits the number of
// syncs in one retirement, however many streams there are.
constexpr uint32_t kStreamFilesPerSegmentMax = 128;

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
    DropDeadStreamFiles(*group, FrameNo());
    const uint64_t lost = group->LoseInFiles(group->stream_files.IndexesWithoutFile());
    if (lost == 0) continue;
    platform_.logger.Error(
        "log.stream_file_missing",
        {{"directory", config_.directory}, {"group", group->id().value()}, {"entries", lost}});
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
