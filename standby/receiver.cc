#include "standby/receiver.h"

#include <utility>

namespace warren::standby {

// Round 0 stands for all rounds of earlier generations.
Receiver::Receiver(Generation generation, Positions positions, PlantedBug bug)
    : generation_(generation), bug_(bug), positions_(std::move(positions)), rounds_(1) {
  for (const auto& [queue, position] : positions_) rounds_.back().releases.changed.insert(queue);
  OnRoundEnd({.is_safe = false});
}

// The previous connection may have ended between a snapshot and the end of its round.
const Positions& Receiver::OnConnected() {
  const bool has_items = !rounds_.back().releases.changed.empty();
  if (has_items && !base::IsPlanted<PlantedBug::kRoundSpansConnections>(bug_))
    OnRoundEnd({.is_safe = false});
  return positions_;
}

std::optional<Round> Receiver::OnPiece(const Piece& piece) {
  const auto found = positions_.find(piece.queue);
  const bool begins = found == positions_.end() || piece.restarts;
  if (piece.from != (begins ? Position() : found->second)) return std::nullopt;
  positions_[piece.queue] = piece.to;
  OpenRound& round = rounds_.back();
  round.releases.changed.insert(piece.queue);
  if (!base::IsPlanted<PlantedBug::kCutBeforeStored>(bug_)) ++round.unstored;
  return Round{.generation = generation_, .number = round.number};
}

void Receiver::OnStored(Round round) {
  if (base::IsPlanted<PlantedBug::kCutBeforeStored>(bug_)) return;
  --RoundOf(round.number).unstored;
  FindCut();
}

void Receiver::OnDeletion(const Deletion& deletion) {
  if (positions_.erase(deletion.queue) > 0) rounds_.back().releases.deleted.insert(deletion.queue);
}

void Receiver::OnRoundEnd(RoundEnd end) {
  rounds_.back().end = std::move(end);
  rounds_.push_back({.number = rounds_.back().number + 1});
  FindCut();
}

void Receiver::FindCut() {
  const uint64_t lead = base::IsPlanted<PlantedBug::kCutWithoutNextRound>(bug_) ? 0 : 1;
  for (;; ++first_unstored_) {
    OpenRound& round = RoundOf(first_unstored_);
    if (!round.end || round.unstored > 0) return;
    if (!round.end->is_safe) continue;
    cut_ = {.round = {.generation = generation_, .number = round.number - lead},
            .time = round.end->time,
            .incomplete = std::move(round.end->incomplete)};
  }
}

Receiver::Releases Receiver::OnRecorded(const Cut& cut) {
  Releases all;
  for (; rounds_.front().number <= cut.round.number; rounds_.pop_front()) {
    all.changed.merge(rounds_.front().releases.changed);
    all.deleted.merge(rounds_.front().releases.deleted);
  }
  for (const GroupId queue : all.deleted) all.changed.erase(queue);
  return all;
}

}  // namespace warren::standby
