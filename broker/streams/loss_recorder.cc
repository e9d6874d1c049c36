#include "broker/streams/loss_recorder.h"

#include <utility>

namespace warren::broker::streams {
namespace {

constexpr queue::Span kLossRetry = 20 * queue::kMillisecond;

}  // namespace

void LossRecorder::Poll() {
  if (result_ && leader_.ProposeLoss(*result_)) result_.reset();
  retry_at_ = result_ ? std::optional(group_->Clock() + kLossRetry) : std::nullopt;
  if (result_ || search_ || return_ || !machine_.segments().has_chunks()) return;
  if (!returned_.empty() && !machine_.lost().empty() && group_->Members().size() == 1) {
    BeginReturn();
  } else if (examined_.size() < group_->lost().size() &&
             group_->protocol() >= replication::kProtocolUpgradingMachines) {
    BeginSearch();
  }
}

uint64_t LossRecorder::CountRecorded(stream::Offset first, stream::Offset end) const {
  return first < end ? machine_.lost().Rank(end.value()) - machine_.lost().Rank(first.value()) : 0;
}

// ---- Lost entries -------------------------------------------------------------------------------

void LossRecorder::BeginSearch() {
  const Segments& segments = machine_.segments();
  base::IntervalSet unexamined = group_->lost();
  unexamined.Subtract(examined_);
  const base::IntervalSet::Run entries = *unexamined.NextRun(0);
  examined_.InsertRange(entries.first, entries.last);
  search_ = Search{.entries = entries,
                   .candidates = segments.KeptUpTo(segments.end().index - 1),
                   .lost = {segments.first().offset, segments.end().offset}};
  search_->candidates.Subtract(group_->lost());
  Look(Side::kBefore);
}

void LossRecorder::Look(Side side) {
  base::IntervalSet& candidates = search_->candidates;
  const uint64_t before = candidates.Rank(search_->entries.first);
  if (before == 0) side = Side::kAfter;
  if (const auto nearest = candidates.Select(side == Side::kBefore ? before - 1 : before)) {
    candidates.Erase(*nearest);
    const raft::Index index(*nearest);
    auto on_read = [this, side, index](const absl::StatusOr<std::vector<raft::Entry>>& read) {
      OnRead(side, index, read);
    };
    return group_->ReadRange(index, index, /*bytes_max=*/1, lifetime_.Guard(on_read));
  }
  const Lost lost = std::exchange(search_, std::nullopt)->lost;
  if (lost.first < lost.end && CountRecorded(lost.first, lost.end) < lost.end - lost.first)
    result_ = lost;
  Poll();
}

void LossRecorder::OnRead(Side side, raft::Index index,
                          const absl::StatusOr<std::vector<raft::Entry>>& read) {
  if (!read.ok()) {
    // It tries again if retention was faster. Other failures would repeat without a pause.
    if (!machine_.segments().Keeps(index)) {
      examined_.EraseRange(search_->entries.first, search_->entries.last);
    }
    search_.reset();
    return;
  }
  const std::optional<RecordHead> head = HeadOf(read->front());
  if (!head) return Look(side);
  if (side == Side::kBefore) {
    search_->lost.first = head->offset + head->content.records;
  } else {
    search_->lost.end = head->offset;
    search_->candidates.Clear();
  }
  Look(Side::kAfter);
}

// ---- Entries whose file is back -----------------------------------------------------------------

void LossRecorder::BeginReturn() {
  const Segments& segments = machine_.segments();
  returned_.IntersectWith(segments.KeptUpTo(segments.end().index - 1));
  const std::optional<base::IntervalSet::Run> entries = returned_.NextRun(0);
  if (!entries) return Poll();
  returned_.EraseRange(entries->first, entries->last);
  return_ = Return{.entries = *entries};
  ReadReturned();
}

void LossRecorder::ReadReturned() {
  const raft::Index index(return_->first ? return_->entries.last : return_->entries.first);
  auto on_read = [this](const absl::StatusOr<std::vector<raft::Entry>>& read) {
    OnReturnedRead(read);
  };
  group_->ReadRange(index, index, /*bytes_max=*/1, lifetime_.Guard(on_read));
}

void LossRecorder::OnReturnedRead(const absl::StatusOr<std::vector<raft::Entry>>& read) {
  const std::optional<RecordHead> head = read.ok() ? HeadOf(read->front()) : std::nullopt;
  base::IntervalSet::Run& entries = return_->entries;
  if (read.ok() && !head && entries.first < entries.last) {
    return_->first ? --entries.last : ++entries.first;
    return ReadReturned();
  }
  if (head && !return_->first) {
    return_->first = head->offset;
    return ReadReturned();
  }
  if (head) {
    const Found found = {*return_->first, head->offset + head->content.records};
    if (CountRecorded(found.first, found.end) > 0) result_ = found;
  }
  return_.reset();
  Poll();
}

}  // namespace warren::broker::streams
