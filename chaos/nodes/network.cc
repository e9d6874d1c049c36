#include "chaos/nodes/network.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "chaos/seed_runs/draw.h"
#include "replication/host/shard/relay.h"
#include "replication/protocol/message_codec.h"
#include "replication/wire/envelope.h"

namespace warren::node_sim {
namespace {

using replication::ConnectSchedule;
using replication::kAllStreamClasses;

// The time until a paused node checks again whether it can connect.
constexpr Duration kRetryMax = Milliseconds(300);
constexpr int kRoundTripsPerConnect = 6;
// The time until an endpoint learns that a stream has ended, if both nodes run.
constexpr Duration kNewsMax = Milliseconds(3);

Duration ToSimulated(absl::Duration duration) {
  return Duration(absl::ToInt64Microseconds(duration));
}

bool IsRequestOrAnswer(const base::Bytes& message) {
  using replication::EnvelopeKind;
  constexpr size_t kRelayBytes = replication::Relay::kOverheadBytes;
  auto envelope = replication::Open(message);
  if (envelope.ok() && envelope->kind == EnvelopeKind::kRelay && message.size() > kRelayBytes) {
    envelope = replication::Open(message.Slice(kRelayBytes));
  }
  if (!envelope.ok()) return false;
  const EnvelopeKind kind = envelope->kind;
  if (kind == EnvelopeKind::kCreateGroup || kind == EnvelopeKind::kCreated) return true;
  if (kind != EnvelopeKind::kToLeader && kind != EnvelopeKind::kToSession) return false;
  const auto decoded = replication::DecodeSessionMessage(envelope->body);
  return decoded.ok() && (std::holds_alternative<replication::Request>(*decoded) ||
                          std::holds_alternative<replication::Reply>(*decoded));
}

}  // namespace

Network::Network(const NetworkSetup& setup, Timeline* timeline)
    : setup_(setup), timeline_(timeline), rng_(timeline->MakeRng(RngUse::kNetwork)) {}

uint64_t Network::Label(uint64_t what, const Key& key) const {
  const auto& [from, to, stream] = key;
  return what << 48 | from.value() << 32 | to.value() << 16 | static_cast<uint64_t>(stream);
}

Endpoint* Network::Find(NodeId node) const {
  const auto found = up_.find(node);
  return found == up_.end() ? nullptr : found->second;
}

bool Network::Reaches(NodeId from, NodeId to) const {
  return !cuts_.contains({from, to}) && !cuts_.contains({to, from});
}

Duration Network::DrawDelay(const Key& key) {
  Duration delay = seed_runs::DrawBetween(rng_, setup_.delay_min, setup_.delay_max);
  const auto slow = slow_.find({std::get<0>(key), std::get<1>(key)});
  if (slow != slow_.end()) delay += seed_runs::DrawAround(rng_, slow->second);
  return delay;
}

// ---- Nodes

void Network::OnUp(NodeId node, Endpoint* endpoint) {
  up_[node] = endpoint;
  paused_.erase(node);
  if (!members_.contains(node)) return;
  for (const NodeId peer : members_) {
    if (peer == node) continue;
    for (const StreamClass stream : kAllStreamClasses) {
      TryOpenIn(seed_runs::DrawBetween(rng_, Duration(100), Milliseconds(5)), {node, peer, stream});
    }
  }
}

void Network::OnDown(NodeId node, EndNotice notice) {
  for (auto& [key, stream] : streams_) {
    const auto& [from, to, kind] = key;
    stream.tries += from == node ? 1 : 0;
    if (from == node && stream.open) BreakStream(key, EndNotice::kNoProcess, notice);
    if (to == node && stream.open) BreakStream(key, notice, EndNotice::kNoProcess);
    if (from == node) stream.refused = false;
    if (from == node) stream.schedule.reset();
    if (to == node) stream.half_open = false;  // The receiver has ended, too.
  }
  up_.erase(node);
}

void Network::SetPaused(NodeId node, bool paused) {
  if (paused) {
    paused_.insert(node);
  } else {
    paused_.erase(node);
  }
}

void Network::SetMembers(const std::set<NodeId>& members) {
  const std::set<NodeId> before = std::exchange(members_, members);
  for (auto& [key, stream] : streams_) {
    const auto& [from, to, kind] = key;
    if (members_.contains(from) && members_.contains(to)) continue;
    ++stream.tries;
    if (stream.open) BreakStream(key, EndNotice::kSilence, EndNotice::kReset);
  }
  for (const auto& [node, endpoint] : up_) {
    if (!members_.contains(node)) continue;
    for (const NodeId peer : members_) {
      if (peer == node || (before.contains(peer) && before.contains(node))) continue;
      for (const StreamClass stream : kAllStreamClasses) {
        TryOpenIn(seed_runs::DrawBetween(rng_, Duration(100), Milliseconds(5)),
                  {node, peer, stream});
      }
    }
  }
}

// ---- Opening streams

ConnectSchedule& Network::ScheduleOf(const Key& key) {
  std::optional<ConnectSchedule>& schedule = At(key).schedule;
  if (!schedule.has_value()) {
    schedule.emplace(replication::TransportConfig(), base::Rng(rng_.Next()), setup_.connect_bug);
  }
  return *schedule;
}

bool Network::Answers(const Key& key) const {
  const auto& [from, to, kind] = key;
  return Find(to) != nullptr && Reaches(from, to) && !paused_.contains(to);
}

void Network::TryOpenIn(Duration delay, const Key& key) {
  ++At(key).tries;
  InThisTry(delay, key, [this, key] { TryOpen(key); });
}

void Network::InThisTry(Duration delay, const Key& key, std::function<void()> step) {
  timeline_->In(delay, Label(1, key), [this, key, number = At(key).tries, step = std::move(step)] {
    if (At(key).tries != number) return;
    // A paused process goes on when it continues.
    if (paused_.contains(std::get<0>(key))) return InThisTry(kRetryMax, key, step);
    step();
  });
}

// A peer that does not answer refuses the attempt after one round trip.
void Network::TryOpen(const Key& key) {
  if (At(key).open || Find(std::get<0>(key)) == nullptr) return;
  const Duration needs = seed_runs::DrawBetween(rng_, setup_.connect_max / 2, setup_.connect_max);
  const Duration round_trip = needs / kRoundTripsPerConnect;
  const Duration dial_limit = ToSimulated(ScheduleOf(key).dial_limit());
  const Duration attempt_limit = ToSimulated(ScheduleOf(key).attempt_limit());
  if (round_trip > dial_limit) {
    InThisTry(dial_limit, key, [this, key] {
      using Host = ConnectSchedule::Host;
      ++timeline_->stats().connect_timeouts;
      FailTry(key,
              ScheduleOf(key).OnDialTimeout(Answers(key) ? Host::kAnswersLate : Host::kSilent));
    });
  } else if (!Answers(key)) {
    InThisTry(round_trip, key, [this, key, round_trip] {
      FailTry(key, ScheduleOf(key).OnFailure(absl::FromChrono(round_trip)));
    });
  } else if (needs > attempt_limit) {
    InThisTry(attempt_limit, key, [this, key] {
      ++timeline_->stats().connect_timeouts;
      FailTry(key, ScheduleOf(key).OnAttemptTimeout());
    });
  } else {
    InThisTry(needs, key, [this, key, needs] { Open(key, needs); });
  }
}

void Network::FailTry(const Key& key, absl::Duration retry_delay) {
  const auto& [from, to, kind] = key;
  if (!std::exchange(At(key).refused, true)) {
    Find(from)->OnDisconnected(to, kind, absl::UnavailableError("the peer does not answer"));
  }
  TryOpenIn(ToSimulated(retry_delay), key);
}

void Network::Open(const Key& key, Duration took) {
  if (!Answers(key)) return FailTry(key, ScheduleOf(key).OnFailure(absl::FromChrono(took)));
  const auto& [from, to, kind] = key;
  Stream& stream = At(key);
  ScheduleOf(key).OnOpened(absl::FromChrono(took / kRoundTripsPerConnect), absl::FromChrono(took));
  // The receiver learns that the old stream has ended before the new one opens.
  if (stream.half_open) TellLost(key);
  stream.open = true;
  stream.refused = false;
  ++stream.life;
  stream.opened = stream.last_arrival = timeline_->now();
  Find(from)->OnConnected(to, kind);
}

// ---- Frames

bool Network::Send(NodeId from, NodeId to, StreamClass kind, base::Bytes message) {
  const Key key{from, to, kind};
  const auto found = streams_.find(key);
  if (found == streams_.end() || !found->second.open) return false;
  Stream& stream = found->second;
  // The last message may exceed the limit, as in the real transport.
  if (message.empty() || stream.queued_bytes >= setup_.queued_bytes_max) return false;
  const Time now = timeline_->now();
  if (now < requests_disturbed_until_ && !calm_ && IsRequestOrAnswer(message) && rng_.OneIn(2)) {
    DeliverAgain(key, message);
    if (rng_.OneIn(8)) return true;
  }
  stream.queued_bytes += message.size();
  if (!stream.frames.empty() && stream.frames.back().sent == now) {  // Sent in one frame.
    stream.frames.back().bytes += message.size();
    stream.frames.back().messages.push_back(std::move(message));
    return true;
  }
  Frame frame;
  frame.sent = now;
  frame.arrives = stream.last_arrival = std::max(stream.last_arrival, now + DrawDelay(key));
  frame.bytes = message.size();
  frame.messages.push_back(std::move(message));
  stream.frames.push_back(std::move(frame));
  Schedule(key, stream.last_arrival);
  return true;
}

void Network::Schedule(const Key& key, Time at) {
  timeline_->At(at, Label(2, key), [this, key, life = At(key).life] {
    if (At(key).life == life) DeliverDue(key);
  });
}

void Network::DeliverDue(const Key& key) {
  const auto& [from, to, kind] = key;
  Stream& stream = At(key);
  while (stream.open && !stream.frames.empty() &&
         stream.frames.front().arrives <= timeline_->now() && !cuts_.contains({from, to}) &&
         !stalled_.contains(key)) {
    Frame frame = std::move(stream.frames.front());
    stream.frames.pop_front();
    stream.queued_bytes -= frame.bytes;
    Endpoint* const receiver = Find(to);
    if (receiver == nullptr) return;
    ++timeline_->stats().frames;
    for (const base::Bytes& message : frame.messages) timeline_->Mix(message.size());
    receiver->OnFrame(from, kind, std::move(frame.messages));
  }
}

// ---- Breaking streams

void Network::BreakStream(const Key& key, EndNotice to_sender, EndNotice to_receiver) {
  Stream& stream = At(key);
  ++timeline_->stats().streams_broken;
  stream.open = false;
  stream.half_open = true;
  const uint64_t life = ++stream.life;
  stream.queued_bytes = 0;
  for (Frame& frame : std::exchange(stream.frames, {})) {
    const bool comes = setup_.stragglers_one_in != 0 && rng_.OneIn(setup_.stragglers_one_in);
    if (comes && !calm_) LetStraggle(key, std::move(frame));
  }
  const auto draw = [this](EndNotice notice) {
    return notice == EndNotice::kReset
               ? seed_runs::DrawBetween(rng_, Duration(0), kNewsMax)
               : seed_runs::DrawBetween(rng_, setup_.broken_after_min, setup_.broken_after_max);
  };
  const Duration sender_hears = draw(to_sender);
  const Duration receiver_hears = draw(to_receiver);
  if (to_receiver == EndNotice::kNoProcess) stream.half_open = false;
  timeline_->In(receiver_hears, Label(3, key), [this, key, life] {
    Stream& now = At(key);
    if (now.half_open && now.life == life) TellLost(key);
  });
  if (to_sender == EndNotice::kNoProcess) return;
  timeline_->In(sender_hears, Label(4, key), [this, key, life] {
    const auto [sender, receiver, stream_kind] = key;
    Endpoint* const endpoint = Find(sender);
    if (endpoint == nullptr || At(key).life != life || !members_.contains(receiver)) return;
    endpoint->OnDisconnected(receiver, stream_kind, absl::AbortedError("the stream broke"));
    const absl::Duration delay = ScheduleOf(key).OnBroken(
        absl::FromChrono(timeline_->now() - At(key).opened), ConnectSchedule::Break::kOther);
    TryOpenIn(ToSimulated(delay) + seed_runs::DrawBetween(rng_, Duration(50), kNewsMax), key);
  });
}

void Network::TellLost(const Key& key) {
  const auto& [from, to, kind] = key;
  At(key).half_open = false;
  if (Endpoint* const receiver = Find(to)) receiver->OnStreamLost(from, kind);
}

void Network::LetStraggle(const Key& key, Frame frame) {
  const Duration late = seed_runs::DrawBetween(rng_, Duration(0), Milliseconds(400));
  timeline_->In(late, Label(5, key), [this, key, messages = std::move(frame.messages)]() mutable {
    const auto& [from, to, kind] = key;
    Endpoint* const receiver = Find(to);
    if (receiver == nullptr || cuts_.contains({from, to}) || calm_) return;
    ++timeline_->stats().stragglers;
    receiver->OnFrame(from, kind, std::move(messages));
  });
}

// The longest delay exceeds the time after which a sender repeats its request.
void Network::DeliverAgain(const Key& key, base::Bytes message) {
  const Duration late_max = rng_.OneIn(2) ? Milliseconds(300) : Seconds(8);
  const Duration late = seed_runs::DrawBetween(rng_, Duration(0), late_max);
  timeline_->In(late, Label(7, key), [this, key, message = std::move(message)] {
    const auto& [from, to, kind] = key;
    Endpoint* const receiver = Find(to);
    if (receiver == nullptr || cuts_.contains({from, to}) || !members_.contains(from)) return;
    ++timeline_->stats().late_requests;
    receiver->OnFrame(from, kind, {message});
  });
}

void Network::Break(NodeId from, NodeId to, StreamClass kind) {
  const Key key{from, to, kind};
  if (At(key).open) BreakStream(key, EndNotice::kReset, EndNotice::kReset);
}

// ---- Links

void Network::Cut(NodeId from, NodeId to) {
  if (from == to || cuts_.contains({from, to}) || calm_) return;
  const uint64_t number = ++last_cut_;
  cuts_[{from, to}] = number;
  // Both directions break, because acknowledgements do not arrive either.
  for (const StreamClass kind : kAllStreamClasses) {
    for (const Key& key : {Key{from, to, kind}, Key{to, from, kind}}) {
      const Duration after =
          seed_runs::DrawBetween(rng_, setup_.broken_after_min, setup_.broken_after_max);
      timeline_->In(after, Label(6, key), [this, key, number, from, to] {
        const auto cut = cuts_.find({from, to});
        if (cut == cuts_.end() || cut->second != number || !At(key).open) return;
        BreakStream(key, EndNotice::kReset, EndNotice::kSilence);
      });
    }
  }
}

void Network::Heal(NodeId from, NodeId to) {
  if (cuts_.erase({from, to}) == 0) return;
  for (const StreamClass kind : kAllStreamClasses) DeliverLate({from, to, kind});
}

void Network::EndStall(NodeId from, NodeId to, StreamClass kind) {
  if (stalled_.erase({from, to, kind}) > 0) DeliverLate({from, to, kind});
}

// Delayed messages arrive when they are sent again.
void Network::DeliverLate(const Key& key) {
  Stream& stream = At(key);
  if (!stream.open || stream.frames.empty()) return;
  Time at = timeline_->now() + seed_runs::DrawBetween(rng_, Duration(0), Milliseconds(200));
  for (Frame& frame : stream.frames) {
    frame.arrives = at = std::max(at, frame.arrives);
    Schedule(key, at);
  }
  stream.last_arrival = std::max(stream.last_arrival, at);
}

void Network::HealAll() {
  slow_.clear();
  const auto stalled = stalled_;
  for (const auto& [from, to, kind] : stalled) EndStall(from, to, kind);
  const auto cuts = cuts_;
  for (const auto& [link, number] : cuts) Heal(link.first, link.second);
}

void Network::SetSlow(NodeId from, NodeId to, Duration extra) {
  if (extra == Duration(0)) {
    slow_.erase({from, to});
  } else {
    slow_[{from, to}] = extra;
  }
}

}  // namespace warren::node_sim
