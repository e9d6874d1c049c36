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
#include "cluster/definitions/table_json.h"
#include "management/json/queue_rows.h"
#include "management/route.h"
#include "management/routes/selected_messages.h"
#include "operations/messages/stored_messages.h"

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

json::object DescribeContent(const operations::StoredMessage& message) {
  const amqp10::Amqp091Message& content = message.content;
  const std::optional<amqp10::ShownMessage> shown = message.ShowSections();
  const base::Bytes& body = shown ? shown->body : content.body;
  // Publishers can send malformed properties. Then only the rest of the message is shown.
  const auto decoded = amqp::Properties::Decode(content.properties);
  const std::string payload(body.view().substr(0, kPayloadShownMax));
  const bool is_text = base::IsUtf8(payload);
  json::object row = {
      {"exchange", Text(content.exchange)},
      {"routing_key", Text(content.routing_key)},
      {"properties", decoded.ok() ? cluster::PropertiesToJson(*decoded) : json::object()},
      {"payload_bytes", body.size()},
      {"payload", Text(is_text ? payload : absl::Base64Escape(payload))},
      {"payload_encoding", is_text ? "string" : "base64"}};
  if (shown) row["sections"] = cluster::TableToJson(shown->sections);
  return row;
}

json::object Describe(const operations::StoredMessage& message) {
  const amqp10::Amqp091Message& content = message.content;
  if (const auto& place = message.in_stream) {
    json::object row = place->unreadable > 0 ? json::object{{"unreadable", place->unreadable}}
                                             : DescribeContent(message);
    row["offset"] = place->offset.value();
    row["timestamp"] = place->time.ms;
    return row;
  }
  json::object row = DescribeContent(message);
  row["position"] = message.position.value_or(0);
  row["state"] = NameOf(message.in_queue->state);
  row["delivery_count"] = message.in_queue->failed;
  row["priority"] = message.in_queue->priority;
  row["fingerprint"] = nullptr;  // The message cannot be selected.
  const auto decoded = amqp::Properties::Decode(content.properties);
  if (decoded.ok() && message.in_queue->state == queue::MessageState::kReady) {
    row["fingerprint"] =
        Text(Fingerprint(content.exchange, content.routing_key, *decoded, content.body.view()));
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
  const operations::StoredMessages::Start start{
      .position = std::max<uint64_t>(1, NumberIn(request, "first", 1)), .offset = StartIn(request)};
  if (!start.offset && queue->traits().has_offsets) {
    return BadRequest(
        "give either offset (a number, first or last) or timestamp (in milliseconds)");
  }
  uint64_t count = std::min(NumberIn(request, "count", 20), kShownMax);
  const base::MonotonicTime until = context.clock.Now() + kPeekTimeout;
  JsonList messages;
  const auto add = [&](const operations::StoredMessage& message) {
    messages.Add(Describe(message));
    return --count > 0 && messages.bytes() < kShownBytesMax && context.clock.Now() < until;
  };
  const absl::Status status =
      count == 0 ? absl::OkStatus()
                 : operations::StoredMessages::Open(&context.broker, queue)->Read(start, add);
  return status.ok() ? std::move(messages).ToResponse() : Refused(status);
}

}  // namespace

void AddPeekRoutes(Routes* routes) {
  routes->push_back({"GET", "/api/queues/{vhost}/{name}/messages", Access::kVhost, PeekMessages,
                     "Messages in a queue, without delivering them. Parameters: count, and first; "
                     "for a stream, offset or timestamp. Not in RabbitMQ"});
}

}  // namespace warren::management
