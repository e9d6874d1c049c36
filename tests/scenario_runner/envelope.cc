#include "tests/scenario_runner/envelope.h"

#include <algorithm>
#include <iterator>

namespace warren::scenario_runner {
namespace {

WireMessage Show(const raft::Message& message) { return ToWire(message); }

WireMessage Show(const StoreDone& done) {
  return {.from = std::string(kAppendThread),
          .to = WireAddress(done.node),
          .type = "MsgStorageAppendResp",
          .term = done.ticket.term,
          .log = done.ticket.last,
          .reject = false,
          .reject_hint = {},
          .commit = {},
          .vote = {},
          .entries = {},
          .snapshot = done.snapshot.get(),
          .responses = {}};
}

WireMessage Show(const ApplyDone& done) {
  WireMessage wire;
  wire.from = kApplyThread;
  wire.to = WireAddress(done.node);
  wire.type = "MsgStorageApplyResp";
  wire.entries = done.entries;
  return wire;
}

WireMessage Show(const TransferWish& wish) {
  WireMessage wire;
  wire.from = WireAddress(wish.target);
  wire.to = WireAddress(wish.leader);
  wire.type = "MsgTransferLeader";
  wire.term = wish.term;
  return wire;
}

struct GetRecipient {
  raft::NodeId operator()(const raft::Message& message) const { return message.to; }
  raft::NodeId operator()(const StoreDone& done) const { return done.node; }
  raft::NodeId operator()(const ApplyDone& done) const { return done.node; }
  raft::NodeId operator()(const TransferWish& wish) const { return wish.leader; }
};

struct Locality {
  bool operator()(const raft::Message& message) const { return message.from == message.to; }
  bool operator()(const StoreDone&) const { return true; }
  bool operator()(const ApplyDone&) const { return true; }
  bool operator()(const TransferWish&) const { return false; }
};

}  // namespace

raft::NodeId RecipientOf(const Envelope& envelope) { return std::visit(GetRecipient(), envelope); }

bool IsLocal(const Envelope& envelope) { return std::visit(Locality(), envelope); }

WireMessage ToWire(const Envelope& envelope) {
  return std::visit([](const auto& content) { return Show(content); }, envelope);
}

template <typename Condition>
std::vector<Envelope> Network::TakeIf(Condition condition) {
  const auto taken =
      std::stable_partition(envelopes_.begin(), envelopes_.end(),
                            [&](const Envelope& envelope) { return !condition(envelope); });
  std::vector<Envelope> result(std::make_move_iterator(taken),
                               std::make_move_iterator(envelopes_.end()));
  envelopes_.erase(taken, envelopes_.end());
  return result;
}

bool Network::HasFor(raft::NodeId to) const {
  return std::any_of(envelopes_.begin(), envelopes_.end(),
                     [&](const Envelope& envelope) { return RecipientOf(envelope) == to; });
}

std::vector<Envelope> Network::TakeFor(raft::NodeId to, TypeFilter type) {
  return TakeIf([&](const Envelope& envelope) {
    return RecipientOf(envelope) == to && (!type || ToWire(envelope).type == *type);
  });
}

std::vector<Envelope> Network::LoseFor(raft::NodeId to, TypeFilter type) {
  return TakeIf([&](const Envelope& envelope) {
    return RecipientOf(envelope) == to && !IsLocal(envelope) &&
           (!type || ToWire(envelope).type == *type);
  });
}

}  // namespace warren::scenario_runner
