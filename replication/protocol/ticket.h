// Ticket: a leader's permission to execute one request. See host/request_gate.h.
#pragma once

#include <compare>
#include <cstdint>

#include "raft/types.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// Only the leader of `term` executes a request with this ticket. Later tickets compare greater.
struct Ticket {
  raft::Term term = {};  // 0: no ticket.
  uint64_t number = 0;
  // Chosen by the sender, for requests that replace each other. A group refuses a request after one
  // with a higher version. 0: none.
  uint64_t version = 0;

  bool IsNone() const { return term == raft::Term(); }
  friend auto operator<=>(const Ticket&, const Ticket&) = default;
};

// Returns the payload that a state machine proposes for a request with this ticket, which may be
// none. The group removes the ticket again, so machines and their copies never see it in an entry.
// Format: docs/formats/requests.md.
SealedPayload WithTicket(Ticket ticket, SealedPayload payload);

// Returns the ticket of a payload; none if it has none. Requires: GroupTraits::logs_tickets.
Ticket TicketOf(const base::Bytes& payload);
// Requires: the entry has a ticket.
raft::Entry WithoutTicket(const raft::Entry& entry);

}  // namespace warren::replication
