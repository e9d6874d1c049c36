#include "broker/streams/loss_recorder.h"

#include <utility>

namespace warren::broker::streams {

void LossRecorder::Poll() {
  if (group_->protocol() < replication::kProtocolUpgradingMachines) return;
  if (found_ && leader_.ProposeLoss(*found_)) found_.reset();
  const Segments& segments = machine_.segments();
  if (found_ || search_ || examined_.size() == group_->lost().size() || !segments.has_chunks()) {
    return;
  }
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
  const base::IntervalSet& known = machine_.lost();
  const uint64_t recorded = known.Rank(lost.end.value()) - known.Rank(lost.first.value());
  if (lost.first < lost.end && recorded < lost.end - lost.first) found_ = lost;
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

}  // namespace warren::broker::streams
