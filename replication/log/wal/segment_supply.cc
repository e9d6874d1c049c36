#include "replication/log/wal/segment_supply.h"

#include <utility>

namespace warren::log {

void SegmentSupply::FinishOpening() {
  const std::lock_guard lock(mutex_);
  Count();
}

absl::StatusOr<bool> SegmentSupply::Prepare(Urgency urgency, absl::FunctionRef<void()> before) {
  const std::lock_guard lock(mutex_);
  if (ready_ != nullptr || news_.has_run_out) return false;
  before();
  absl::StatusOr<std::shared_ptr<Segment>> made = files_->Prepare(urgency);
  lacks_next_ = news_.has_run_out = absl::IsResourceExhausted(made.status());
  if (news_.has_run_out) return false;
  if (!made.ok()) return made.status();
  news_.was_used = true;
  ready_ = *std::move(made);
  files_->TrimFree(0);
  Count();
  return true;
}

absl::StatusOr<std::shared_ptr<Segment>> SegmentSupply::Take() {
  const std::lock_guard lock(mutex_);
  absl::StatusOr<std::shared_ptr<Segment>> next = std::exchange(ready_, nullptr);
  if (*next == nullptr) next = files_->Prepare(Urgency::kWriteWaits);
  if (!next.ok() && !absl::IsResourceExhausted(next.status())) return next;
  lacks_next_ = news_.has_run_out = !next.ok();
  if (!next.ok()) return std::shared_ptr<Segment>();
  news_.was_used = true;
  Count();
  return next;
}

bool SegmentSupply::IsReadyNow() {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  return lock.owns_lock() && ready_ != nullptr;
}

void SegmentSupply::Recycle(SegmentNo retired) {
  const std::lock_guard lock(mutex_);
  news_.was_used = true;  // By the store.
  files_->Release(retired);
  if (ready_ != nullptr) files_->TrimFree(0);
  Count();
}

bool SegmentSupply::DeleteSpareFiles() {
  const std::lock_guard lock(mutex_);
  const size_t before = files_->files_free();
  files_->TrimFree(0);
  Count();
  if (files_->files_free() < before) return true;
  news_.has_run_out = true;
  return false;
}

SegmentSupply::SpaceNews SegmentSupply::TakeSpaceNews() {
  const std::lock_guard lock(mutex_);
  return std::exchange(news_, {});
}

void SegmentSupply::Count() {
  bytes_on_disk_ = files_->bytes_on_disk();
  files_free_ = files_->files_free() + (ready_ != nullptr ? 1 : 0);
}

}  // namespace warren::log
