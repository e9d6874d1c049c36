#include "management/routes/selected_messages.h"

#include <openssl/evp.h>

#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "base/text/text.h"
#include "broker/local_client.h"
#include "management/http/body.h"
#include "management/json/queue_rows.h"
#include "management/route.h"
#include "operations/messages/dead_letters.h"

namespace warren::management {

std::string Fingerprint(std::string_view exchange, std::string_view routing_key,
                        amqp::Properties properties, std::string_view body) {
  if (properties.headers) {
    // The broker adds these headers when it delivers a message.
    properties.headers->Erase("x-delivery-count");
    properties.headers->Erase("x-acquired-count");
    if (properties.headers->empty()) properties.headers.reset();
  }
  const std::string encoded = properties.Encode();
  const std::string head =
      absl::StrCat(exchange.size(), " ", routing_key.size(), " ", encoded.size(), " ",
                   base::Text(exchange), base::Text(routing_key), encoded);
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  EVP_MD_CTX* const context = EVP_MD_CTX_new();
  WARREN_CHECK(EVP_DigestInit_ex(context, EVP_sha256(), nullptr) == 1);
  EVP_DigestUpdate(context, head.data(), head.size());
  EVP_DigestUpdate(context, body.data(), body.size());
  EVP_DigestFinal_ex(context, digest.data(), &size);
  EVP_MD_CTX_free(context);
  return absl::BytesToHexString({reinterpret_cast<const char*>(digest.data()), size});
}

void Readdress(const Context& context, const std::string& vhost, const std::string& queue,
               broker::LocalClient::Received* message) {
  message->exchange.clear();
  message->routing_key = queue;
  // With the message's earlier deaths, a retry queue would see a cycle, and drop the message.
  broker::QueuePointer found;
  message->has_deaths &=
      context.FindQueue(vhost, queue, &found).ok() && !found->dead_letter.enabled;
}

namespace {

using net::HttpResponse;

// Limits for the messages that a request takes from the queue. To reach the selected messages, the
// request also takes all messages in front of them, and requeues these at the end.
constexpr int kTakenMax = 10'000;
constexpr size_t kTakenBytesMax = size_t{256} << 20;
constexpr size_t kSelectedMax = 1000;
constexpr absl::Duration kSelectionTimeout = absl::Seconds(10);

enum class Action : uint8_t { kMove, kReturn, kCopy, kDelete };

std::optional<Action> FindAction(std::string_view name) {
  if (name == "move") return Action::kMove;
  if (name == "return") return Action::kReturn;
  if (name == "copy") return Action::kCopy;
  if (name == "delete") return Action::kDelete;
  return std::nullopt;
}

struct SelectionRequest {
  std::optional<Action> action;
  std::string destination;  // A queue. Empty: the exchange and routing key of each message.
  std::map<std::string, int> selected;  // The number of messages to change, by fingerprint.
};

SelectionRequest ReadSelection(Body* body) {
  SelectionRequest asked;
  asked.action = FindAction(body->RequireText("action"));
  if (body->Has("action") && !asked.action)
    body->Fail(Text("action must be move, return, copy or delete"));
  asked.destination = body->TextOr("destination", "");
  if (asked.action == Action::kReturn && asked.destination.empty())
    body->Fail(Text("return needs the queue of the dead letters as its destination"));
  const json::value* const messages = body->Require("messages");
  if (messages == nullptr) return asked;
  if (!messages->is_array() || messages->get_array().size() > kSelectedMax) {
    body->Fail(
        Text(absl::StrCat("messages must be a list of at most ", kSelectedMax, " fingerprints")));
    return asked;
  }
  for (const json::value& each : messages->get_array()) {
    if (!each.is_string()) {
      body->Fail(Text("a fingerprint must be a string"));
      return asked;
    }
    ++asked.selected[std::string(each.get_string().data(), each.get_string().size())];
  }
  return asked;
}

// As in a redrive: consumers rely on the exchange and the routing key, and so does the next death.
// Returns false unless the broker has dead-lettered the message from this queue.
bool RestoreRoute(const std::string& queue, broker::LocalClient::Received* letter) {
  const std::string encoded = letter->properties.Encode();
  const auto death = operations::LatestDeath(
      amqp::PropertiesView::Parse(encoded).value_or(amqp::PropertiesView()));
  if (!letter->has_deaths || !death || death->queue != queue) return false;
  letter->exchange = death->exchange;
  if (!death->routing_keys.empty()) letter->routing_key = death->routing_keys.front();
  return true;
}

// Takes messages from the head of the queue until all selected ones have been found. The other
// messages keep their places and their delivery counts.
HttpResponse ChangeSelected(const Context& context, const Request& request) {
  const std::string& vhost = request.Argument("vhost");
  const std::string& queue = request.Argument("name");
  Body body(request.http.body);
  SelectionRequest asked = ReadSelection(&body);
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  if (FindQueue(context, request) == nullptr) return NotFound("queue_not_found");

  broker::LocalClient client = context.ClientOf(request, vhost);
  client.HideDeliveries();
  broker::Refusal refusal = client.refusal();
  const base::MonotonicTime until = context.clock.Now() + kSelectionTimeout;
  int64_t done = 0;
  size_t taken_bytes = 0;
  std::string why_not;
  for (int taken = 0;
       !refusal && !asked.selected.empty() && taken < kTakenMax && taken_bytes < kTakenBytesMax &&
       context.clock.Now() < until && !context.is_cancelled();
       ++taken) {
    std::optional<broker::LocalClient::Received> message;
    refusal = client.Get(queue, &message);
    if (refusal || !message) break;
    taken_bytes += message->body.size();
    const auto found = asked.selected.find(Fingerprint(message->exchange, message->routing_key,
                                                       message->properties, message->body.view()));
    if (found == asked.selected.end()) continue;
    if (asked.action != Action::kDelete) {
      const bool returns =
          asked.action == Action::kReturn && RestoreRoute(asked.destination, &*message);
      if (!returns && !asked.destination.empty())
        Readdress(context, vhost, asked.destination, &*message);
      bool routed = false;
      client.Republish(*message, asked.destination);
      refusal = client.AwaitConfirms(&routed);
      if (refusal) break;
      if (!routed) {
        why_not = "a selected message could not be routed to any queue";
        break;
      }
    }
    if (asked.action != Action::kCopy) client.Acknowledge(message->delivery_tag);
    if (--found->second == 0) asked.selected.erase(found);
    ++done;
  }
  client.Close();
  if (refusal && done == 0) return Refused(*refusal);
  if (refusal) why_not = refusal->text;
  int64_t missing = 0;
  for (const auto& [fingerprint, count] : asked.selected) missing += count;
  json::object answer{{"done", done}, {"missing", missing}};
  if (!why_not.empty()) answer["reason"] = Text(why_not);
  return Json(200, json::value(std::move(answer)));
}

}  // namespace

void AddSelectionRoutes(Routes* routes) {
  routes->push_back({"POST", "/api/queues/{vhost}/{name}/messages/selected", Access::kVhost,
                     ChangeSelected,
                     "Moves, returns, copies or deletes selected messages: action, destination, "
                     "messages (a list of their "
                     "fingerprints, which GET .../messages returns). Not in RabbitMQ"});
}

}  // namespace warren::management
