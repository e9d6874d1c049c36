#include "standby/copy.h"

#include <algorithm>

#include "base/status_macros.h"

namespace warren::standby {

void Copy::Open(Generation generation) { generation_ = std::max(generation_, generation); }

bool Copy::Store(Round round, const Piece& piece) {
  if (round.generation < generation_ || piece.from != position_) return false;
  generation_ = round.generation;
  position_ = piece.to;
  for (const raft::Entry& entry : piece.entries) ahead_.Insert(entry.id.index.value());
  if (piece.kind == Piece::Kind::kEntries) {
    held_.push_back({.round = round, .through = piece.to.through, .entries = piece.entries});
    return true;
  }
  // While a long backlog is copied, its first messages may be consumed.
  base::IntervalSet consumed = ahead_;
  consumed.EraseRange(0, (held_.empty() ? applied_ : held_.back().through).value());
  consumed.Subtract(piece.live);
  ahead_.Subtract(consumed);
  if (piece.kind == Piece::Kind::kSnapshot)
    held_.push_back({.round = round, .through = piece.to.through, .state = piece.state});
  return true;
}

absl::Status Copy::Release(Round round, replication::StateMachine* machine) {
  const bool releases_all = base::IsPlanted<PlantedBug::kNoCuts>(bug_);
  for (; !held_.empty() && (held_.front().round <= round || releases_all); held_.pop_front()) {
    const Held& held = held_.front();
    if (held.state) WARREN_RETURN_IF_ERROR(machine->Restore(*held.state));
    for (const raft::Entry& entry : held.entries) machine->Apply(entry);
    applied_ = held.through;
    ahead_.EraseRange(0, applied_.value());
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<raft::Entry>> Copy::TakeOver(Round cut,
                                                        replication::StateMachine* machine) {
  WARREN_RETURN_IF_ERROR(Release(cut, machine));
  std::vector<raft::Entry> entries;
  for (const Held& held : held_) {
    if (held.state) break;
    entries.insert(entries.end(), held.entries.begin(), held.entries.end());
  }
  return entries;
}

Index Copy::kept() const {
  Index index = applied_;
  for (const Held& held : held_) {
    if (held.state) break;
    index = held.through;
  }
  return index;
}

}  // namespace warren::standby
