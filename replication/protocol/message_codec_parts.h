// Encoding of message parts that several source files need. Only for message_codec*.cc.
#pragma once

#include "replication/protocol/message.h"
#include "replication/protocol/message_codec_io.h"

namespace warren::replication::codec_internal {

inline void Range(MessageWriter& out, const queue::KeyRange& keys) {
  WARREN_CHECK(keys.first <= keys.last && keys.last.value() <= kOrdinalMax);
  out.Place(keys.first);
  out.Number(keys.last - keys.first);
}
inline void Range(MessageParser& in, queue::KeyRange& keys) {
  in.Place(keys.first);
  const uint64_t more = in.Number();
  if (more > kOrdinalMax || keys.first.value() + more > kOrdinalMax) {
    in.Fail("a range that ends at 2^63 or above");
  }
  if (in.ok()) keys.last = keys.first + more;
}

template <typename Io>
void TicketFields(Io& io, For<Io, Ticket>& ticket) {
  io.Place(ticket.term);
  io.Fixed64(ticket.number);
  io.Number(ticket.version);
  if constexpr (Io::kReads) {
    if (ticket.IsNone()) io.Fail("a ticket of term 0");
  }
}

void Fields(MessageWriter& out, const Reply& reply);
void Fields(MessageParser& in, Reply& reply);

}  // namespace warren::replication::codec_internal
