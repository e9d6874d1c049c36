#include "replication/liveness/liveness.h"

#include <algorithm>
#include <cstddef>
#include <functional>

#include "base/check.h"

namespace warren::replication {
namespace {

// If Advance() was not called for `suspect_after / kSleepPart`, heartbeats may have been missed.
constexpr int kSleepPart = 2;
// A route is used when it has been the only way for this number of heartbeat intervals. Nodes see a
// failure or a start at slightly different times, and that must not create routes.
constexpr int kBeatsBeforeRoute = 4;
// Each measurement moves the average round trip by this part of the difference.
constexpr int kRoundTripPart = 8;

// Heartbeats are most of the work of a starved cluster, so they become rarer as the factor grows.
// An acknowledgement can take two intervals. These must be less than a quarter of the lease, or
// TimeoutFactor would never lower the factor again.
absl::Duration BeatIntervalAt(const LivenessConfig& config, uint32_t factor) {
  return config.beat_interval * std::max(1u, factor / 2);
}

// A peer that uses a smaller factor needs its acknowledgements sooner.
absl::Duration BeatIntervalFor(const Peer& peer, const LivenessConfig& config, uint32_t factor) {
  if (factor == 1) return config.beat_interval;
  return BeatIntervalAt(config, std::min(factor, peer.row.ToRow({}, peer.heard_at).timeout_factor));
}

std::vector<NodeId> SortedOnce(std::vector<NodeId> nodes) {
  std::sort(nodes.begin(), nodes.end());
  nodes.erase(std::unique(nodes.begin(), nodes.end()), nodes.end());
  return nodes;
}

// The delay of such a clock is unknown, so it only serves LimitClock().
bool IsUnasked(const PeerClock& clock) {
  return !clock.details && clock.asked_at == MonotonicTime();
}

// A node of an older version keeps the latest clock that a peer has ever reported. So a starting
// node, whose clock may include a step, reports none that is ahead of that node's.
void LimitClock(const std::optional<PeerClock>& peer, MonotonicTime now, Heartbeat* beat) {
  if (!peer || peer->details || !beat->clock_details || beat->clock_details->generation > 0) return;
  const absl::Time limit = peer->log + (now - peer->heard_at);
  if (beat->clock - limit > absl::Seconds(1)) beat->clock = limit;
}

}  // namespace

MonotonicTime Peer::ReachedUntil(const LivenessConfig& config) const {
  if (!Trusted()) return kLongAgo;
  return std::min(sent.acknowledged_until(), suspicion.Deadline(config));
}

Liveness::Liveness(const LivenessConfig& config, NodeId self, Incarnation incarnation,
                   const ClockChoice& clock)
    : config_(config),
      self_(self),
      incarnation_(incarnation),
      clock_(clock),
      wanted_factor_(config),
      connectivity_{.reached = {self}, .timeout_factor = config.timeout_factor} {
  WARREN_CHECK(config.Faults().empty());
  WARREN_CHECK(!self.IsNone() && incarnation.value() != 0);
}

void Liveness::SetPeers(std::vector<NodeId> all, std::vector<NodeId> voters, MonotonicTime now) {
  Notice(now);
  if (!advanced_at_.has_value()) advanced_at_ = now_;
  voters = SortedOnce(std::move(voters));
  // This is as safe as learning of the change later, which any node may do.
  if (!std::ranges::includes(voters, voters_)) {
    previous_count_until_ = kLongAgo;
  } else if (voters != voters_ && lease_ && now_ < MajorityEnd(voters_)) {
    previous_voters_ = voters_;
    previous_count_until_ = now_ + Lease();
  }
  voters_ = std::move(voters);
  absl::btree_map<NodeId, Peer> peers;
  for (const NodeId node : SortedOnce(std::move(all))) {
    if (node == self_ || node.IsNone()) continue;
    const auto known = peers_.find(node);
    if (known == peers_.end()) {
      rows_changed_ |= peers.try_emplace(node, now_, SilenceTimeout()).second;
    } else {
      peers.try_emplace(node, known->second);
    }
  }
  rows_changed_ |= peers.size() != peers_.size();
  peers_ = std::move(peers);
}

std::vector<std::pair<NodeId, Heartbeat>> Liveness::TakeBeats(
    MonotonicTime now, std::span<const uint64_t> shard_progress) {
  Notice(now);
  std::vector<std::pair<NodeId, Heartbeat>> beats;
  if (std::ranges::none_of(peers_,
                           [this](const auto& each) { return each.second.next_beat_at <= now_; })) {
    return beats;
  }
  // Heartbeats that are due soon go along. So after a while, all peers need only one wake-up.
  const MonotonicTime soon = now_ + config_.beat_interval / 2;
  Heartbeat beat;
  for (auto& [node, peer] : peers_) {
    if (soon < peer.next_beat_at) continue;
    if (beats.empty()) {  // Common fields are filled once.
      const auto shards = shard_progress.first(std::min(shard_progress.size(), kBeatShardsMax));
      beat.from = self_;
      beat.incarnation = incarnation_;
      beat.shard_progress.assign(shards.begin(), shards.end());
      beat.sees = OwnRow();
      beat.sees.resize(std::min(beat.sees.size(), kBeatPeersMax));
      beat.holds_lease = HoldsLease(now_);
      beat.log_delay_seconds = log_.delay_seconds();
      clock_.Stamp(&beat, now_);
      beat.timeout_factor = connectivity_.timeout_factor;
      beat.wanted_factor = std::min(wanted_factor_.value(), beat.timeout_factor);
    }
    // Not relative to the previous heartbeat: after a pause one heartbeat is sufficient.
    peer.next_beat_at = now_ + BeatIntervalFor(peer, config_, connectivity_.timeout_factor);
    beat.number = peer.sent.Send(now_, Lease());
    beat.echo_number = peer.heard_number;
    beat.echo_incarnation = peer.incarnation;
    LimitClock(peer.clock, now_, &beats.emplace_back(node, beat).second);
  }
  return beats;
}

void Liveness::OnBeat(const Heartbeat& beat, MonotonicTime now) {
  Notice(now);
  Peer* peer = Find(beat.from);
  if (peer == nullptr || beat.incarnation.value() == 0) return;
  if (beat.incarnation < peer->incarnation) return;
  if (beat.incarnation > peer->incarnation) {
    peer->restarted = peer->incarnation.value() != 0;
    peer->incarnation = beat.incarnation;
    peer->heard_number = 0;
    peer->sent.ForgetAcknowledgements();
    peer->clock.reset();
    peer->next_beat_at = now_;
  }
  // An old heartbeat proves neither that its sender is alive now, nor which nodes it reaches.
  if (beat.number <= peer->heard_number) return;
  peer->heard_number = beat.number;
  // A returning peer gets a heartbeat immediately, so that it soon learns that it is reached.
  if (!peer->Trusted()) peer->next_beat_at = now_;
  if (!peer->clock && !beat.clock_details && beat.clock != absl::UnixEpoch()) {
    peer->clock = PeerClock{.log = beat.clock, .details = {}, .asked_at = {}, .heard_at = now_};
  }
  if (beat.echo_incarnation == incarnation_) OnAcknowledged(*peer, beat);
  peer->suspicion.Hear(now_,
                       std::max(SilenceTimeout(), config_.suspect_after * beat.timeout_factor));
  peer->wanted_factor = beat.wanted_factor;
  peer->log_delay_seconds = beat.log_delay_seconds;
  peer->heard_at = now_;
  rows_changed_ |= peer->row.Update(beat, now_);
}

void Liveness::OnAcknowledged(Peer& peer, const Heartbeat& beat) {
  const absl::Duration lease_left = LeaseEnd() - now_;
  const std::optional<SentBeats::Delay> delay = peer.sent.Acknowledge(beat.echo_number, now_);
  if (!delay.has_value()) return;
  peer.clock = PeerClock{.log = beat.clock,
                         .details = beat.clock_details,
                         .asked_at = now_ - delay->round_trip,
                         .heard_at = now_};
  peer.round_trip += (delay->round_trip - peer.round_trip) / kRoundTripPart;
  // The cluster has done without this node while it was suspended. Longer timeouts would only have
  // delayed that.
  if (beat.holds_lease && woke_at_ > now_ - delay->waited) return;
  // A slow peer does not matter while others keep the lease fresh.
  wanted_factor_.OnAnswer(now_, std::min(delay->waited, Lease() - lease_left), Lease(),
                          connectivity_.timeout_factor);
}

void Liveness::OnStreamLost(NodeId node, MonotonicTime now) {
  Notice(now);
  Peer* peer = Find(node);
  if (peer == nullptr) return;
  peer->suspicion.LoseStream(now_);
  peer->sent.ForgetUnacknowledged();
  // If it cannot connect again, the peer suspects this node soon, whatever the factor. So this node
  // must not rely on a lengthened lease, even if it still hears the peer.
  if (peer->sent.acknowledged_until() > now_ + config_.lease) peer->sent.ForgetAcknowledgements();
  // The peer may have seen the same, and suspects this node unless it receives a heartbeat.
  peer->next_beat_at = now_;
}

void Liveness::OnStreamOpened(NodeId node, MonotonicTime now) {
  Notice(now);
  Peer* peer = Find(node);
  if (peer == nullptr) return;
  peer->suspicion.OpenStream();
  peer->next_beat_at = now_;
}

void Liveness::OnUnreachable(NodeId node, MonotonicTime now) {
  Notice(now);
  Peer* peer = Find(node);
  if (peer != nullptr) peer->suspicion.FindUnreachable();
}

bool Liveness::OnLogSample(uint64_t rounds, bool is_waiting, MonotonicTime now) {
  log_.OnSample(now, rounds, is_waiting);
  return log_.TakeProbe(/*is_in_doubt=*/!connectivity_.log_delays.empty());
}

Liveness::Changes Liveness::Advance(MonotonicTime now) {
  Notice(now);
  const bool slept =
      advanced_at_.has_value() && now_ - *advanced_at_ > SilenceTimeout() / kSleepPart;
  advanced_at_ = now_;
  Changes changes;
  Connectivity connectivity{.reached = {self_}};
  for (auto& [node, peer] : peers_) {
    if (slept) peer.suspicion.GrantFullTime(now_, SilenceTimeout());
    if (std::exchange(peer.restarted, false)) changes.restarted.push_back(node);
    if (peer.suspicion.Judge(now_, config_)) {
      (peer.Trusted() ? changes.trusted : changes.suspected).push_back(node);
    }
    const bool reached = now_ < peer.ReachedUntil(config_);
    if (reached) connectivity.reached.Insert(node);
    if (peer.Trusted() && peer.log_delay_seconds > 0) {
      connectivity.log_delays[node] = peer.log_delay_seconds;
    }
    if (reached == peer.reached) continue;
    peer.reached = reached;
    peer.reached_changed_at = now_;
    rows_changed_ = true;
  }
  AdvanceLease(&changes);
  connectivity.routes = ChooseRoutes();
  connectivity.timeout_factor = ChooseFactor();
  connectivity.round_trip = EstimateRoundTrip();
  if (log_.delay_seconds() > 0) connectivity.log_delays[self_] = log_.delay_seconds();
  connectivity.own_log_wait = log_.wait_seconds();
  changes.reach = connectivity != connectivity_;
  connectivity_ = std::move(connectivity);
  changes.clock = ChooseClock();
  changes.matrix = std::exchange(rows_changed_, false) || changes.lease.has_value();
  return changes;
}

MonotonicTime Liveness::NextDeadline() const {
  if (HasNews()) return now_;
  MonotonicTime next = now_ < previous_count_until_ ? previous_count_until_ : kNever;
  for (const auto& [node, peer] : peers_) {
    next = std::min(next, peer.next_beat_at);
    if (peer.suspicion.verdict() != Suspicion::Verdict::kSuspected) {
      next = std::min(next, peer.suspicion.Deadline(config_));
    }
    // The lease may end when this peer stops being reached.
    if (peer.reached) next = std::min(next, peer.ReachedUntil(config_));
  }
  return next;
}

bool Liveness::Trusts(NodeId node) const {
  const Peer* peer = Find(node);
  return node == self_ || (peer != nullptr && peer->Trusted());
}

bool Liveness::HoldsLease(MonotonicTime now) const {
  return lease_ && std::max(now, now_) < LeaseEnd();
}

bool Liveness::Reaches(NodeId node) const {
  const Peer* peer = Find(node);
  return node == self_ || (peer != nullptr && peer->reached);
}

Incarnation Liveness::IncarnationOf(NodeId node) const {
  if (node == self_) return incarnation_;
  const Peer* peer = Find(node);
  return peer == nullptr ? Incarnation() : peer->incarnation;
}

Matrix Liveness::view() const {
  MatrixRow own;
  own.observer = self_;
  own.incarnation = incarnation_;
  own.sees = OwnRow();
  own.holds_lease = HoldsLease(now_);
  own.timeout_factor = connectivity_.timeout_factor;
  Matrix matrix;
  matrix.push_back(std::move(own));
  for (const auto& [node, peer] : peers_) matrix.push_back(peer.row.ToRow(node, now_));
  std::sort(matrix.begin(), matrix.end(),
            [](const MatrixRow& a, const MatrixRow& b) { return a.observer < b.observer; });
  return matrix;
}

// All functions call this first, so that an expired lease is noticed before new evidence arrives.
void Liveness::Notice(MonotonicTime now) {
  if (now - now_ > SilenceTimeout() / kSleepPart) woke_at_ = now;
  now_ = std::max(now_, now);
  if (now_ >= LeaseEnd()) lease_ = false;
}

bool Liveness::HasNews() const {
  // The lease was lost, can be gained, or both.
  const bool majority = now_ < LeaseEnd();
  if (majority != lease_told_ || lease_ != lease_told_ || rows_changed_) return true;
  return std::any_of(peers_.begin(), peers_.end(), [this](const auto& entry) {
    const Peer& peer = entry.second;
    const bool could_be_reached = !peer.reached && now_ < peer.ReachedUntil(config_);
    return peer.restarted || could_be_reached ||
           (peer.suspicion.HasNewHeartbeat() && !peer.Trusted());
  });
}

MonotonicTime Liveness::LeaseEnd() const {
  const MonotonicTime end = MajorityEnd(voters_);
  if (previous_count_until_ <= now_) return end;
  return std::max(end, std::min(MajorityEnd(previous_voters_), previous_count_until_));
}

// Returns when a majority of `voters` stops being reached, if no further heartbeat arrives.
MonotonicTime Liveness::MajorityEnd(const std::vector<NodeId>& voters) const {
  if (voters.empty()) return kLongAgo;
  std::vector<MonotonicTime> ends;
  ends.reserve(voters.size());
  for (const NodeId voter : voters) {
    const Peer* peer = Find(voter);
    if (voter == self_) {
      ends.push_back(kNever);
    } else {
      ends.push_back(peer == nullptr ? kLongAgo : peer->ReachedUntil(config_));
    }
  }
  const auto last_of_majority = ends.begin() + static_cast<ptrdiff_t>(ends.size() / 2);
  std::nth_element(ends.begin(), last_of_majority, ends.end(), std::greater<>());
  return *last_of_majority;
}

void Liveness::AdvanceLease(Changes* changes) {
  if (now_ >= LeaseEnd()) lease_ = false;
  if (lease_told_ && !lease_) {
    changes->lease = lease_told_ = false;
  } else if (!lease_ && now_ < LeaseEnd()) {
    changes->lease = lease_told_ = lease_ = true;
  }
}

// A slow peer is often suspected, so its wish counts for some time after its last heartbeat.
uint32_t Liveness::ChooseFactor() {
  wanted_factor_.Advance(now_);
  uint32_t factor = wanted_factor_.value();
  for (const auto& [node, peer] : peers_) {
    if (peer.Trusted() || now_ - peer.heard_at < TimeoutFactor::kHalvedAfter) {
      factor = std::max(factor, peer.wanted_factor);
    }
  }
  return factor;
}

// Small changes are not reported, because each report visits all groups.
absl::Duration Liveness::EstimateRoundTrip() const {
  absl::Duration longest;
  for (const auto& [node, peer] : peers_) {
    const absl::Duration interval = BeatIntervalFor(peer, config_, connectivity_.timeout_factor);
    if (peer.reached) longest = std::max(longest, peer.round_trip - interval);
  }
  const absl::Duration reported = connectivity_.round_trip;
  const absl::Duration least = config_.beat_interval / 2;
  if (longest < least / 2) return absl::ZeroDuration();
  return absl::AbsDuration(longest - reported) > std::max(least, reported / 3) ? longest : reported;
}

std::vector<Route> Liveness::ChooseRoutes() const {
  std::vector<Route> routes;
  if (!lease_) return routes;
  const absl::Duration settled =
      BeatIntervalAt(config_, connectivity_.timeout_factor) * kBeatsBeforeRoute +
      connectivity_.round_trip;
  for (const auto& [to, target] : peers_) {
    if (target.reached || now_ - target.reached_changed_at < settled) continue;
    const auto old = std::ranges::find(connectivity_.routes, to, &Route::to);
    std::optional<Route> chosen;
    for (const auto& [via, relay] : peers_) {
      const PeerView* const view = relay.reached ? relay.row.Find(to) : nullptr;
      if (view == nullptr || !view->reachable || !view->holds_lease || view->since < settled) {
        continue;
      }
      // A change of the route costs messages, so one that works is kept.
      if (chosen.has_value() && (old == connectivity_.routes.end() || old->via != via)) continue;
      chosen = Route{.to = to, .via = via, .incarnation = view->incarnation};
    }
    if (chosen.has_value()) routes.push_back(*chosen);
  }
  return routes;
}

std::optional<ClusterClocks> Liveness::ChooseClock() {
  std::vector<PeerClock> heard;
  bool expects_more = false;
  for (const NodeId voter : voters_) {
    const Peer* const peer = Find(voter);
    if (peer == nullptr || peer->suspicion.verdict() == Suspicion::Verdict::kSuspected) continue;
    const bool is_known = peer->clock && !IsUnasked(*peer->clock);
    if (is_known) heard.push_back(*peer->clock);
    expects_more = expects_more || !is_known;
  }
  const bool votes = std::ranges::binary_search(voters_, self_);
  return clock_.Choose({.heard = heard,
                        .count = voters_.size(),
                        .includes_self = votes,
                        .expects_more = expects_more},
                       now_);
}

std::vector<PeerView> Liveness::OwnRow() const {
  std::vector<PeerView> row;
  row.reserve(peers_.size());
  for (const auto& [node, peer] : peers_) {
    row.push_back({.node = node,
                   .reachable = peer.reached,
                   .since = now_ - peer.reached_changed_at,
                   .holds_lease = peer.row.holds_lease(),
                   .incarnation = peer.incarnation});
  }
  return row;
}

Peer* Liveness::Find(NodeId node) {
  const auto found = peers_.find(node);
  return found == peers_.end() ? nullptr : &found->second;
}

const Peer* Liveness::Find(NodeId node) const {
  const auto found = peers_.find(node);
  return found == peers_.end() ? nullptr : &found->second;
}

}  // namespace warren::replication
