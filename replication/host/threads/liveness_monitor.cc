#include "replication/host/threads/liveness_monitor.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/threads/thread_name.h"
#include "replication/host/threads/machine_clock.h"
#include "replication/liveness/heartbeat.h"
#include "replication/protocol/versions.h"
#include "replication/wire/envelope.h"

namespace warren::replication {
namespace {

constexpr size_t kItemsMax = 16'384;
constexpr absl::Duration kLoggedStepMin = absl::Seconds(1);

}  // namespace

LivenessMonitor::LivenessMonitor(const LivenessConfig& config, Platform platform)
    : platform_(std::move(platform)),
      mailbox_(kItemsMax),
      logged_{.reached = {}, .timeout_factor = config.timeout_factor},
      liveness_(config, platform_.self, platform_.incarnation,
                ClockChoice(ReadClocks(*platform_.clock), platform_.stored_clock,
                            platform_.clock->Now(), config.clock_bug)) {}

LivenessMonitor::~LivenessMonitor() { Stop(); }

void LivenessMonitor::Start(Transport* transport) {
  transport_ = transport;
  thread_ = std::thread([this] { Loop(); });
}

void LivenessMonitor::Stop() {
  if (!thread_.joinable()) return;
  stopping_ = true;
  mailbox_.Interrupt();
  thread_.join();
  const absl::MutexLock lock(&mutex_);
  const base::MonotonicTime now = platform_.clock->Now();
  liveness_.clock().Read(ReadClocks(*platform_.clock), now);
  platform_.store_clock(liveness_.clock().Record(now));
}

// ---- From other threads

void LivenessMonitor::Post(Item item) {
  ++unhandled_;
  mailbox_.Post(std::move(item));
}

void LivenessMonitor::SetPeers(const std::vector<PeerAddress>& peers, std::vector<NodeId> voters) {
  std::vector<NodeId> nodes = {platform_.self};
  {
    const absl::MutexLock lock(&mutex_);
    for (const PeerAddress& peer : peers) {
      names_[peer.node] = peer.name;
      if (peer.node != platform_.self) nodes.push_back(peer.node);
    }
    nodes_ = nodes;
  }
  if (voters.empty()) voters = nodes;
  Post(Peers{.nodes = std::move(nodes), .voters = std::move(voters)});
}

void LivenessMonitor::SetLogClock(absl::Time zero) {
  const absl::MutexLock lock(&mutex_);
  liveness_.clock().SetLog(zero);
  Post(WakeUp());
}

ClusterClocks LivenessMonitor::OwnClocks() {
  const absl::MutexLock lock(&mutex_);
  return liveness_.clock().own();
}

std::string LivenessMonitor::NameOf(NodeId node) const {
  const absl::MutexLock lock(&mutex_);
  const auto found = names_.find(node);
  return found == names_.end() ? absl::StrCat(node.value()) : found->second;
}

void LivenessMonitor::OnBeat(NodeId from, const base::Bytes& body) {
  absl::StatusOr<Heartbeat> beat = DecodeBeat(body.view());
  if (!beat.ok() || beat->from != from) {
    platform_.logger.Warning("peer.beat_refused",
                             {{"peer", NameOf(from)}, {"why", beat.status().ToString()}});
    return;
  }
  // The heartbeat must not overtake the news that an earlier stream was lost.
  if (const size_t waiting = unhandled_; waiting > 0) {
    if (waiting < kItemsMax) Post(*std::move(beat));
    return;
  }
  // Most heartbeats change nothing that cannot wait until the thread sends its own.
  const absl::MutexLock lock(&mutex_);
  liveness_.OnBeat(*beat, platform_.clock->Now());
  if (liveness_.NextDeadline() < wakes_at_) Post(WakeUp());
}

void LivenessMonitor::OnConnected(NodeId peer, StreamClass stream) {
  if (stream == StreamClass::kControl) Post(Opened{.peer = peer});
  // Messages that were sent while the stream was closed are lost, and their senders have not been
  // told.
  if (stream == StreamClass::kData) Post(Lost{.peer = peer, .stream = stream});
}

void LivenessMonitor::OnStreamLost(NodeId peer, StreamClass stream) {
  Post(Lost{.peer = peer, .stream = stream});
}

void LivenessMonitor::OnDisconnected(NodeId peer, StreamClass stream, const absl::Status& why) {
  std::string text(why.message());
  if (absl::IsAborted(why)) {
    Post(Lost{.peer = peer, .stream = stream, .why = std::move(text)});
  } else if (stream == StreamClass::kControl && absl::IsUnavailable(why)) {
    Post(Unreachable{.peer = peer, .why = std::move(text)});
  }
}

Matrix LivenessMonitor::view() const {
  const absl::MutexLock lock(&mutex_);
  Matrix view = liveness_.view();
  for (const NodeId node : nodes_) {  // The thread may not have seen the latest SetPeers() yet.
    const auto row = std::ranges::lower_bound(view, node, {}, &MatrixRow::observer);
    if (row == view.end() || row->observer != node) view.emplace(row)->observer = node;
  }
  return view;
}

Connectivity LivenessMonitor::connectivity() const {
  const absl::MutexLock lock(&mutex_);
  return liveness_.connectivity();
}

bool LivenessMonitor::HoldsLease() const {
  const absl::MutexLock lock(&mutex_);
  return liveness_.HoldsLease(platform_.clock->Now());
}

// ---- The thread

void LivenessMonitor::Loop() {
  base::NameThisThread("watch");
  std::vector<Item> items;
  while (!stopping_) {
    mailbox_.Drain(&items);
    for (const Item& item : items) {
      std::visit([this](const auto& each) { On(each); }, item);
    }
    unhandled_ -= items.size();
    items.clear();
    WatchLog();
    NotifyChanges();
    base::MonotonicTime next;
    {
      const absl::MutexLock lock(&mutex_);
      next = wakes_at_ = liveness_.NextDeadline();
    }
    mailbox_.Wait(std::min(next - platform_.clock->Now(), absl::Seconds(1)));
  }
}

void LivenessMonitor::On(const Peers& item) {
  // Removed peers send nothing more, so groups must not wait for them.
  for (const NodeId peer : peers_) {
    if (std::find(item.nodes.begin(), item.nodes.end(), peer) != item.nodes.end()) continue;
    platform_.logger.Info("peer.removed", {{"peer", NameOf(peer)}});
    platform_.tell(
        {.node = peer, .news = NodeNews::kSuspected, .incarnation = {}, .removed = true});
  }
  peers_ = item.nodes;
  const absl::MutexLock lock(&mutex_);
  liveness_.SetPeers(item.nodes, item.voters, platform_.clock->Now());
}

void LivenessMonitor::On(const Heartbeat& beat) {
  const absl::MutexLock lock(&mutex_);
  liveness_.OnBeat(beat, platform_.clock->Now());
}

void LivenessMonitor::On(const Lost& item) {
  if (item.stream == StreamClass::kControl) {
    if (!item.why.empty()) why_broken_[item.peer] = item.why;
    const absl::MutexLock lock(&mutex_);
    liveness_.OnStreamLost(item.peer, platform_.clock->Now());
  }
  platform_.tell({.node = item.peer, .news = NodeNews::kBroken, .incarnation = {}});
}

void LivenessMonitor::On(const Opened& item) {
  why_broken_.erase(item.peer);
  const absl::MutexLock lock(&mutex_);
  liveness_.OnStreamOpened(item.peer, platform_.clock->Now());
}

void LivenessMonitor::On(const Unreachable& item) {
  why_broken_[item.peer] = item.why;
  const absl::MutexLock lock(&mutex_);
  liveness_.OnUnreachable(item.peer, platform_.clock->Now());
}

void LivenessMonitor::WatchLog() {
  if (!platform_.log_progress) return;
  const log::LogProgress log = platform_.log_progress();
  absl::ReleasableMutexLock lock(&mutex_);
  const bool must_probe = liveness_.OnLogSample(log.rounds, log.is_waiting, platform_.clock->Now());
  lock.Release();
  if (must_probe) platform_.probe_log();
}

void LivenessMonitor::NotifyChanges() {
  const std::vector<uint64_t> progress = platform_.progress();
  std::vector<std::pair<NodeId, Heartbeat>> beats;
  Liveness::Changes changes;
  Connectivity connectivity;
  std::vector<NodeChanged> news;
  {
    const absl::MutexLock lock(&mutex_);
    const base::MonotonicTime now = platform_.clock->Now();
    liveness_.clock().Read(ReadClocks(*platform_.clock), now);
    changes = liveness_.Advance(now);
    if (const auto record = liveness_.clock().TakeRecord(now)) platform_.store_clock(*record);
    beats = liveness_.TakeBeats(now, progress);
    if (changes.reach) connectivity = liveness_.connectivity();
    const auto add = [&news, this](const std::vector<NodeId>& nodes,
                                   NodeNews what) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
      for (const NodeId node : nodes) {
        news.push_back({.node = node, .news = what, .incarnation = liveness_.IncarnationOf(node)});
      }
    };
    add(changes.restarted, NodeNews::kRestarted);
    add(changes.trusted, NodeNews::kTrusted);
    add(changes.suspected, NodeNews::kSuspected);
  }
  NotifyClocks(changes.clock);
  for (const NodeChanged& each : news) {
    Log(each);
    platform_.tell(each);
  }
  if (changes.reach) {
    Log(connectivity);
    platform_.reach({.connectivity = std::move(connectivity)});
  }
  if (changes.lease.has_value()) platform_.lease(*changes.lease);
  if (changes.matrix || changes.reach) changed_.Emit();
  Send(std::move(beats));
}

