// Shard: sending messages to other nodes and shards.
#include <utility>
#include <vector>

#include "absl/functional/bind_front.h"

#include "raft/codec.h"
#include "replication/host/shard/shard.h"
#include "replication/protocol/message_codec.h"
#include "replication/wire/envelope.h"

namespace warren::replication {
namespace {

StreamClass StreamOf(const raft::Message& message) {
  switch (message.type) {
    case raft::MessageType::kSnapshot:
      return StreamClass::kSnapshot;
    // Including those without entries: they contain the commit index and must not overtake earlier
    // messages.
    case raft::MessageType::kAppend:
      return StreamClass::kData;
    default:
      return StreamClass::kControl;
  }
}

StreamClass StreamOf(EnvelopeKind kind) {
  switch (kind) {
    case EnvelopeKind::kBeat:
    case EnvelopeKind::kGroupGone:
      return StreamClass::kControl;
    case EnvelopeKind::kFetch:
    case EnvelopeKind::kFetched:
      return StreamClass::kSnapshot;
    default:
      return StreamClass::kData;
  }
}

}  // namespace

// ---- To other nodes

bool Shard::SendEnvelope(NodeId to, EnvelopeKind kind, GroupId group, ShardNo shard,
                         base::BytesChain body) {
  base::BytesChain message = Wrap(kind, group, shard, std::move(body));
  if (!Fits(to, group, message)) return false;
  const auto send = [&](NodeId peer, base::BytesChain each) {
    return Transmit(peer, StreamOf(kind), std::move(each));
  };
  if (kind == EnvelopeKind::kToLeader || kind == EnvelopeKind::kToSession ||
      kind == EnvelopeKind::kNote) {
    return retry_queue_.Send(Now(), to, std::move(message), send);
  }
  // A node that has just started sends requests before its streams to the peers work.
  if (kind == EnvelopeKind::kFetch || kind == EnvelopeKind::kFetched) {
    if (held_repair_.Send(Now(), to, std::move(message), send)) return true;
    LoggerOf(group).Warning("group.fetch_dropped", {{"peer", to.value()}});
    return false;
  }
  return send(to, std::move(message));
}

bool Shard::Transmit(NodeId to, StreamClass stream, base::BytesChain message) {
  return relay_.Send(to, stream, std::move(message),
                     absl::bind_front(&ShardPorts::SendToPeer, platform_.ports));
}

// No stream would ever accept a larger message, so it must not wait in front of others.
bool Shard::Fits(NodeId to, GroupId group, const base::BytesChain& message) const {
  const size_t bytes_max = platform_.ports->message_bytes_max() - Relay::kOverheadBytes;
  if (message.size() <= bytes_max) return true;
  LoggerOf(group).Error("peer.message_too_large",
                        {{"peer", to.value()}, {"bytes", message.size()}, {"max", bytes_max}});
  return false;
}

// Sends the messages that the streams have not accepted before. Those to removed nodes are dropped.
void Shard::SendHeldBack() {
  const auto send_by = [this](StreamClass stream) {
    return [this, stream](NodeId to, base::BytesChain message) {
      return IsRemoved(to) || Transmit(to, stream, std::move(message));
    };
  };
  const std::vector<NodeId> accepted =
      retry_queue_.TryAgain(Now(), send_by(StreamOf(EnvelopeKind::kToSession)));
  for (const NodeId node : accepted) ReattachSessions(node);
  held_repair_.TryAgain(Now(), send_by(StreamOf(EnvelopeKind::kFetched)));
  relay_.SendLossNotices(absl::bind_front(&ShardPorts::SendToPeer, platform_.ports));
}

bool Shard::SendNote(NodeId to, ShardNo shard, base::BytesChain note) {
  if (to == self() || !Trusts(to)) return false;
  return SendEnvelope(to, EnvelopeKind::kNote, GroupId(), shard, std::move(note));
}

bool Shard::SendRaft(GroupId group, raft::Message& message, Haste haste) {
  if (haste == Haste::kNow) append_timer_.OnSent(group, message);
  base::BytesChain bytes = Wrap(EnvelopeKind::kRaft, group, 0, raft::EncodeMessage(group, message));
  if (!Fits(message.to, group, bytes)) return false;
  return relay_.Send(message.to, StreamOf(message), std::move(bytes),
                     [&](NodeId to, StreamClass stream, base::BytesChain each) {
                       return platform_.ports->SendRaft(to, stream, std::move(each), haste);
                     });
}

void Shard::SendFetch(NodeId to, GroupId group, const FetchRequest& request) {
  SendEnvelope(to, EnvelopeKind::kFetch, group, 0, EncodeFetchRequest(request));
}

void Shard::SendFetched(NodeId to, GroupId group, const FetchAnswer& answer) {
  SendEnvelope(to, EnvelopeKind::kFetched, group, 0, EncodeFetchAnswer(group, answer));
}

// ---- Messages of sessions

// From a session to a member of a group.
void Shard::Send(NodeId to, GroupId group, SessionMessage message) {
  if (to != self()) {
    if (auto* const command = std::get_if<SessionCommand>(&message))
      command->may_wait = command->may_wait && protocol_ >= kProtocolSharedRounds;
    SendEnvelope(to, EnvelopeKind::kToLeader, group, 0, EncodeSessionMessage(message));
    return;
  }
  FromShard item{.group = group, .shard = 0, .to_leader = true, .message = std::move(message)};
  const ShardNo shard = ShardOf(group, platform_.shards);
  if (shard == platform_.shard) {
    local_.Add(std::move(item));
  } else {
    platform_.ports->SendToShard(shard, std::move(item));
  }
}

// From a group to a session.
void Shard::SendToSession(NodeId to, ShardNo shard, GroupId group, SessionMessage message) {
  if (to != self()) {
    const bool held =
        SendEnvelope(to, EnvelopeKind::kToSession, group, shard, EncodeSessionMessage(message));
    if (held) return;
    // The session attaches again when there is room.
    const auto note = [&](SessionId id, SessionEpoch epoch) {
      interrupted_[to][id] = {.shard = shard, .group = group, .epoch = epoch};
    };
    if (const auto* outcome = std::get_if<Outcome>(&message)) {
      note(outcome->session, outcome->epoch);
    } else if (const auto* refused = std::get_if<SessionRefused>(&message)) {
      note(refused->session, refused->epoch);
    }
    return;
  }
  FromShard item{.group = group, .shard = shard, .to_leader = false, .message = std::move(message)};
  if (shard == platform_.shard) {
    local_.Add(std::move(item));
  } else {
    platform_.ports->SendToShard(shard, std::move(item));
  }
}

// Tells the sessions whose messages were dropped to attach again. They notice a loss only when the
// next message arrives, so an idle consumer could wait forever.
void Shard::ReattachSessions(NodeId node) {
  const auto found = interrupted_.extract(node);
  if (found.empty()) return;
  for (const auto& [id, session] : found.mapped()) {
    SendToSession(node, session.shard, session.group,
                  SessionRefused{.session = id,
                                 .epoch = session.epoch,
                                 .number = {},
                                 .why = SessionRefusal::kAttachFirst,
                                 .leader = {},
                                 .retry_after = {}});
  }
}

}  // namespace warren::replication
