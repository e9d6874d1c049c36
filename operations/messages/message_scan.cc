#include "operations/messages/message_scan.h"

#include <algorithm>

namespace warren::operations {

bool MessageScan::IsOver() const {
  return scanned_ >= kMessagesMax || bytes_ >= kBytesMax || context_.clock.Now() >= until_ ||
         context_.is_cancelled();
}

uint64_t MessageScan::MessagesLeft(uint64_t bytes_each) const {
  return std::min(kMessagesMax - scanned_, (kBytesMax - bytes_) / bytes_each + 1);
}

absl::StatusOr<bool> MessageScan::Visit(const broker::QueuePointer& queue, VisitFn visit) {
  if (IsOver()) return false;
  return StoredMessages::Open(&context_.broker, queue)->Scan(this, [&](const StoredMessage& each) {
    ++scanned_;
    const char* const in_queue = each.position ? "ready" : "unacked";
    return visit(
        {.state = each.in_stream ? "stream" : in_queue,
         .position = each.position,
         .routing_key = each.content.routing_key,
         .properties =
             amqp::PropertiesView::Parse(each.content.properties).value_or(amqp::PropertiesView()),
         .stored = each});
  });
}

}  // namespace warren::operations
