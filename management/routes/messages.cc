// Routes to publish messages, and to get messages from queues.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <limits>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "base/text/utf8.h"
#include "broker/local_client.h"
#include "cluster/definitions/table_json.h"
#include "management/http/body.h"
#include "management/route.h"
#include "management/routes/selected_messages.h"

namespace warren::management {
namespace {

using net::HttpResponse;

// GetMessages() stops when the messages in the response have this size.
constexpr size_t kAnswerBytesMax = size_t{16} << 20;
// GetMessages() and MoveMessages() stop after this time, before the server or a proxy times out.
// The client can repeat the request for the remaining messages.
constexpr absl::Duration kMessagesTimeout = absl::Seconds(10);

// Errors of message requests contain the reply code: "406 PRECONDITION_FAILED - ...".
HttpResponse RefusedWithCode(const amqp::ReplyError& error) {
  if (error.code == amqp::ReplyCode::kAccessRefused) return NotAuthorised("Access refused.");
  return BadRequest(absl::StrCat(static_cast<int>(error.code), " ", error.text));
}

// ---- Publishing ---------------------------------------------------------------------------------

// Sets a property if the object has the field. The error for a wrong type is
// ["not_int","delivery_mode"].
template <typename Integer>
void ReadNumber(const json::object& from, const char* name, std::optional<Integer>* to,
                Body* body) {
  const json::value* const value = from.if_contains(name);
  if (value == nullptr) return;
  boost::system::error_code error;
  const bool is_whole = value->is_int64() || value->is_uint64();
  const Integer number = is_whole ? value->to_number<Integer>(error) : Integer();
  if (is_whole && !error) {
    *to = number;
  } else {
    body->Fail(json::array{"not_int", name});
  }
}

void ReadText(const json::object& from, const char* name, std::optional<std::string>* to,
              Body* body) {
  const json::value* const value = from.if_contains(name);
  if (value == nullptr) return;
  if (value->is_string()) {
    *to = std::string(value->get_string().data(), value->get_string().size());
  } else {
    body->Fail(json::array{"not_string", name});
  }
}

// Some languages, such as PHP, write an empty object as [].
bool IsEmptyList(const json::value& value) { return value.is_array() && value.get_array().empty(); }

amqp::Properties ReadProperties(const json::value* value, Body* body) {
  amqp::Properties properties;
  if (value == nullptr || IsEmptyList(*value)) return properties;
  if (!value->is_object()) {
    body->Fail(json::array{"not_object", "properties"});
    return properties;
  }
  const json::object& from = value->get_object();
  ReadText(from, "content_type", &properties.content_type, body);
  ReadText(from, "content_encoding", &properties.content_encoding, body);
  ReadNumber(from, "delivery_mode", &properties.delivery_mode, body);
  ReadNumber(from, "priority", &properties.priority, body);
  ReadText(from, "correlation_id", &properties.correlation_id, body);
  ReadText(from, "reply_to", &properties.reply_to, body);
  ReadText(from, "expiration", &properties.expiration, body);
  ReadText(from, "message_id", &properties.message_id, body);
  ReadNumber(from, "timestamp", &properties.timestamp, body);
  ReadText(from, "type", &properties.type, body);
  ReadText(from, "user_id", &properties.user_id, body);
  ReadText(from, "app_id", &properties.app_id, body);
  ReadText(from, "cluster_id", &properties.cluster_id, body);
  const json::value* const headers = from.if_contains("headers");
  if (headers != nullptr && !IsEmptyList(*headers)) {
    std::optional<amqp::Table> table =
        headers->is_object() ? ReadTable(headers->get_object()) : std::nullopt;
    if (table) {
      properties.headers = *std::move(table);
    } else {
      body->Fail(Text("null_not_allowed"));
    }
  }
  return properties;
}

std::string ReadPayload(Body* body) {
  const json::value* const payload = body->Require("payload");
  const std::string encoding = body->RequireText("payload_encoding");
  if (payload == nullptr || encoding.empty()) return {};
  if (!payload->is_string()) {
    body->Fail(Text("payload_not_string"));
    return {};
  }
  const json::string& text = payload->get_string();
  std::string bytes(text.data(), text.size());
  if (encoding == "string") return bytes;
  if (encoding != "base64") {
    body->Fail(json::array{"unsupported_encoding", Text(encoding)});
    return {};
  }
  // Base64Unescape() also accepts text without padding, which RabbitMQ refuses.
  const auto digits = std::count_if(bytes.begin(), bytes.end(),
                                    [](unsigned char c) { return !absl::ascii_isspace(c); });
  std::string decoded;
  if (digits % 4 != 0 || !absl::Base64Unescape(bytes, &decoded)) {
    body->Fail(json::array{"not_base64", text});
  }
  return decoded;
}

HttpResponse Publish(const Context& context, const Request& request) {
  const std::string& vhost = request.Argument("vhost");
  const std::string& name = request.Argument("name");
  const std::string exchange = name == "amq.default" ? "" : name;
  Body body(request.http.body);
  const std::string key = body.RequireText("routing_key");
  const amqp::Properties properties = ReadProperties(body.Require("properties"), &body);
  std::string payload = ReadPayload(&body);
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  body = Body("");  // Frees its copy of the payload.
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const view = topology->FindVhost(vhost);
  if (view == nullptr || view->FindExchange(exchange) == nullptr) {
    return NotFound("exchange_not_found");
  }
  bool routed = false;
  broker::LocalClient client = context.ClientOf(request, vhost);
  client.Publish(exchange, key, properties, base::Bytes::Adopt(std::move(payload)));
  const broker::Refusal refusal = client.AwaitConfirms(&routed);
  if (refusal) return RefusedWithCode(*refusal);
  return Json(200, json::value(json::object{{"routed", routed}}));
}

// ---- Getting ------------------------------------------------------------------------------------

enum class AckMode : uint8_t { kAcknowledged, kRejected, kRequeued, kReleased };

std::optional<AckMode> FindAckMode(const std::string& mode) {
  if (mode == "ack_requeue_false") return AckMode::kAcknowledged;
  if (mode == "reject_requeue_false") return AckMode::kRejected;
  if (mode == "reject_requeue_true") return AckMode::kRequeued;
  // The message is requeued as if the client had disconnected, which counts as a delivery.
  if (mode == "ack_requeue_true") return AckMode::kReleased;
  return std::nullopt;
}

json::object Describe(const broker::LocalClient::Received& message, bool as_base64,
                      size_t shown_max) {
  std::string payload(message.body.view().substr(0, shown_max));
  const bool is_text = !as_base64 && base::IsUtf8(payload);
  if (!is_text) payload = absl::Base64Escape(payload);
  return {{"payload_bytes", message.body.size()},
          {"redelivered", message.redelivered},
          {"exchange", Text(message.exchange)},
          {"routing_key", Text(message.routing_key)},
          {"message_count", message.messages_left},
          {"properties", cluster::PropertiesToJson(message.properties)},
          {"payload", Text(payload)},
          {"payload_encoding", is_text ? "string" : "base64"}};
}

struct GetRequest {
  int64_t count = 0;  // Negative: all.
  std::optional<AckMode> mode;
  bool as_base64 = false;
  size_t shown_max = std::numeric_limits<size_t>::max();
};

GetRequest ReadGet(Body* body) {
  GetRequest get;
  const std::string mode = body->RequireText("ackmode");
  const std::string encoding = body->RequireText("encoding");
  get.count = body->RequireNumber("count");
  get.mode = FindAckMode(mode);
  get.as_base64 = encoding == "base64";
  if (body->Has("ackmode") && !get.mode) {
    body->Fail(
        Text("Unsupported ackmode. Please use ack_requeue_true, ack_requeue_false, "
             "reject_requeue_true or reject_requeue_false."));
  }
  if (body->Has("encoding") && encoding != "auto" && encoding != "base64") {
    body->Fail(Text("Unsupported encoding. Please use auto or base64."));
  }
  if (body->Has("truncate")) {
    get.shown_max = static_cast<size_t>(std::max<int64_t>(0, body->RequireNumber("truncate")));
  }
  return get;
}

void Settle(broker::LocalClient* client, uint64_t delivery_tag, AckMode mode) {
  switch (mode) {
    case AckMode::kAcknowledged:
      return client->Acknowledge(delivery_tag);
    case AckMode::kRejected:
      return client->Settle(delivery_tag, queue::Verdict::kDeadLetter);
    case AckMode::kRequeued:
      return client->Settle(delivery_tag, queue::Verdict::kFail);
    case AckMode::kReleased:
      return;  // LocalClient::Close() requeues them.
  }
}

// Returns at most `count` messages. Must end before the server's timeout: otherwise it would
// acknowledge messages that the client does not receive. See also BlockingHttpHandler::kWaitMax.
HttpResponse GetMessages(const Context& context, const Request& request) {
  const std::string& vhost = request.Argument("vhost");
  const std::string& queue = request.Argument("name");
  Body body(request.http.body);
  const GetRequest get = ReadGet(&body);
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const view = topology->FindVhost(vhost);
  if (view == nullptr || view->FindQueue(queue) == nullptr) return NotFound("queue_not_found");

  broker::LocalClient client = context.ClientOf(request, vhost);
  broker::Refusal refusal = client.refusal();
  const base::MonotonicTime until = context.clock.Now() + kMessagesTimeout;
  JsonList messages;
  // The messages are settled at the end. Otherwise the loop would get the requeued messages again.
  std::vector<uint64_t> tags;
  while (!refusal && (get.count < 0 || static_cast<int64_t>(tags.size()) < get.count) &&
         messages.bytes() < kAnswerBytesMax && context.clock.Now() < until &&
         !context.is_cancelled()) {
    std::optional<broker::LocalClient::Received> message;
    refusal = client.Get(queue, &message);
    if (refusal || !message) break;
    tags.push_back(message->delivery_tag);
    messages.Add(Describe(*message, get.as_base64, get.shown_max));
  }
  if (refusal) return RefusedWithCode(*refusal);
  // The messages return to the queue.
  if (context.is_cancelled()) return RefuseRequest(503, "the request was cancelled");
  for (const uint64_t tag : tags) Settle(&client, tag, *get.mode);
  client.Close();
  return std::move(messages).ToResponse();
}

// ---- Moving -------------------------------------------------------------------------------------

// Moves messages one by one. Acknowledges each message after the destination has confirmed it.
HttpResponse MoveMessages(const Context& context, const Request& request) {
  const std::string& vhost = request.Argument("vhost");
  const std::string& queue = request.Argument("name");
  Body body(request.http.body);
  const std::string destination = body.RequireText("destination");
  const int64_t count = body.RequireNumber("count");
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  if (destination == queue) return BadRequest("the destination must be another queue");
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const view = topology->FindVhost(vhost);
  if (view == nullptr || view->FindQueue(queue) == nullptr) return NotFound("queue_not_found");
  if (view->FindQueue(destination) == nullptr)
    return BadRequest("the destination queue does not exist");

  broker::LocalClient client = context.ClientOf(request, vhost);
  client.HideDeliveries();
  broker::Refusal refusal = client.refusal();
  const base::MonotonicTime until = context.clock.Now() + kMessagesTimeout;
  int64_t moved = 0;
  uint64_t left = 0;
  while (!refusal && moved < count && context.clock.Now() < until && !context.is_cancelled()) {
    std::optional<broker::LocalClient::Received> message;
    refusal = client.Get(queue, &message);
    if (refusal || !message) break;
    bool routed = false;
    left = message->messages_left + 1;
    Readdress(context, vhost, destination, &*message);
    client.Republish(*message, destination);
    refusal = client.AwaitConfirms(&routed);
    if (!refusal && !routed)
      refusal = amqp::Refuse(amqp::ReplyCode::kNotFound, "the destination queue no longer exists");
    if (refusal) break;  // Close() requeues the message.
    client.Acknowledge(message->delivery_tag);
    --left;
    ++moved;
  }
  client.Close();
  if (refusal && moved == 0) return RefusedWithCode(*refusal);
  json::object answer{{"moved", moved}, {"left", left}};
  if (refusal) answer["reason"] = Text(refusal->text);
  return Json(200, json::value(std::move(answer)));
}

}  // namespace

void AddMessageRoutes(Routes* routes) {
  routes->insert(routes->end(),
                 {{"POST", "/api/exchanges/{vhost}/{name}/publish", Access::kVhost, Publish,
                   "Publishes a message and waits until its queues have stored it: properties, "
                   "routing_key, payload, payload_encoding"},
                  {"POST", "/api/queues/{vhost}/{name}/get", Access::kVhost, GetMessages,
                   "Gets messages from a queue: count, ackmode, encoding, truncate"},
                  {"POST", "/api/queues/{vhost}/{name}/move", Access::kVhost, MoveMessages,
                   "Moves messages to another queue: destination, count. Not in RabbitMQ"}});
}

}  // namespace warren::management
