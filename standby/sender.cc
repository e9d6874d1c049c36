#include "standby/sender.h"

#include <algorithm>
#include <cstddef>

namespace warren::standby {

Sender::Sender(const SenderConfig& config, const Positions& positions, raft::LogTime now)
    : config_(config),
      heads_(config.planted_bug),
      polled_at_(now),
      safe_at_(now),
      round_timeout_(config.grace) {
  for (const auto& [id, position] : positions) {
    queues_.emplace(id, Queue{.sent = position});
    behind_.insert(id);
  }
}

// ---- Polls --------------------------------------------------------------------------------------

void Sender::BeginPoll(raft::LogTime now) {
  polled_at_ = std::max(polled_at_, now);
  has_poll_ = true;
  is_cancelled_ = false;
}

void Sender::CancelPoll() {
  has_poll_ = false;
  is_cancelled_ = true;
}

void Sender::SetQueues(std::span<const GroupId> queues) {
  std::vector<GroupId> deleted;
  for (const auto& [id, queue] : queues_) {
    if (!std::ranges::binary_search(queues, id)) deleted.push_back(id);
  }
  for (const GroupId id : deleted) RemoveQueue(id);
  for (const GroupId id : queues) AddQueue(id);
}

void Sender::AddQueue(GroupId id) {
  const auto [queue, is_new] = queues_.try_emplace(id);
  if (!is_new) return;
  queue->second.covered_at = covered_at_;
  behind_.insert(id);
}

void Sender::SetLane(GroupId id, Lane lane) {
  if (const auto found = queues_.find(id); found != queues_.end()) found->second.lane = lane;
}

void Sender::SetFull(GroupId id, uint64_t entries) {
  if (!queues_.contains(id)) return;
  queues_.at(id).full_entries = entries;
  excused_.insert(id);
}

Index Sender::SentThrough(GroupId id) const {
  const auto found = queues_.find(id);
  return found == queues_.end() ? Index() : found->second.sent.through;
}

std::optional<Position> Sender::SentOf(GroupId id) const {
  const auto found = queues_.find(id);
  return found == queues_.end() ? std::nullopt : std::optional(found->second.sent);
}

Lane Sender::LaneOf(GroupId id) const {
  const auto found = queues_.find(id);
  return found == queues_.end() ? Lane::kOrdinary : found->second.lane;
}

// Its unsent messages may have moved on to other queues, beyond their targets.
void Sender::RemoveQueue(GroupId id) {
  if (!queues_.contains(id)) return;
  if (targets_ && targets_->erase(id) > 0) {
    if (Excuse(id)) {
      incomplete_.insert(id);
    } else if (!base::IsPlanted<PlantedBug::kDeletionKeepsTargets>(config_.planted_bug)) {
      targets_.reset();
    }
  }
  queues_.erase(id);
  behind_.erase(id);
  excused_.erase(id);
  items_.emplace_back(Deletion{id});
}

void Sender::EndPoll(std::span<const NodeReport> reports) {
  for (const GroupId id : heads_.Update(reports)) {
    if (queues_.contains(id) && behind_.insert(id).second) queues_.at(id).covered_at = covered_at_;
  }
  if (!is_cancelled_) covered_at_ = polled_at_;
  if (has_poll_ && !targets_ &&
      (!config_.skips_first_poll || std::exchange(has_skipped_poll_, true))) {
    targets_.emplace();
    targets_time_ = polled_at_;
    for (const GroupId id : behind_) targets_->emplace(id, std::nullopt);
  }
  for (const GroupId id : std::vector<GroupId>(behind_.begin(), behind_.end())) {
    Queue& queue = queues_.at(id);
    queue.head = heads_.Find(id);
    AddWaypoint(queue);
    Review(id, queue);
  }
  MaybeEndRound();
}

// Indexes are comparable only on one branch. Otherwise a read lets the leader decide.
bool Sender::HasReached(const Queue& queue, const Head& target) const {
  const Position& sent = queue.sent;
  if (!sent.IsComplete()) return false;
  if (base::IsPlanted<PlantedBug::kPositionTrustedByTerm>(config_.planted_bug))
    return std::pair(sent.term, sent.through) >= std::pair(target.term, target.index);
  if (sent.term != target.term || sent.branch != target.branch) return false;
  return sent.through == target.index || (queue.was_read && sent.through > target.index);
}

// Their distance grows with the lag, so that they stay few.
void Sender::AddWaypoint(Queue& queue) const {
  constexpr uint64_t kWaypointsPerLag = 8;
  std::vector<Waypoint>& waypoints = queue.waypoints;
  if (!queue.head || HasReached(queue, *queue.head)) return;
  if (waypoints.empty() || kWaypointsPerLag * (polled_at_ - waypoints.back().time) >=
                               polled_at_ - waypoints.front().time)
    waypoints.push_back({*queue.head, polled_at_});
}

Coverage Sender::GetCoverage() const {
  Coverage coverage{.time = covered_at_};
  for (const GroupId id : behind_) {
    const raft::LogTime time = queues_.at(id).covered_at;
    if (time < covered_at_) coverage.behind.push_back({id, time});
  }
  return coverage;
}

// Call when the head or the position of a queue has changed.
void Sender::Review(GroupId id, Queue& queue) {
  const std::optional<Head>& head = queue.head;
  const bool is_at_head = head && HasReached(queue, *head);
  if (is_at_head) queue.has_failed = false;
  queue.held_up_since =
      queue.IsHeldUp() ? std::optional(queue.held_up_since.value_or(polled_at_)) : std::nullopt;
  if (targets_ && targets_->contains(id)) {
    std::optional<Head>& target = targets_->at(id);
    // The pieces may have left the branch of the target. A later target is as safe.
    if (head && (!target || target->term != head->term || target->branch != head->branch))
      target = head;
    if (target && HasReached(queue, *target)) targets_->erase(id);
  }
  for (size_t count = queue.waypoints.size(); count > 0; --count) {
    if (!HasReached(queue, queue.waypoints[count - 1].head)) continue;
    queue.covered_at = queue.waypoints[count - 1].time;
    queue.waypoints.erase(queue.waypoints.begin(),
                          queue.waypoints.begin() + static_cast<ptrdiff_t>(count));
    break;
  }
  if (!head) return;
  if (is_at_head) {
    queue.waypoints.clear();
    behind_.erase(id);
  } else if (polled_at_ >= queue.next_read_at && !std::exchange(queue.has_turn, true)) {
    turns_.at(static_cast<size_t>(queue.lane)).push_back(id);
  }
}

// ---- Reads --------------------------------------------------------------------------------------

std::optional<ReadRequest> Sender::NextRead(Lane lane) {
  std::deque<GroupId>& turns = turns_.at(static_cast<size_t>(lane));
  while (!turns.empty()) {
    const auto found = queues_.find(turns.front());
    turns.pop_front();
    if (found == queues_.end()) continue;
    Queue& queue = found->second;
    queue.has_turn = queue.head.has_value();
    if (queue.head)
      return ReadRequest{.queue = found->first,
                         .node = queue.head->leader,
                         .from = queue.sent,
                         .full_entries = queue.full_entries};
  }
  return std::nullopt;
}

void Sender::OnRead(GroupId id, std::optional<Piece> piece) {
  const auto found = queues_.find(id);
  if (found == queues_.end()) return;
  Queue& queue = found->second;
  queue.has_turn = false;
  if (queue.full_entries) {                    // Each read costs an image of the queue.
    constexpr uint64_t kPauseUsPerEntry = 20;  // So from 2 s to 30 s.
    queue.next_read_at = polled_at_ + kPauseUsPerEntry * std::clamp<uint64_t>(*queue.full_entries,
                                                                              100'000, 1'500'000);
    if (piece) queue.full_entries = piece->live.size();
  }
  queue.has_failed = !piece || piece->from != (piece->restarts ? Position() : queue.sent);
  if (!queue.has_failed) {  // Otherwise the next poll gives the queue another turn.
    const bool is_snapshot = piece->kind == Piece::Kind::kSnapshot;
    queue.sent = piece->to;
    queue.was_read = true;
    items_.emplace_back(*std::move(piece));
    if (is_snapshot) OnSnapshot(id);
    Review(id, queue);
  }
  MaybeEndRound();
}

// A snapshot contains removals, so a failover cannot use it before a later round is safe. Until
// then its new messages are missing, and this round cannot vouch for them.
void Sender::OnSnapshot(GroupId id) {
  if (base::IsPlanted<PlantedBug::kSnapshotKeepsRound>(config_.planted_bug)) return;
  if (Excuse(id)) {
    incomplete_.insert(id);
  } else {
    EndRound({.is_safe = false});
  }
}

// ---- Rounds -------------------------------------------------------------------------------------

bool Sender::HasPassed(absl::Duration duration, raft::LogTime since) const {
  return absl::Microseconds(polled_at_ - since) >= duration;
}

// Returns whether rounds may end without this queue.
bool Sender::Excuse(GroupId id) {
  if (HasPassed(round_timeout_, safe_at_)) excused_.insert(id);
  return excused_.contains(id);
}

void Sender::MaybeEndRound() {
  if (!targets_) return;
  for (const auto& [id, target] : *targets_) {
    if (incomplete_.contains(id)) continue;
    const std::optional<raft::LogTime> since = queues_.at(id).held_up_since;
    if (!since || !(excused_.contains(id) || (HasPassed(config_.grace, *since) && Excuse(id))))
      return;
  }
  for (const auto& [id, target] : *targets_) incomplete_.insert(id);
  absl::erase_if(excused_, [this](GroupId id) {
    return !incomplete_.contains(id) && !queues_.at(id).full_entries;
  });
  safe_at_ = polled_at_;
  round_timeout_ = config_.round_timeout;
  EndRound({.is_safe = true,
            .time = targets_time_,
            .incomplete = {incomplete_.begin(), incomplete_.end()}});
}

void Sender::EndRound(RoundEnd end) {
  items_.emplace_back(std::move(end));
  has_poll_ = false;
  has_skipped_poll_ = false;
  targets_.reset();
  incomplete_.clear();
}

}  // namespace warren::standby