void LivenessMonitor::NotifyClocks(const std::optional<ClusterClocks>& chosen) {
  if (chosen) {
    platform_.clock_changed({.clocks = *chosen});
    cluster_wall_ = chosen->wall;
  }
  const absl::Time own = OwnClocks().wall;
  const absl::Duration step = own - std::exchange(own_wall_, own).value_or(own);
  if (absl::AbsDuration(step) > kLoggedStepMin) {
    platform_.logger.Warning(
        "node.clock_stepped",
        {{"by", absl::FormatDuration(absl::Trunc(step, absl::Milliseconds(1)))}});
  }
  const absl::Duration ahead = own - cluster_wall_.value_or(own);
  const bool differs = absl::AbsDuration(ahead) > kLoggedStepMin;
  if (std::exchange(does_clock_differ_, differs) == differs) return;
  if (differs) {
    platform_.logger.Warning(
        "node.clock_differs",
        {{"ahead", absl::FormatDuration(absl::Trunc(ahead, absl::Milliseconds(1)))}});
  } else {
    platform_.logger.Info("node.clock_agrees", {});
  }
}

// The format depends on the peer's version, not on the cluster's: a starting node must compare
// clocks before it can read the catalog.
void LivenessMonitor::Send(std::vector<std::pair<NodeId, Heartbeat>> beats) {
  if (beats.empty()) return;
  const std::vector<StreamStats> streams = transport_->GetStats();
  for (auto& addressed : beats) {
    const NodeId peer = addressed.first;
    Heartbeat& beat = addressed.second;
    const auto supports_details = [this, peer](const StreamStats& each) {
      return each.peer == peer && each.stream == StreamClass::kControl && each.connected &&
             std::min(each.protocol_max, platform_.protocol_max) >= kProtocolUpgradingMachines;
    };
    if (std::ranges::none_of(streams, supports_details)) {
      // An older version would never forget a clock that is ahead. Until the peer is heard, a
      // starting node reports none. This version uses no clock of a heartbeat without an echo.
      if (beat.echo_number == 0 && beat.clock_details && beat.clock_details->generation == 0) {
        beat.clock = absl::UnixEpoch();
      }
      beat.clock_details.reset();
      beat.log_delay_seconds = 0;
    }
    transport_->Send(
        peer, StreamClass::kControl,
        Wrap(EnvelopeKind::kBeat, raft::GroupId(), 0, base::BytesChain(EncodeBeat(beat))));
  }
}

