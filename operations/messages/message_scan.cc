#include "operations/messages/message_scan.h"

#include <algorithm>
#include <vector>

#include "absl/container/flat_hash_set.h"

#include "base/status_macros.h"
#include "broker/messages/message.h"
#include "operations/messages/queue_requests.h"
#include "operations/messages/stream_access.h"
#include "replication/protocol/peek_place.h"

namespace warren::operations {
namespace {

// Limits for the messages that are requested at the same time.
constexpr uint64_t kPeeksMax = 32;
constexpr uint64_t kPeekedBytesMax = uint64_t{4} << 20;

amqp::PropertiesView ViewOrNone(std::string_view properties) {
  return amqp::PropertiesView::Parse(properties).value_or(amqp::PropertiesView());
}

}  // namespace

// Its functions return whether they have visited all their messages.
class MessageScan::QueueReader {
 public:
  QueueReader(MessageScan* scan, const cluster::Queue* queue, VisitFn visit)
      : scan_(*scan), queue_(*queue), visit_(visit) {}

  absl::StatusOr<bool> Run() {
    WARREN_ASSIGN_OR_RETURN(const replication::QueueStats stats,
                            GetQueueStats(scan_.context_.broker, queue_));
    const queue::Counts& counts = stats.counts;
    largest_ = counts.total_bytes() / std::max<uint64_t>(counts.total(), 1) + 1;
    const uint64_t ready = std::min(
        {counts.ready, kMessagesMax - scan_.scanned_, (kBytesMax - scan_.bytes_) / largest_ + 1});
    // Consumers move messages towards the head, and then take them. So the reader goes the same
    // way: it may see a message twice, but it does not overlook one.
    std::vector<uint64_t> places(ready);
    for (uint64_t i = 0; i < ready; ++i) places[i] = ready - 1 - i;
    WARREN_ASSIGN_OR_RETURN(const bool has_ready, VisitPlaces(places));
    if (!has_ready || ready < counts.ready) return false;
    WARREN_ASSIGN_OR_RETURN(const bool has_leased, VisitLeased());
    return has_leased && counts.delayed + counts.retrying + counts.dead_letters == 0;
  }

 private:
  absl::StatusOr<bool> VisitLeased() {
    queue::ListRequest request;
    request.state = queue::MessageState::kLeased;
    request.messages_max = replication::kListedMax;
    while (true) {
      WARREN_ASSIGN_OR_RETURN(const std::vector<queue::MessageView> views,
                              ListQueueMessages(scan_.context_.broker, queue_, request));
      std::vector<uint64_t> places;
      for (const queue::MessageView& view : views) {
        places.push_back(replication::PlaceOfLeased(view.key));
        largest_ = std::max<uint64_t>(largest_, view.size);
      }
      WARREN_ASSIGN_OR_RETURN(const bool has_all, VisitPlaces(places));
      if (!has_all || views.size() < request.messages_max) return has_all;
      request.from = views.back().key + 1;
    }
  }

  absl::StatusOr<bool> VisitPlaces(const std::vector<uint64_t>& places) {
    for (size_t next = 0; next < places.size();) {
      if (scan_.IsOver()) return false;
      const uint64_t count = std::clamp<uint64_t>(kPeekedBytesMax / largest_, 1, kPeeksMax);
      std::vector<uint64_t> some;
      while (next < places.size() && some.size() < count) some.push_back(places[next++]);
      WARREN_ASSIGN_OR_RETURN(const PeekedMessages peeked,
                              PeekPlaces(scan_.context_.broker, queue_, some));
      for (size_t i = 0; i < some.size(); ++i) {
        if (!peeked[i]) continue;
        WARREN_ASSIGN_OR_RETURN(const bool continues, VisitOne(some[i], *peeked[i]));
        if (!continues) return false;
      }
    }
    return true;
  }

  absl::StatusOr<bool> VisitOne(uint64_t place, const replication::PeekedMessage& peeked) {
    scan_.bytes_ += peeked.content.size();
    largest_ = std::max<uint64_t>(largest_, peeked.content.size());
    if (!seen_.insert(peeked.message.key.value()).second) return true;
    ++scan_.scanned_;
    WARREN_ASSIGN_OR_RETURN(const auto message, broker::Message::Parse(peeked.content));
    const bool is_ready = !replication::LeasedKeyAt(place);
    return visit_({.state = is_ready ? "ready" : "unacked",
                   .position = is_ready ? std::optional(place + 1) : std::nullopt,
                   .routing_key = message.routing_key(),
                   .properties = ViewOrNone(message.properties())});
  }

  MessageScan& scan_;
  const cluster::Queue& queue_;
  const VisitFn visit_;
  absl::flat_hash_set<uint64_t> seen_;  // Keys.
  uint64_t largest_ = 1;                // The size of a message that the reader expects.
};

bool MessageScan::IsOver() const {
  return scanned_ >= kMessagesMax || bytes_ >= kBytesMax || context_.clock.Now() >= until_ ||
         context_.is_cancelled();
}

absl::StatusOr<bool> MessageScan::Visit(const broker::QueuePointer& queue, VisitFn visit) {
  if (IsOver()) return false;
  if (queue->traits().is_stream) return VisitStream(queue, visit);
  return QueueReader(this, queue.get(), visit).Run();
}

absl::StatusOr<bool> MessageScan::VisitStream(const broker::QueuePointer& queue, VisitFn visit) {
  bool has_all = true;
  uint64_t position = 0;
  const auto each = [&](const StreamMessage& message) {
    position += std::max<uint64_t>(message.unreadable, 1);
    const amqp10::Amqp091Message& content = message.content;
    bool continues = !IsOver();
    if (continues && message.unreadable == 0) {
      ++scanned_;
      bytes_ += content.properties.size() + content.body.size();
      continues = visit({.state = "stream",
                         .position = position,
                         .routing_key = content.routing_key,
                         .properties = ViewOrNone(content.properties)});
    }
    has_all = has_all && continues && message.unreadable == 0;
    return continues;
  };
  WARREN_RETURN_IF_ERROR(
      StreamAccess(&context_.broker, queue).Read(stream::NamedOffset::kFirst, each));
  return has_all;
}

}  // namespace warren::operations
