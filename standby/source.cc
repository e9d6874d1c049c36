#include "standby/source.h"

#include <algorithm>
#include <utility>

namespace warren::standby {

void RecentEntries::Add(GroupId queue, Index previous, const raft::Entry& entry) {
  if (is_paused_) return;
  Tail& tail = tails_[queue];
  // After a restored snapshot, the older entries lead nowhere.
  if (tail.entries.empty() || tail.entries.back().entry.id.index != previous) {
    tail.after = previous;
    tail.entries.clear();
  }
  tail.entries.push_back({.entry = entry, .bytes_before = tail.bytes_added});
  tail.bytes_added += raft::AccountedBytes(entry);
  added_.push_back({.queue = queue,
                    .index = entry.id.index,
                    .bytes = raft::AccountedBytes(entry),
                    .total_before = total_});
  bytes_ += added_.back().bytes;
  AdvanceTo(total_ + added_.back().bytes);
}

void RecentEntries::AdvanceTo(uint64_t total) {
  total_ = std::max(total_, total);
  while (!added_.empty() && total_ - added_.front().total_before > bytes_max_) DropOldest();
}

void RecentEntries::OnPoll() {
  total_at_poll_ = total_;
  is_paused_ = false;
}

void RecentEntries::PauseIfOutrun() {
  if (total_ - total_at_poll_ <= bytes_max_) return;
  is_paused_ = true;
  while (!added_.empty()) DropOldest();
}

void RecentEntries::DropOldest() {
  const Added oldest = added_.front();
  added_.pop_front();
  bytes_ -= oldest.bytes;
  const auto found = tails_.find(oldest.queue);
  if (found == tails_.end() || found->second.entries.front().entry.id.index != oldest.index) return;
  found->second.after = oldest.index;
  found->second.entries.pop_front();
  if (found->second.entries.empty()) tails_.erase(found);
}

std::deque<RecentEntries::Kept>::const_iterator RecentEntries::Tail::After(Index index) const {
  return std::partition_point(entries.begin(), entries.end(),
                              [index](const Kept& kept) { return kept.entry.id.index <= index; });
}

size_t RecentEntries::BytesAfter(GroupId queue, Index index) const {
  const auto found = tails_.find(queue);
  if (found == tails_.end()) return 0;
  const auto next = found->second.After(index);
  return next == found->second.entries.end() ? 0 : found->second.bytes_added - next->bytes_before;
}

std::optional<Piece> RecentEntries::Read(GroupId queue, Position from, size_t bytes_max) const {
  const auto found = tails_.find(queue);
  if (found == tails_.end() || !from.IsComplete() || from.through < found->second.after)
    return std::nullopt;
  const Tail& tail = found->second;
  auto next = tail.After(from.through);
  if (next == tail.entries.end()) return std::nullopt;
  Piece piece{.queue = queue, .kind = Piece::Kind::kEntries, .from = from, .to = from};
  size_t bytes = 0;
  do {
    const raft::Entry& entry = (next++)->entry;
    bytes += raft::AccountedBytes(entry);
    piece.to = {.through = entry.id.index, .as_of = entry.id.index, .term = entry.id.term};
    piece.entries.push_back(entry);
  } while (next != tail.entries.end() && bytes < bytes_max);
  return piece;
}

bool IsRewound(const LeaderLog& log, Position reader, PlantedBug bug) {
  const bool is_planted = base::IsPlanted<PlantedBug::kPositionTrustedByTerm>(bug);
  if (std::max(reader.through, reader.as_of) > log.history.last())
    return !is_planted || log.term > reader.term;
  if (!reader.branch.IsNone() && !is_planted) {
    const BranchId own = log.history.BranchAt(reader.as_of);
    if (!own.IsNone() || log.history.MayHaveForgotten()) return own != reader.branch;
  }
  return reader.term != raft::Term() && log.known_term.value_or(reader.term) != reader.term;
}

void AddBranch(const History& history, Piece* piece) {
  piece->to.branch = history.BranchAt(piece->to.as_of);
  if (!piece->to.branch.IsNone() && piece->to.branch != piece->from.branch)
    piece->history = history;
}

std::optional<Piece> KeptPiece(const ReplicaImage& replica, Position from, const IndexMap& taken) {
  if (taken.own.empty() && replica.live.Rank(from.as_of.value()) > 0) return std::nullopt;
  IndexMap map{.source = taken.own, .own = taken.source};
  map.KeepOnly(replica.live);
  // The take-over itself has no contents. The position is incomplete, so that a snapshot follows.
  return Piece{.queue = replica.queue,
               .kind = Piece::Kind::kKept,
               .from = from,
               .to = {.through = from.as_of - 1, .as_of = replica.applied, .term = replica.term},
               .live = std::move(map.source),
               .kept = std::move(map.own)};
}

std::optional<Piece> CatchUpPiece(const ReplicaImage& replica, Position from,
                                  std::vector<raft::Entry> read, PlantedBug bug) {
  // An earlier state refers to entries that the reader has skipped.
  const bool is_planted = base::IsPlanted<PlantedBug::kSnapshotOfLaggingReplica>(bug);
  if (replica.applied < (is_planted ? from.through : from.as_of)) return std::nullopt;
  const Index through = read.empty() ? from.through : read.back().id.index;
  const bool has_all = !replica.live.NextRun(through.value() + 1).has_value();
  const Position to{.through = has_all ? replica.applied : through,
                    .as_of = replica.applied,
                    .term = replica.term};
  if (to == from || (!has_all && read.empty())) return std::nullopt;
  // The exact set can be large, and a backlog has many pieces.
  base::IntervalSet live = has_all ? replica.live : base::IntervalSet();
  if (!has_all) live.InsertRange(*replica.live.First(), *replica.live.Last());
  return Piece{.queue = replica.queue,
               .kind = has_all ? Piece::Kind::kSnapshot : Piece::Kind::kContents,
               .from = from,
               .to = to,
               .entries = std::move(read),
               .live = std::move(live),
               .state = has_all ? replica.state() : std::string()};
}

}  // namespace warren::standby
