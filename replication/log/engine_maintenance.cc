#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "replication/log/engine_impl.h"

namespace warren::log {
namespace {

// Number of groups and entries that a retirement processes while it holds the lock: about a
// millisecond.
constexpr size_t kCaptureSlice = 4096;

}  // namespace

// The most urgent work comes first: preparing space for writes, then protecting data, then freeing
// space.
bool LogEngine::Impl::Maintain() {
  if (HasFailed()) return false;
  if (WatchSpace() || PrepareNext() || WriteWatermark()) return true;
  const bool removed = RemoveDeadEntryFiles();
  if (retirement_.has_value()) return FinishRetirement() || removed;
  if (BeginFreeingSpace() || HintRetirement() || BeginRetirement() || removed) return true;
  return !platform_.compacts_by_itself && CompactStore();
}

bool LogEngine::Impl::CompactStore() {
  const absl::StatusOr<bool> compacted = store_->Compact(/*all=*/false);
  if (!compacted.ok()) {
    platform_.logger.Warning("log.compaction_failed", {{"error", compacted.status().ToString()}});
    return false;
  }
  return *compacted;
}

bool LogEngine::Impl::PrepareNext() {
  Urgency urgency = Urgency::kAheadOfTime;
  {
    // While a retirement is due, its file will be the next segment.
    const absl::MutexLock lock(&mutex_);
    if (segments_.full() > config_.segments_kept || RetirementsNeedTheSpace()) return false;
    if (segments_.size() == 0) urgency = Urgency::kWriteWaits;  // A new node.
  }
  const absl::StatusOr<bool> made =
      supply_.Prepare(urgency, [this] { At(LogStep::kRecycle, Moment::kBefore); });
  if (!made.ok()) Fail(made.status());
  if (made.value_or(false)) At(LogStep::kRecycle, Moment::kAfter);
  return made.value_or(false);
}

// ---- Retirement

bool LogEngine::Impl::BeginFreeingSpace() {
  const base::MonotonicTime now = platform_.clock->Now();
  if (relief_.IsRecent(now)) return false;
  const bool reclaims = IsReclaimDue(now);
  if (!reclaims && !wants_space_ && !short_of_space_) return false;
  std::vector<raft::GroupId> concerned;
  {
    const absl::MutexLock lock(&mutex_);
    const bool has_news = reclaims || relief_.HasNews(stats_.user_bytes);
    if (segments_.size() == 0 || !has_news) return false;
    relief_.Begin(now, segments_.newest(), stats_.user_bytes);
    for (const auto& [no, group] : groups_.groups()) {
      if (!group->places().empty()) concerned.push_back(group->id());
    }
  }
  leaves_segment_early_ = true;
  if (reclaims) {
    const absl::MutexLock lock(&mutex_);
    rounds_.Open().must_sync = true;  // The writer changes the segment only for a round.
  }
  if (!concerned.empty()) platform_.listener->OnRetirementNear(concerned);
  return true;
}

// Returns true once if many entries of the store have died, and the store has not learned that in
// the usual way.
bool LogEngine::Impl::IsReclaimDue(base::MonotonicTime now) {
  std::optional<SegmentNo> through;
  {
    const absl::MutexLock lock(&mutex_);
    if (segments_.size() > 0) through = relief_.TakeReclaim(now, segments_.newest());
  }
  if (!through || store_->GetStats().bytes_on_disk < ReclaimBytesMin()) return false;
  const absl::MutexLock lock(&mutex_);
  return segments_.oldest().segment->life.number <= *through;
}

// A retirement needs space before it frees any. So the last free bytes must not become segments,
// until those that existed when the disk became full have retired.
bool LogEngine::Impl::RetirementsNeedTheSpace() const {
  return short_of_space_ && segments_.full() > 0 &&
         relief_.Includes(segments_.oldest().segment->life.number) &&
         !relief_.Includes(segments_.newest());
}

bool LogEngine::Impl::IsRetirementDue() const {
  const base::MonotonicTime now = platform_.clock->Now();
  if (segments_.full() == 0 || now < next_retirement_.not_before) return false;
  // Without space for a new segment, the file of the oldest one must be reused.
  if (segments_.full() > config_.segments_kept || supply_.lacks_next()) return true;
  return relief_.IsDue(segments_.oldest().segment->life.number, now);
}

bool LogEngine::Impl::HintRetirement() {
  std::vector<raft::GroupId> concerned;
  {
    const absl::MutexLock lock(&mutex_);
    if (segments_.full() < config_.segments_kept || segments_.full() == 0) return false;
    const LiveSegments::Oldest oldest = segments_.oldest();
    if (oldest.segment->life.number <= next_retirement_.hinted) return false;
    next_retirement_.hinted = oldest.segment->life.number;
    for (const auto& [no, group] : groups_.groups()) {
      if (group->places().TouchesUpTo(oldest.last)) concerned.push_back(group->id());
    }
  }
  if (!concerned.empty()) platform_.listener->OnRetirementNear(concerned);
  return true;
}

bool LogEngine::Impl::BeginRetirement() {
  {
    const absl::MutexLock lock(&mutex_);
    if (!IsRetirementDue()) return false;
    const LiveSegments::Oldest oldest = segments_.oldest();
    At(LogStep::kRetire, Moment::kBefore);
    Retirement& retirement = retirement_.emplace();
    retirement.segment = oldest.segment;
    retirement.through = oldest.last;
    stats_.user_bytes_retired += oldest.user_bytes;
  }
  while (CaptureSlice(*retirement_)) {
  }
  return true;
}

// Captures a few groups at a time, so that other threads do not wait long for the lock. Each slice
// includes all writes before it. The last slice determines what must be durable before anything
// moves.
bool LogEngine::Impl::CaptureSlice(Retirement& retirement) {
  const absl::MutexLock lock(&mutex_);
  retirement.as_of = rounds_.latest();
  // The capture does not include later writes.
  rounds_.CloseLast();
  auto next = groups_.groups().upper_bound(retirement.captured);
  for (size_t looked_at = 0; next != groups_.groups().end(); ++next) {
    if (looked_at >= kCaptureSlice) return true;
    GroupState& group = *next->second;
    retirement.captured = next->first;
    ++looked_at;
    if (!MustCapture(group, retirement.through)) continue;
    CaptureRecord(group, retirement, platform_.bug);
    group.places().ForEachUpTo(
        retirement.through, [&](raft::Index index, const EntryLocation& place) {
          ++looked_at;
          const std::optional<LiveSegments::FramePlace> frame = segments_.Find(place.frame);
          if (frame.has_value()) CaptureEntry(group, index, place, frame->block, retirement);
        });
  }
  for (const GroupTable::Destroyed& gone : groups_.destroyed()) {
    if (gone.frame <= retirement.through) retirement.move.destroyed.push_back(gone.no);
  }
  retirement.move.log = {.log_id = log_id_,
                         .retired = retirement.segment->life.number,
                         .groups_last = groups_.last_given()};
  return false;
}

bool LogEngine::Impl::FinishRetirement() {
  {
    const absl::MutexLock lock(&mutex_);
    if (rounds_.synced() < retirement_->as_of) {
      retirement_waits_ = true;
      rounds_.HurryAll();
      return false;
    }
  }
  const SegmentNo segment = retirement_->segment->life.number;
  const absl::Status moved = MoveEntries();
  if (!moved.ok()) {
    PutBackRetirement();
    if (!absl::IsResourceExhausted(moved)) {
      Fail(moved);
    } else {
      if (supply_.DeleteSpareFiles()) return true;  // Try again, with their space.
      next_retirement_.not_before = platform_.clock->Now() + DiskSpaceMonitor::kInterval;
    }
    return false;
  }
  SettleRetirement();
  retirement_.reset();
  if (!Has<PlantedBug::kRecycleBeforeMoveSynced>()) supply_.Recycle(segment);
  At(LogStep::kRetire, Moment::kAfter);
  return true;
}

absl::Status LogEngine::Impl::MoveEntries() {
  WARREN_RETURN_IF_ERROR(WriteEntryFiles(*retirement_));
  ReadWanted(*retirement_);
  if (Has<PlantedBug::kRecycleBeforeMoveSynced>())
    supply_.Recycle(retirement_->segment->life.number);
  return store_->Apply(retirement_->move, [this](StorePoint point) {
    switch (point) {
      case StorePoint::kBeforeFlush:
        return At(LogStep::kFlush, Moment::kBefore);
      case StorePoint::kAfterFlush:
        return At(LogStep::kFlush, Moment::kAfter);
      case StorePoint::kBeforeIngest:
        return At(LogStep::kIngest, Moment::kBefore);
      case StorePoint::kAfterIngest:
        return At(LogStep::kIngest, Moment::kAfter);
    }
  });
}

// Updates the groups: their entries and snapshots are in the store now.
void LogEngine::Impl::SettleRetirement() {
  const absl::MutexLock lock(&mutex_);
  const Retirement& done = *retirement_;
  stats_.user_bytes_moved += done.user_bytes_moved;
  const FrameNo latest = rounds_.latest();
  for (const EntryFile& file : std::exchange(new_files_, {})) AddEntryFile(file, latest);
  for (const GroupRecord& record : done.move.groups) {
    GroupState* const group = groups_.Find(record.no);
    // Destroyed meanwhile; its keys are deleted by the next retirement.
    if (group == nullptr) continue;
    group->stored_last = record.last;
    if (record.snapshot != nullptr) group->snapshot_in_store = record.snapshot->last.id;
    group->entry_files.SetIndexes(record.in_files);
    DropDeadEntryFiles(*group, latest);
  }
  for (const Retirement::Lost& lost : done.lost) {
    GroupState* const group = groups_.Find(lost.group);
    if (group != nullptr && group->IsNeeded(lost.index)) {
      const std::optional<EntryLocation> place = group->places().Find(lost.index);
      if (place.has_value() && place->frame <= done.through) group->Lose(lost.index);
    }
    platform_.logger.Error("log.entry_lost", {{"group_no", lost.group.value()},
                                              {"index", lost.index.value()},
                                              {"segment", done.segment->life.number.value()}});
  }
  for (const auto& [no, group] : groups_.groups()) group->places().DropFrames(done.through);
  groups_.ForgetDestroyed(done.through);
  segments_.DropOldest();
}

void LogEngine::Impl::PutBackRetirement() {
  const absl::MutexLock lock(&mutex_);
  for (const Retirement::Untold& untold : retirement_->untold) {
    GroupState* const group = groups_.Find(untold.group);
    if (group != nullptr && untold.from != FrameNo()) group->untold_from = untold.from;
  }
  stats_.user_bytes_retired -= segments_.oldest().user_bytes;
  retirement_.reset();
}

// ---- Watermark and space

bool LogEngine::Impl::WriteWatermark() {
  const base::MonotonicTime now = platform_.clock->Now();
  FrameNo synced;
  {
    const absl::MutexLock lock(&mutex_);
    synced = Has<PlantedBug::kWatermarkAheadOfSync>() ? rounds_.latest() : rounds_.synced();
  }
  if (synced <= watermark_.value || now - watermark_.written_at < config_.watermark_interval)
    return false;
  watermark_.written_at = now;
  if (const absl::Status written = watermark_.file->Write({.log_id = log_id_, .frame = synced});
      !written.ok()) {
    Fail(written);
    return false;
  }
  watermark_.value = synced;
  return true;
}

bool LogEngine::Impl::WatchSpace() {
  const base::MonotonicTime now = platform_.clock->Now();
  const SegmentSupply::SpaceNews news = supply_.TakeSpaceNews();
  if (!space_->TakeTurn(now, /*urgent=*/news.has_run_out || news.was_used)) return false;
  const bool gave_up = news.has_run_out && space_->GiveUpReserve();
  if (!news.has_run_out) space_->Look();
  ReportDiskSpace();
  return gave_up;
}

void LogEngine::Impl::ReportDiskSpace() {
  const bool now_short = space_->short_of_space();
  {
    const absl::MutexLock lock(&mutex_);
    if (short_of_space_ == now_short) return;
    short_of_space_ = now_short;
  }
  platform_.listener->OnSpace(now_short);
}

}  // namespace warren::log
