// A route that shows messages in a queue without delivering them.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "base/text/utf8.h"
#include "broker/messages/message.h"
#include "cluster/definitions/table_json.h"
#include "management/json/queue_rows.h"
#include "management/route.h"
#include "management/routes/selected_messages.h"
#include "operations/messages/stream_access.h"

namespace warren::management {
namespace {

using net::HttpResponse;

constexpr uint64_t kShownMax = 100;                    // Messages in a response.
constexpr size_t kPayloadShownMax = size_t{64} << 10;  // Bytes of one payload.
constexpr size_t kShownBytesMax = size_t{2} << 20;     // No message is added to a larger response.
constexpr absl::Duration kPeekTimeout = absl::Seconds(10);  // For a request.

const char* NameOf(queue::MessageState state) {
  switch (state) {
    case queue::MessageState::kReady:
      return "ready";
    case queue::MessageState::kLeased:
      return "unacked";
    case queue::MessageState::kRetrying:
      return "retrying";
    case queue::MessageState::kDeadLetter:
      return "dead letter";
  }
  return "";
}

json::object DescribeContent(const amqp10::Amqp091Message& content) {
  // Publishers can send malformed properties. Then only the rest of the message is shown.
  const auto decoded = amqp::Properties::Decode(content.properties);
  const std::string payload(content.body.view().substr(0, kPayloadShownMax));
  const bool is_text = base::IsUtf8(payload);
  return {{"exchange", Text(content.exchange)},
          {"routing_key", Text(content.routing_key)},
          {"properties", decoded.ok() ? cluster::PropertiesToJson(*decoded) : json::object()},
          {"payload_bytes", content.body.size()},
          {"payload", Text(is_text ? payload : absl::Base64Escape(payload))},
          {"payload_encoding", is_text ? "string" : "base64"}};
}

json::object Describe(uint64_t position, const replication::PeekedMessage& peeked,
                      const broker::Message& stored) {
  json::object row = DescribeContent(
      {stored.exchange(), stored.routing_key(), stored.properties(), stored.body()});
  row["position"] = position;
  row["state"] = NameOf(peeked.message.state);
  row["delivery_count"] = peeked.message.failed;
  row["priority"] = peeked.message.priority;
  row["fingerprint"] = nullptr;  // The message cannot be selected.
  const auto decoded = amqp::Properties::Decode(stored.properties());
  if (decoded.ok() && peeked.message.state == queue::MessageState::kReady) {
    row["fingerprint"] =
        Text(Fingerprint(stored.exchange(), stored.routing_key(), *decoded, stored.body().view()));
  }
  return row;
}

// Returns nullopt if the parameter `offset` or `timestamp` is invalid.
std::optional<stream::OffsetSpec> StartIn(const Request& request) {
  const std::string offset = request.query.Get("offset");
  const std::string timestamp = request.query.Get("timestamp");
  if (!timestamp.empty()) {
    int64_t ms = 0;
    if (!offset.empty() || !absl::SimpleAtoi(timestamp, &ms)) return std::nullopt;
    return stream::Timestamp{ms};
  }
  if (offset.empty() || offset == "first") return stream::NamedOffset::kFirst;
  if (offset == "last") return stream::NamedOffset::kLast;
  uint64_t number = 0;
  if (!absl::SimpleAtoi(offset, &number)) return std::nullopt;
  return stream::Offset(number);
}

HttpResponse PeekStream(const Context& context, const Request& request,
                        const broker::QueuePointer& queue, uint64_t count) {
  const std::optional<stream::OffsetSpec> start = StartIn(request);
  if (!start) {
    return BadRequest(
        "give either offset (a number, first or last) or timestamp (in milliseconds)");
  }
  const base::MonotonicTime until = context.clock.Now() + kPeekTimeout;
  JsonList messages;
  const auto add = [&](const operations::StreamMessage& message) {
    json::object row = message.unreadable > 0 ? json::object{{"unreadable", message.unreadable}}
                                              : DescribeContent(message.content);
    row["offset"] = message.offset.value();
    row["timestamp"] = message.time.ms;
    messages.Add(json::value(std::move(row)));
    return --count > 0 && messages.bytes() < kShownBytesMax && context.clock.Now() < until;
  };
  const absl::Status status =
      count == 0 ? absl::OkStatus()
                 : operations::StreamAccess(&context.broker, queue).Read(*start, add);
  return status.ok() ? std::move(messages).ToResponse() : Refused(status);
}

uint64_t NumberIn(const Request& request, const char* name, uint64_t otherwise) {
  uint64_t number = 0;
  return absl::SimpleAtoi(request.query.Get(name), &number) ? number : otherwise;
}

HttpResponse PeekMessages(const Context& context, const Request& request) {
  const broker::QueuePointer queue = FindQueue(context, request);
  if (queue == nullptr) return NotFound();
  if (!MayRead(context, request, *queue)) return NotAuthorised("Access refused.");
  if (queue->owner) {  // The same answer as for a request that gets messages.
    return BadRequest(
        absl::StrCat("405 RESOURCE_LOCKED - cannot obtain exclusive access to locked queue '",
                     queue->name, "' in vhost '", queue->vhost, "'"));
  }
  const uint64_t first = std::max<uint64_t>(1, NumberIn(request, "first", 1));
  const uint64_t count = std::min(NumberIn(request, "count", 20), kShownMax);
  if (queue->traits().is_stream) return PeekStream(context, request, queue, count);
  const base::MonotonicTime until = context.clock.Now() + kPeekTimeout;
  JsonList messages;
  for (uint64_t position = first;
       position - first < count && messages.bytes() < kShownBytesMax && context.clock.Now() < until;
       ++position) {
    const auto peeked = context.broker.PeekQueue(*queue, position - 1);
    if (peeked.status().code() == absl::StatusCode::kNotFound) break;
    if (!peeked.ok()) return Refused(peeked.status());
    const absl::StatusOr<broker::Message> stored = broker::Message::Parse(peeked->content);
    if (!stored.ok()) return Refused(stored.status());
    messages.Add(Describe(position, *peeked, *stored));
  }
  return std::move(messages).ToResponse();
}

}  // namespace

void AddPeekRoutes(Routes* routes) {
  routes->push_back({"GET", "/api/queues/{vhost}/{name}/messages", Access::kVhost, PeekMessages,
                     "Messages in a queue, without delivering them. Parameters: count, and first; "
                     "for a stream, offset or timestamp. Not in RabbitMQ"});
}

}  // namespace warren::management
