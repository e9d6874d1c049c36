#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "replication/log/engine_impl.h"

namespace warren::log {

bool LogEngine::Impl::HasFailed() {
  const absl::MutexLock lock(&mutex_);
  return !failure_.ok();
}

void LogEngine::Impl::Fail(const absl::Status& why) {
  {
    const absl::MutexLock lock(&mutex_);
    if (!failure_.ok()) return;
    failure_ = why;
  }
  platform_.logger.Error("log.failed",
                         {{"directory", config_.directory}, {"error", why.ToString()}});
  platform_.listener->OnFailed(why);
}

// ---- Segments

// Starts the next segment if the frame does not fit, or if the current segment must retire.
bool LogEngine::Impl::MakeRoom(const FrameBuilder& frame) {
  const bool fits = writer_.Fits(frame);
  if (fits && !(leaves_segment_early_ && supply_.IsReadyNow())) return true;
  {
    const absl::MutexLock lock(&mutex_);
    // Wait until the store has caught up. Not while opening, because nothing could retire then; and
    // not if a retirement waits for this round, since that would be a deadlock.
    const bool may_wait = !opening_ && !retirement_waits_;
    const bool has_enough = segments_.size() >= config_.segments_max || RetirementsNeedTheSpace();
    if (has_enough && may_wait) return fits;
  }
  const absl::StatusOr<std::shared_ptr<Segment>> next = supply_.Take();
  if (!next.ok()) Fail(next.status());
  const std::shared_ptr<Segment> segment = next.value_or(nullptr);
  waits_for_segment_ = segment == nullptr;
  if (segment == nullptr) return false;
  writer_.Switch(segment);
  leaves_segment_early_ = false;
  const absl::MutexLock lock(&mutex_);
  segments_.Add(segment);
  wants_maintenance_ = true;
  WARREN_CHECK_MSG(writer_.Fits(frame), "a round fits into an empty segment");
  return true;
}

// ---- Rounds

// Completes writes that may be lost. They remain in their round until there is a reason to write
// it: the round is full, a write must be durable, or no write has arrived for a while (Seal()).
// Every frame is synced before the next one is written; recovery relies on that.
bool LogEngine::Impl::CompleteWhatMayBeLost() {
  std::vector<Completion> completions;
  {
    const absl::MutexLock lock(&mutex_);
    completions.swap(rounds_.front().completions);
  }
  if (completions.empty()) return false;
  platform_.listener->OnCompleted(completions);
  return true;
}

LogProgress LogEngine::Impl::GetProgress() {
  const absl::MutexLock lock(&mutex_);
  const uint64_t unsynced = rounds_.latest() - rounds_.synced();
  return {.rounds = stats_.rounds, .is_waiting = unsynced > (rounds_.Lingers() ? 1U : 0U)};
}

void LogEngine::Impl::Probe() {
  const absl::MutexLock lock(&mutex_);
  if (failure_.ok() && !short_of_space_) rounds_.Open().must_sync = true;
}

bool LogEngine::Impl::WriteRound() {
  std::unique_ptr<Round> round;
  bool lingers = false;
  {
    const absl::MutexLock lock(&mutex_);
    if (!failure_.ok() || rounds_.empty()) return false;
    lingers = rounds_.Lingers();
    if (!lingers) round = rounds_.Take();
  }
  if (lingers) return CompleteWhatMayBeLost();
  if (!MakeRoom(round->frame)) {
    const absl::MutexLock lock(&mutex_);
    rounds_.PutBack(std::move(round));
    return false;
  }
  return WriteFrame(std::move(round), LogStep::kSync);
}

bool LogEngine::Impl::Seal() {
  auto seal = std::make_unique<Round>();
  bool waiting = false;
  {
    const absl::MutexLock lock(&mutex_);
    waiting = !rounds_.empty();
    if (!failure_.ok() || (!waiting && writer_.sealed())) return false;
    if (waiting) {
      rounds_.front().must_sync = true;
    } else {
      seal->number = rounds_.TakeNumber();
    }
  }
  if (waiting) return WriteRound();
  const FrameNo number = seal->number;
  if (MakeRoom(seal->frame)) return WriteFrame(std::move(seal), LogStep::kSeal);
  const absl::MutexLock lock(&mutex_);
  rounds_.ReturnNumber(number);
  return false;
}

bool LogEngine::Impl::WriteFrame(std::unique_ptr<Round> round, LogStep step) {
  At(step, Moment::kBefore);
  // Only this thread changes that number, so reading it needs no lock.
  const absl::StatusOr<uint32_t> block =
      writer_.Write(round->number, rounds_.synced(), round->frame);
  if (!block.ok()) {
    Fail(block.status());
    return false;
  }
  if (Has<PlantedBug::kCompleteBeforeSync>()) {
    platform_.listener->OnCompleted(round->completions);
    round->completions.clear();
  }
  const base::MonotonicTime begin = platform_.clock->Now();
  if (const absl::Status synced = writer_.Sync(); !synced.ok()) {
    Fail(synced);
    return false;
  }
  const absl::Duration took = platform_.clock->Now() - begin;
  At(step, Moment::kAfter);
  const std::vector<Completion> completions = Written(std::move(round), *block, took);
  platform_.listener->OnCompleted(completions);
  return true;
}

// Does all remaining work of a round with one lock, since submitting threads compete for it.
std::vector<Completion> LogEngine::Impl::Written(std::unique_ptr<Round> round, uint32_t block,
                                                 absl::Duration sync_took) {
  std::vector<Completion> completions = std::move(round->completions);
  const absl::MutexLock lock(&mutex_);
  ++stats_.rounds;
  ++stats_.syncs;
  if (round->frame.empty()) ++stats_.seals;
  stats_.sync_nanoseconds.Record(static_cast<uint64_t>(absl::ToInt64Nanoseconds(sync_took)));
  stats_.bytes_written = writer_.bytes_written();
  stats_.user_bytes += round->user_bytes;
  segments_.AddFrame(round->number, block, round->user_bytes);
  rounds_.OnSynced(*round);
  if (std::exchange(retirement_waits_, false)) wants_maintenance_ = true;
  for (const GroupNo no : round->with_bodies) {
    if (GroupState* const group = groups_.Find(no); group != nullptr) {
      std::erase_if(group->unwritten_bodies, [group, this](const auto& body) {
        const std::optional<EntryLocation> place = group->places().Find(body.first);
        return !place.has_value() || place->frame <= rounds_.synced();
      });
    }
  }
  for (RecentEntries* const recent : {&recent_, &recent_with_files_}) {
    recent->Evict(rounds_.synced(), [this](GroupNo no) { return groups_.Find(no); });
  }
  rounds_.Recycle(std::move(round));
  return completions;
}

}  // namespace warren::log
