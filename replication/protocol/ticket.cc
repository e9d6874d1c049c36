#include "replication/protocol/ticket.h"

#include <cstddef>
#include <utility>

#include "base/coding.h"
#include "base/crc32c.h"

namespace warren::replication {
namespace {

// See GroupTraits::logs_tickets.
constexpr uint8_t kTicketMark = 0xFA;
constexpr size_t kTicketBytes = 25;

}  // namespace

SealedPayload WithTicket(Ticket ticket, SealedPayload payload) {
  if (ticket.IsNone()) return payload;
  base::BytesBuilder builder(kTicketBytes + payload.bytes.size());
  base::PutFixed8(&builder, kTicketMark);
  base::PutFixed64(&builder, ticket.term.value());
  base::PutFixed64(&builder, ticket.number);
  base::PutFixed64(&builder, ticket.version);
  builder.Append(payload.bytes.view());
  payload.bytes = builder.Freeze();
  payload.crc = base::Crc32c(payload.bytes.view());
  return payload;
}

Ticket TicketOf(const base::Bytes& payload) {
  const bool has_ticket =
      payload.size() > kTicketBytes && static_cast<uint8_t>(payload.data()[0]) == kTicketMark;
  if (!has_ticket) return {};
  base::Reader reader(payload.view().substr(1));
  const raft::Term term(reader.Fixed64().value_or(0));
  const uint64_t number = reader.Fixed64().value_or(0);
  return {.term = term, .number = number, .version = reader.Fixed64().value_or(0)};
}

raft::Entry WithoutTicket(const raft::Entry& entry) {
  return {.id = entry.id, .time = entry.time, .payload = entry.payload.Slice(kTicketBytes)};
}

}  // namespace warren::replication
