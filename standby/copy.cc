#include "standby/copy.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"

namespace warren::standby {

Copy::Copy(Image image, PlantedBug bug)
    : bug_(bug),
      generation_(image.generation),
      position_(image.position),
      applied_(image.applied),
      held_(image.held.begin(), image.held.end()),
      ahead_(std::move(image.ahead)),
      history_(std::move(image.history)),
      own_through_(image.own_through) {}

Copy::Image Copy::OfOwnQueue(Index own_through, const History& source) {
  const Index taken = source.last();
  return {.position = {.through = {}, .as_of = taken, .branch = source.BranchAt(taken)},
          .applied = std::max(taken, Index(1)),
          .history = source,
          .own_through = own_through};
}

Copy::Image Copy::TakeImage() const {
  return {generation_, position_, applied_,    {held_.begin(), held_.end()},
          ahead_,      history_,  own_through_};
}

void Copy::Open(Generation generation) { generation_ = std::max(generation_, generation); }

bool Copy::Store(Round round, const Piece& piece) {
  if (round.generation < generation_) return false;
  if (piece.restarts && piece.from == Position()) *this = Copy(bug_);
  if (piece.from != position_) return false;
  generation_ = round.generation;
  position_ = piece.to;
  if (!piece.history.empty()) history_.Continue(piece.history);
  history_.SetLast(position_.as_of);
  if (history_.empty() || history_.BranchAt(position_.as_of) != position_.branch) history_ = {};
  for (const raft::Entry& entry : piece.entries) ahead_.Insert(entry.id.index.value());
  if (piece.kind == Piece::Kind::kKept) ahead_.UnionWith(piece.live);
  if (piece.kind == Piece::Kind::kEntries) {
    held_.push_back({.round = round,
                     .through = piece.to.through,
                     .entries = piece.entries,
                     .digest = piece.digest});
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

absl::Status Copy::Release(Round round, CopiedMachine* machine) {
  const bool releases_all = base::IsPlanted<PlantedBug::kNoCuts>(bug_);
  absl::Status status;
  for (; HoldsUpTo(round) || (releases_all && !held_.empty()); held_.pop_front()) {
    const Held& held = held_.front();
    if (held.state) status.Update(machine->Restore(*held.state));
    if (held.state && !status.ok()) {  // The later entries do not fit the old state.
      held_.clear();
      break;
    }
    for (const raft::Entry& entry : held.entries) machine->Apply(entry);
    applied_ = held.through;
    own_through_ = {};
    ahead_.EraseRange(0, applied_.value());
    if (held.digest && *held.digest != machine->Digest()) {
      status.Update(absl::DataLossError(
          absl::StrCat("the copy differs from its source at entry ", applied_.value())));
    }
  }
  if (!status.ok()) position_ = {.through = position_.through, .as_of = {}};
  return status;
}

Round Copy::RoundBeforeRemovals(Round round,
                                absl::FunctionRef<bool(const raft::Entry&)> is_removal) const {
  Round last_snapshot;
  for (const Held& held : held_) {
    if (held.state && held.round <= round) last_snapshot = held.round;
  }
  const auto first = std::ranges::find_if(held_, [&](const Held& held) {
    return held.round > last_snapshot && std::ranges::any_of(held.entries, is_removal);
  });
  if (first == held_.end() || first->round > round) return round;
  return {first->round.generation, std::max<uint64_t>(first->round.number, 1) - 1};
}

std::vector<raft::Entry> Copy::TakeOver(Round cut, CopiedMachine* machine) {
  // Errors are ignored: a queue with older messages is better than no queue.
  Release(cut, machine).IgnoreError();
  if (applied_ == Index() && !held_.empty()) Release(held_.front().round, machine).IgnoreError();
  std::vector<raft::Entry> entries;
  for (const Held& held : held_) {
    if (held.state) break;
    entries.insert(entries.end(), held.entries.begin(), held.entries.end());
  }
  return entries;
}

// The messages of a held snapshot are worth more than the order of its removals.
Index Copy::Salvage(CopiedMachine* machine) {
  Round last_snapshot;
  for (const Held& held : held_) {
    if (held.state) last_snapshot = held.round;
  }
  const std::vector<raft::Entry> entries = TakeOver(last_snapshot, machine);
  if (applied_ == Index()) return {};
  const Index last = std::max(kept(), own_through_) + 1;
  const auto same = [](Index index) { return index; };
  machine->TakeOver(entries, {.keeps_letters = true}, {.entry_of = same, .last = last});
  return last;
}

Index Copy::kept() const {
  Index index = applied_;
  for (const Held& held : held_) {
    if (held.state && index != Index()) break;  // See TakeOver().
    index = held.through;
  }
  return index;
}

}  // namespace warren::standby
