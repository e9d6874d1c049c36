#include "protocols/amqp10/reply_link.h"

#include "protocols/refused_messages.h"

namespace warren::broker::amqp10_protocol {

void ReplyLink::Open(const Attach& attach) {
  if (attach.settle_mode != SettleMode::kSettled)
    return Fail({Condition::kNotImplemented, "direct reply-to needs the snd-settle-mode settled"});
  replies_.emplace(&session().platform(), session().connection().id(), session().number());
  set_address(Address::OfQueue(EncodeReplyName(replies_->address())));
  Accept({.settle_mode = SettleMode::kSettled}, [&](Writer& writer) {
    WriteComposite(writer, Code::kSource, [&] {
      WriteAddress(writer, attach.source);
      for (int i = 0; i < 4; ++i) writer.Null();  // The mode, the filters and the outcomes.
      WriteSymbols(writer, {kVolatileQueue});
    });
  });
}

void ReplyLink::OnReply(const ReplyAddress& address, const base::Bytes& content) {
  constexpr uint64_t kWaitingBytesMax = uint64_t{1} << 20;
  if (!replies_ || replies_->address() != address) return;
  if (held_bytes() > kWaitingBytesMax)
    return RecordRefused(session().connection(), 1, "the link for direct replies has no credit");
  ++session().own_counters().delivered_auto;
  Add({.message = {.key = {}, .content = content}});
  SendReady();
}

}  // namespace warren::broker::amqp10_protocol
