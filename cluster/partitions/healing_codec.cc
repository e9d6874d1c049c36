#include "cluster/partitions/healing_codec.h"

#include <utility>

#include "base/status_macros.h"
#include "cluster/catalog/codec/codec.h"
#include "proto/catalog.pb.h"

namespace warren::cluster {
namespace {

namespace wire = ::warren::catalog::v1;

template <typename Repeated>
std::vector<NodeId> NodesOf(const Repeated& from) {
  std::vector<NodeId> nodes;
  for (const uint64_t node : from) nodes.emplace_back(node);
  return nodes;
}

template <typename Message>
absl::StatusOr<Message> Parse(std::string_view bytes, std::string_view what) {
  Message message;
  if (message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return message;
  return absl::InvalidArgumentError(std::string(what) + ": invalid protobuf data");
}

// ---- Members and overlays

void ToWire(const Member& from, wire::HealingMember* to) {
  to->set_node(from.node.value());
  to->set_name(from.name);
}
Member FromWire(const wire::HealingMember& from) {
  return {.node = NodeId(from.node()), .name = from.name()};
}

template <typename Message>  // A message with a list of objects.
void WriteDefinitions(const Overlay& from, Message* to) {
  for (const DeclareExchange& exchange : from.exchanges) {
    to->add_definitions()->set_command(EncodeCommand(exchange));
  }
  for (const ProvisionalQueue& queue : from.queues) {
    wire::OverlayDefinition* const thing = to->add_definitions();
    thing->set_command(EncodeCommand(queue.declare));
    thing->set_messages(queue.messages);
  }
  for (const Binding& binding : from.bindings) {
    to->add_definitions()->set_command(EncodeCommand(AddBinding{binding}));
  }
}

template <typename Repeated>
absl::StatusOr<Overlay> ReadDefinitions(const Repeated& things) {
  Overlay overlay;
  for (const wire::OverlayDefinition& thing : things) {
    WARREN_ASSIGN_OR_RETURN(Command command, DecodeCommand(thing.command()));
    if (auto* const queue = std::get_if<DeclareQueue>(&command)) {
      overlay.queues.push_back({.declare = std::move(*queue), .messages = thing.messages()});
    } else if (auto* const exchange = std::get_if<DeclareExchange>(&command)) {
      overlay.exchanges.push_back(std::move(*exchange));
    } else if (auto* const bind = std::get_if<AddBinding>(&command)) {
      overlay.bindings.push_back(std::move(bind->binding));
    } else {
      return absl::InvalidArgumentError("overlay: a command does not define anything");
    }
  }
  return overlay;
}

// ---- Entries

void Write(const BeginHealing& from, wire::HealingEntry* to) {
  to->mutable_begin();
  for (const Member& member : from.members) ToWire(member, to->mutable_begin()->add_members());
}
void Write(const ClaimSide& from, wire::HealingEntry* entry) {
  wire::ClaimSide* const to = entry->mutable_claim();
  to->set_node(from.node.value());
  to->set_connections(from.connections);
  to->set_outage_began_ago_us(from.outage_began_ago);
  to->set_outage_ended_ago_us(from.outage_ended_ago);
  for (const NodeId node : from.together) to->add_together(node.value());
  to->set_has_overlay(from.has_overlay);
}
void Write(const HandOverOverlay& from, wire::HealingEntry* to) {
  to->mutable_hand_over()->set_node(from.node.value());
  WriteDefinitions(from.overlay, to->mutable_hand_over());
}
void Write(const SettleOverlay& from, wire::HealingEntry* to) {
  to->mutable_settle()->set_node(from.node.value());
  to->mutable_settle()->set_incarnation(from.life.value());
}
void Write(const GiveUpHealing&, wire::HealingEntry* to) { to->mutable_give_up(); }

ClaimSide Read(const wire::ClaimSide& from, HealingRound round) {
  return {.round = round,
          .node = NodeId(from.node()),
          .connections = from.connections(),
          .outage_began_ago = from.outage_began_ago_us(),
          .outage_ended_ago = from.outage_ended_ago_us(),
          .together = NodesOf(from.together()),
          .has_overlay = from.has_overlay()};
}

// ---- The state

void Write(const SideClaim& from, wire::SideClaim* to) {
  ToWire(from.member, to->mutable_member());
  to->set_connections(from.connections);
  to->set_outage_began_us(from.outage_began.value());
  to->set_outage_ended_us(from.outage_ended.value());
  for (const NodeId node : from.together) to->add_together(node.value());
  to->set_has_overlay(from.has_overlay);
}
SideClaim Read(const wire::SideClaim& from) {
  return {.member = FromWire(from.member()),
          .connections = from.connections(),
          .outage_began = queue::Time(from.outage_began_us()),
          .outage_ended = queue::Time(from.outage_ended_us()),
          .together = NodesOf(from.together()),
          .has_overlay = from.has_overlay()};
}

void Write(const Healing::Idle&, wire::HealingState*) {}
void Write(const Healing::Gathering& from, wire::HealingState* state) {
  wire::Gathering* const to = state->mutable_gathering();
  for (const Member& member : from.members) ToWire(member, to->add_members());
  for (const auto& [node, claim] : from.claims) Write(claim, to->add_claims());
}
void Write(const Healing::Stopping& from, wire::HealingState* state) {
  wire::Stopping* const to = state->mutable_stopping();
  for (const NodeId node : from.winners) to->add_winners(node.value());
  for (const auto& [node, member] : from.missing) ToWire(member, to->add_missing());
  for (const HandedOver& handed : from.overlays) {
    wire::HandedOver* const overlay = to->add_overlays();
    ToWire(handed.home, overlay->mutable_home());
    overlay->set_has_won(handed.has_won);
    WriteDefinitions(handed.overlay, overlay);
  }
}
void Write(const Healing::Settling& from, wire::HealingState* state) {
  state->mutable_settling();
  for (const NodeId node : from.missing) state->mutable_settling()->add_missing(node.value());
}

absl::StatusOr<Healing::Phase> ReadPhase(const wire::HealingState& from) {
  if (from.has_gathering()) {
    Healing::Gathering gathering;
    for (const auto& member : from.gathering().members()) {
      gathering.members.push_back(FromWire(member));
    }
    for (const auto& claim : from.gathering().claims()) {
      gathering.claims.emplace(NodeId(claim.member().node()), Read(claim));
    }
    return gathering;
  }
  if (from.has_stopping()) {
    Healing::Stopping stopping;
    stopping.winners = NodesOf(from.stopping().winners());
    for (const auto& member : from.stopping().missing()) {
      stopping.missing.emplace(NodeId(member.node()), FromWire(member));
    }
    for (const auto& overlay : from.stopping().overlays()) {
      WARREN_ASSIGN_OR_RETURN(Overlay things, ReadDefinitions(overlay.definitions()));
      stopping.overlays.push_back({.home = FromWire(overlay.home()),
                                   .has_won = overlay.has_won(),
                                   .overlay = std::move(things)});
    }
    return stopping;
  }
  if (!from.has_settling()) return Healing::Idle();
  Healing::Settling settling;
  for (const NodeId node : NodesOf(from.settling().missing())) settling.missing.insert(node);
  return settling;
}

void Write(const AdoptionResult& from, wire::FateOf* to) {
  to->set_home(from.home.value());
  to->set_kind(static_cast<uint32_t>(from.kind));
  to->set_vhost(from.vhost);
  to->set_name(from.name);
  to->set_fate(static_cast<uint32_t>(from.fate));
  to->set_new_name(from.new_name);
  to->set_messages(from.messages);
  to->set_reason(static_cast<uint32_t>(from.reason));
}
absl::StatusOr<AdoptionResult> Read(const wire::FateOf& from) {
  const bool is_known = from.kind() <= static_cast<uint32_t>(ObjectKind::kBinding) &&
                        from.fate() <= static_cast<uint32_t>(AdoptionOutcome::kDiscarded) &&
                        from.reason() <= static_cast<uint32_t>(AdoptionReason::kNodeCutOff);
  if (!is_known) return absl::InvalidArgumentError("healing: unknown result");
  return AdoptionResult{.home = NodeId(from.home()),
                        .kind = static_cast<ObjectKind>(from.kind()),
                        .vhost = from.vhost(),
                        .name = from.name(),
                        .fate = static_cast<AdoptionOutcome>(from.fate()),
                        .new_name = from.new_name(),
                        .messages = from.messages(),
                        .reason = static_cast<AdoptionReason>(from.reason())};
}

void Write(const HealingRecord& from, wire::HealingRecord* to) {
  to->set_round(from.round.value());
  to->set_began_us(from.began.value());
  to->set_decided_us(from.decided.value());
  for (const NodeId node : from.winners) to->add_winners(node.value());
  for (const NodeId node : from.losers) to->add_losers(node.value());
  for (const AdoptionResult& fate : from.fates) Write(fate, to->add_fates());
}

}  // namespace

std::string EncodeHealingEntry(const HealingEntry& entry) {
  wire::HealingEntry message;
  std::visit(
      [&message](const auto& each) {
        message.set_round(each.round.value());
        Write(each, &message);
      },
      entry);
  std::string bytes(1, kHealingEntryVersion);
  message.AppendToString(&bytes);
  return bytes;
}

absl::StatusOr<HealingEntry> DecodeHealingEntry(std::string_view bytes) {
  if (!IsHealingEntry(bytes)) return absl::InvalidArgumentError("healing: invalid entry");
  WARREN_ASSIGN_OR_RETURN(const wire::HealingEntry from,
                          Parse<wire::HealingEntry>(bytes.substr(1), "healing"));
  const HealingRound round(from.round());
  switch (from.kind_case()) {
    case wire::HealingEntry::kBegin: {
      BeginHealing begin{.round = round, .members = {}};
      for (const auto& member : from.begin().members()) begin.members.push_back(FromWire(member));
      return begin;
    }
    case wire::HealingEntry::kClaim:
      return Read(from.claim(), round);
    case wire::HealingEntry::kHandOver: {
      WARREN_ASSIGN_OR_RETURN(Overlay overlay, ReadDefinitions(from.hand_over().definitions()));
      return HandOverOverlay{
          .round = round, .node = NodeId(from.hand_over().node()), .overlay = std::move(overlay)};
    }
    case wire::HealingEntry::kSettle:
      return SettleOverlay{.round = round,
                           .node = NodeId(from.settle().node()),
                           .life = Incarnation(from.settle().incarnation())};
    case wire::HealingEntry::kGiveUp:
      return GiveUpHealing{round};
    case wire::HealingEntry::KIND_NOT_SET:
      break;
  }
  return absl::UnimplementedError("healing: a step of a later version");
}

std::string EncodeHealing(const Healing& healing) {
  const Healing::Parts parts = healing.parts();
  wire::HealingState message;
  message.set_round(parts.round.value());
  message.set_began_us(parts.began.value());
  std::visit([&message](const auto& phase) { Write(phase, &message); }, parts.phase);
  for (const HealingRecord& record : parts.history) Write(record, message.add_history());
  return message.SerializeAsString();
}

absl::StatusOr<Healing> DecodeHealing(std::string_view bytes) {
  WARREN_ASSIGN_OR_RETURN(const wire::HealingState from,
                          Parse<wire::HealingState>(bytes, "healing"));
  Healing::Parts parts{.round = HealingRound(from.round()),
                       .began = queue::Time(from.began_us()),
                       .phase = {},
                       .history = {}};
  WARREN_ASSIGN_OR_RETURN(parts.phase, ReadPhase(from));
  for (const wire::HealingRecord& record : from.history()) {
    HealingRecord& to =
        parts.history.emplace_back(HealingRecord{.round = HealingRound(record.round()),
                                                 .began = queue::Time(record.began_us()),
                                                 .decided = queue::Time(record.decided_us()),
                                                 .winners = NodesOf(record.winners()),
                                                 .losers = NodesOf(record.losers())});
    for (const wire::FateOf& fate : record.fates()) {
      WARREN_ASSIGN_OR_RETURN(AdoptionResult read, Read(fate));
      to.fates.push_back(std::move(read));
    }
  }
  return Healing(std::move(parts));
}

std::string EncodeOwnDefinitions(const OwnDefinitions& own) {
  wire::OwnDefinitions message;
  WriteDefinitions(own.overlay, &message);
  if (own.seal) {
    message.set_sealed_in_round(own.seal->round.value());
    message.set_is_loser(own.seal->is_loser);
  }
  message.set_queues_made(own.queues_made);
  return message.SerializeAsString();
}

absl::StatusOr<OwnDefinitions> DecodeOwnDefinitions(std::string_view bytes) {
  WARREN_ASSIGN_OR_RETURN(const wire::OwnDefinitions from,
                          Parse<wire::OwnDefinitions>(bytes, "own definitions"));
  OwnDefinitions own;
  WARREN_ASSIGN_OR_RETURN(own.overlay, ReadDefinitions(from.definitions()));
  if (from.sealed_in_round() != 0) {
    own.seal = Seal{.round = HealingRound(from.sealed_in_round()), .is_loser = from.is_loser()};
  }
  own.queues_made = from.queues_made();
  return own;
}

}  // namespace warren::cluster
