// Envelope: a message between members, or between a member and its storage.
#pragma once

#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "raft/event.h"
#include "raft/message.h"
#include "tests/scenario_runner/wire_message.h"

namespace warren::scenario_runner {

// Reports that a write is durable. Only for asynchronous storage.
struct StoreDone {
  raft::NodeId node;
  raft::WriteTicket ticket;
  raft::SnapshotRef snapshot;  // The snapshot that was written; null if there was none.
};

// Reports that entries were applied. Only for asynchronous storage.
struct ApplyDone {
  raft::NodeId node;
  std::vector<raft::Entry> entries;
};

// A request for a transfer of leadership, which a follower has received and forwards to the leader.
// The core itself refuses such a request on followers, so its host must forward it.
struct TransferWish {
  raft::NodeId target;
  raft::NodeId leader;
  raft::Term term;  // The term of the follower.
};

using Envelope = std::variant<raft::Message, StoreDone, ApplyDone, TransferWish>;

raft::NodeId RecipientOf(const Envelope& envelope);
// True for envelopes from a member to itself or from its storage. These cannot be lost.
bool IsLocal(const Envelope& envelope);
WireMessage ToWire(const Envelope& envelope);  // The result refers to data in `envelope`.

// The envelopes that were sent but not delivered, the oldest first.
class Network {
 public:
  // The name of a message type in scripts; nullopt means all types.
  using TypeFilter = std::optional<std::string_view>;

  void Send(Envelope envelope) { envelopes_.push_back(std::move(envelope)); }
  bool HasFor(raft::NodeId to) const;
  std::vector<Envelope> TakeFor(raft::NodeId to, TypeFilter type);
  // Like TakeFor(), but does not take local envelopes. Used to drop messages.
  std::vector<Envelope> LoseFor(raft::NodeId to, TypeFilter type);

 private:
  template <typename Condition>
  std::vector<Envelope> TakeIf(Condition condition);

  std::vector<Envelope> envelopes_;
};

}  // namespace warren::scenario_runner