void LivenessMonitor::LogStalls(const Connectivity& before, const Connectivity& now) const {
  const base::Logger& log = platform_.logger;
  for (const auto& [node, seconds] : now.log_delays) {
    if (!now.IsStalled(node) || before.IsStalled(node)) continue;
    if (node == platform_.self) {
      log.Error("disk.stalled", {{"seconds", seconds}});
    } else {
      log.Warning("peer.disk_stalled", {{"peer", NameOf(node)}, {"seconds", seconds}});
    }
  }
  for (const auto& [node, seconds] : before.log_delays) {
    if (!before.IsStalled(node) || now.IsStalled(node)) continue;
    if (node == platform_.self) {
      log.Info("disk.resumed", {{"seconds", seconds}});
    } else if (now.reached.Contains(node)) {
      log.Info("peer.disk_resumed", {{"peer", NameOf(node)}, {"seconds", seconds}});
    }
  }
}

void LivenessMonitor::Log(const Connectivity& now) {
  const Connectivity before = std::exchange(logged_, now);
  LogStalls(before, now);
  if (now.timeout_factor > before.timeout_factor) {
    platform_.logger.Warning("node.timeouts_raised", {{"factor", now.timeout_factor}});
  } else if (now.timeout_factor < before.timeout_factor) {
    platform_.logger.Info("node.timeouts_lowered", {{"factor", now.timeout_factor}});
  }
  for (const Route& route : now.routes) {
    if (std::ranges::find(before.routes, route) != before.routes.end()) continue;
    platform_.logger.Warning("peer.relayed",
                             {{"peer", NameOf(route.to)}, {"via", NameOf(route.via)}});
  }
}

void LivenessMonitor::Log(const NodeChanged& change) {
  const std::string name = NameOf(change.node);
  if (change.news == NodeNews::kSuspected) {
    const auto broken = why_broken_.find(change.node);
    const std::string why = broken == why_broken_.end() ? "no heartbeats" : broken->second;
    const base::Logger log = platform_.logger.With({{"peer", name}, {"why", why}});
    // If no heartbeat was ever received, the peer has just joined or this node has just started.
    const bool is_lost = change.incarnation != Incarnation();
    is_lost ? log.Warning("peer.suspected") : log.Info("peer.suspected");
  } else {
    platform_.logger.Info(change.news == NodeNews::kRestarted ? base::LogName("peer.restarted")
                                                              : base::LogName("peer.trusted"),
                          {{"peer", name}, {"incarnation", change.incarnation.value()}});
  }
}

}  // namespace warren::replication
