#include "replication/host/shard/relay.h"

#include <algorithm>

#include "base/coding.h"

namespace warren::replication {
namespace {

constexpr size_t kRelayHeaderBytes = Relay::kOverheadBytes - kEnvelopeHeaderBytes;

base::BytesChain RelayHeader(NodeId origin, NodeId target, StreamClass stream) {
  base::BytesBuilder header(kRelayHeaderBytes);
  base::PutFixed64(&header, origin.value());
  base::PutFixed64(&header, target.value());
  base::PutFixed8(&header, static_cast<uint8_t>(stream));
  return base::BytesChain(header.Freeze());
}

}  // namespace

const Route* Relay::FindRoute(NodeId to) const {
  const auto found = std::ranges::find(routes_, to, &Route::to);
  return found == routes_.end() ? nullptr : &*found;
}

bool Relay::Send(NodeId to, StreamClass stream, base::BytesChain message, SendFn send) const {
  const Route* const route = FindRoute(to);
  if (route == nullptr) return send(to, stream, std::move(message));
  // One shard of the relay forwards all messages of a group, which keeps their order.
  const absl::StatusOr<Envelope> head = Open(message.pieces().front());
  if (!head.ok()) return false;
  base::BytesChain body = RelayHeader(self_, to, stream);
  body.Append(std::move(message));
  return send(route->via, stream, Wrap(EnvelopeKind::kRelay, head->group, 0, std::move(body)));
}

std::optional<Relay::Arrival> Relay::OnEnvelope(const Envelope& envelope, SendFn send) {
  base::Reader reader(envelope.body.view());
  const NodeId origin(reader.Fixed64().value_or(0));
  const NodeId target(reader.Fixed64().value_or(0));
  const std::optional<uint8_t> stream = reader.Fixed8();
  if (!stream.has_value() || *stream >= kStreamClasses || origin == self_) return std::nullopt;
  if (target != self_) {
    const bool sent =
        send(target, static_cast<StreamClass>(*stream),
             Wrap(EnvelopeKind::kRelay, envelope.group, 0, base::BytesChain(envelope.body)));
    (sent ? forwarded_ : lost_).insert({origin, target});
    return std::nullopt;
  }
  if (reader.AtEnd()) return Arrival{.origin = origin, .message = std::nullopt};
  absl::StatusOr<Envelope> message = Open(envelope.body.Slice(kRelayHeaderBytes));
  if (!message.ok() || message->kind == EnvelopeKind::kRelay) return std::nullopt;
  return Arrival{.origin = origin, .message = *std::move(message)};
}

void Relay::OnLoss(NodeId node) {
  absl::erase_if(forwarded_, [this, node](const Pair& pair) {
    if (pair.first == node) lost_.insert(pair);
    return pair.first == node;
  });
}

void Relay::SendLossNotices(SendFn send) {
  absl::erase_if(lost_, [send](const Pair& pair) {
    const auto& [origin, target] = pair;
    return send(target, StreamClass::kData,
                Wrap(EnvelopeKind::kRelay, raft::GroupId(), 0,
                     RelayHeader(origin, target, StreamClass::kData)));
  });
}

}  // namespace warren::replication
