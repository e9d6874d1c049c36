// Notifies the shards of a simulated node about other nodes, like host/dispatcher.cc and
// host/liveness_monitor.cc.
#include <algorithm>
#include <utility>

#include "chaos/nodes/node.h"
#include "fmt/format.h"
#include "replication/host/threads/machine_clock.h"
#include "replication/liveness/heartbeat.h"
#include "replication/wire/envelope.h"

namespace warren::node_sim {

using replication::Envelope;
using replication::EnvelopeKind;
using replication::NodeChanged;
using replication::NodeNews;

void Node::SetPeers(std::vector<NodeId> nodes, std::vector<NodeId> voters) {
  In(Duration(0), Label(10), [this, nodes = std::move(nodes), voters = std::move(voters)] {
    for (const NodeId peer : process_->peers) {
      if (std::find(nodes.begin(), nodes.end(), peer) != nodes.end()) continue;
      Tell({.node = peer, .news = NodeNews::kSuspected, .incarnation = {}, .removed = true});
    }
    process_->peers = nodes;
    process_->liveness->SetPeers(nodes, voters, clock_.Now());
    NotifyChanges();
  });
}

void Node::OnFrame(NodeId from, StreamClass /*stream*/, std::vector<base::Bytes> messages) {
  In(Duration(0), Label(11), [this, from, messages = std::move(messages)] {
    std::vector<std::vector<Envelope>> envelopes(shards());
    bool beats = false;
    for (const base::Bytes& message : messages) {
      absl::StatusOr<Envelope> envelope = replication::Open(message);
      if (!envelope.ok()) {
        timeline_->Violated("Envelope", envelope.status().ToString());
        return;
      }
      if (envelope->kind == EnvelopeKind::kBeat) {
        const auto beat = replication::DecodeBeat(envelope->body.view());
        if (!beat.ok()) return timeline_->Violated("Beat", beat.status().ToString());
        process_->liveness->OnBeat(*beat, clock_.Now());
        beats = true;
        continue;
      }
      const ShardNo shard = replication::IsForShard(envelope->kind)
                                ? static_cast<ShardNo>(envelope->shard % shards())
                                : ShardOfGroup(envelope->group);
      envelopes[shard].push_back(*std::move(envelope));
    }
    for (ShardNo shard = 0; shard < shards(); ++shard) {
      if (envelopes[shard].empty()) continue;
      Post(shard, replication::FromPeer{.from = from, .messages = std::move(envelopes[shard])});
    }
    if (beats) NotifyChanges();
  });
}

void Node::OnStreamLost(NodeId from, StreamClass stream) {
  In(Duration(0), Label(12), [this, from, stream] {
    if (stream == StreamClass::kControl) process_->liveness->OnStreamLost(from, clock_.Now());
    Tell({.node = from, .news = NodeNews::kBroken, .incarnation = {}});
    NotifyChanges();
  });
}

void Node::OnConnected(NodeId peer, StreamClass stream) {
  In(Duration(0), Label(13), [this, peer, stream] {
    // Like replication::LivenessMonitor: messages were lost while the stream was closed.
    if (stream == StreamClass::kData) {
      Tell({.node = peer, .news = NodeNews::kBroken, .incarnation = {}});
    }
    if (stream != StreamClass::kControl) return;
    process_->liveness->OnStreamOpened(peer, clock_.Now());
    NotifyChanges();
  });
}

void Node::OnDisconnected(NodeId peer, StreamClass stream, const absl::Status& why) {
  In(Duration(0), Label(14), [this, peer, stream, broke = absl::IsAborted(why)] {
    const bool control = stream == StreamClass::kControl;
    if (broke) {
      if (control) process_->liveness->OnStreamLost(peer, clock_.Now());
      Tell({.node = peer, .news = NodeNews::kBroken, .incarnation = {}});
    } else if (control) {
      process_->liveness->OnUnreachable(peer, clock_.Now());
    }
    NotifyChanges();
  });
}

void Node::Tell(const NodeChanged& item) { PostToAll(item); }

void Node::SetLogClock(absl::Time zero) { process_->liveness->clock().SetLog(zero); }

void Node::ReadClocks() {
  replication::ClockChoice& choice = process_->liveness->clock();
  choice.Read(replication::ReadClocks(clock_), clock_.Now());
  clock_file_ = choice.TakeRecord(clock_.Now()).value_or(clock_file_);
}

void Node::NotifyChanges() {
  ReadClocks();
  replication::Liveness& liveness = *process_->liveness;
  const base::MonotonicTime now = clock_.Now();
  const log::LogProgress log = process_->log->GetProgress();
  if (liveness.OnLogSample(log.rounds, log.is_waiting, now)) {
    process_->log->Probe();
    KickLog();
  }
  const replication::Liveness::Changes changes = liveness.Advance(now);
  if (changes.clock.has_value()) PostToAll(replication::ClockChanged{.clocks = *changes.clock});
  std::vector<uint64_t> progress;
  for (const ShardSlot& slot : process_->shards) progress.push_back(slot.progress);
  auto beats = liveness.TakeBeats(now, progress);
  const auto tell = [&](const std::vector<NodeId>& nodes, NodeNews news) {
    for (const NodeId node : nodes) {
      timeline_->Trace([&] {
        return fmt::format("n{} considers n{} {}", id_.value(), node.value(),
                           news == NodeNews::kSuspected ? "suspected"
                           : news == NodeNews::kTrusted ? "trusted"
                                                        : "restarted");
      });
      Tell({.node = node, .news = news, .incarnation = liveness.IncarnationOf(node)});
    }
  };
  tell(changes.restarted, NodeNews::kRestarted);
  tell(changes.trusted, NodeNews::kTrusted);
  tell(changes.suspected, NodeNews::kSuspected);
  if (changes.reach) PostToAll(replication::ReachChanged{.connectivity = liveness.connectivity()});
  for (auto& [peer, beat] : beats) {
    SendToPeer(peer, StreamClass::kControl,
               replication::Wrap(EnvelopeKind::kBeat, GroupId(), 0,
                                 base::BytesChain(replication::EncodeBeat(beat))));
  }
  In(UntilDue(liveness.NextDeadline()), Label(15), [this, token = ++process_->watch_token] {
    if (process_->watch_token == token) NotifyChanges();
  });
}

}  // namespace warren::node_sim
