// Routes for the sessions and retained messages of MQTT. Only administrators may use them, because
// topic permissions can depend on a client id.
#include "operations/clients/mqtt.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"

#include "base/text/utf8.h"
#include "broker/events/audit.h"
#include "management/http/reply.h"
#include "management/route.h"

namespace warren::management {
namespace {

using net::HttpResponse;

constexpr size_t kMqttRowsMax = 1000;

HttpResponse AnswerMqttRows(const absl::Status& status, json::array rows) {
  if (!status.ok()) return Refused(status);
  const bool is_cut = rows.size() > kMqttRowsMax;
  if (is_cut) rows.pop_back();
  return Json(200, json::value(json::object{{"items", std::move(rows)}, {"truncated", is_cut}}));
}

HttpResponse GetMqttSessions(const Context& context, const Request& request) {
  const std::string prefix = request.query.Get("prefix");
  json::array rows;
  const absl::Status status = operations::ListMqttSessions(
      context, request.Argument("vhost"), [&](const operations::api::MqttSession& each) {
        if (!each.client_id().starts_with(prefix)) return each.client_id() < prefix;
        json::object row = {{"client_id", Text(each.client_id())},
                            {"user", Text(each.user())},
                            {"connected", each.connected()}};
        if (each.connected()) row["node"] = Text(each.node());
        if (each.has_expiry_seconds()) row["expiry_seconds"] = each.expiry_seconds();
        if (each.has_seconds_left()) row["seconds_left"] = each.seconds_left();
        if (!each.will_topic().empty()) row["will_topic"] = Text(each.will_topic());
        rows.emplace_back(std::move(row));
        return rows.size() <= kMqttRowsMax;
      });
  return AnswerMqttRows(status, std::move(rows));
}

HttpResponse GetRetained(const Context& context, const Request& request) {
  json::array rows;
  const absl::Status status = operations::ListRetainedMessages(
      context, request.Argument("vhost"), request.query.Get("filter"),
      [&rows](const operations::api::RetainedMessage& each) {
        const bool is_text = base::IsUtf8(each.payload());
        json::object row = {
            {"topic", Text(each.topic())},
            {"qos", each.qos()},
            {"payload_bytes", each.payload_bytes()},
            {"payload", Text(is_text ? each.payload() : absl::Base64Escape(each.payload()))},
            {"payload_encoding", is_text ? "string" : "base64"}};
        if (each.has_seconds_left()) row["seconds_left"] = each.seconds_left();
        rows.emplace_back(std::move(row));
        return rows.size() <= kMqttRowsMax;
      });
  return AnswerMqttRows(status, std::move(rows));
}

HttpResponse AnswerMqttDeletion(const Request& request, base::LogName event,
                                const absl::Status& status) {
  request.auditor->Record(
      {.event = event, .vhost = request.Argument("vhost"), .name = request.Argument("name")},
      status);
  if (absl::IsNotFound(status)) return NotFound();
  return status.ok() ? Empty(204) : Refused(status);
}

HttpResponse DeleteMqttSession(const Context& context, const Request& request) {
  return AnswerMqttDeletion(
      request, "mqtt.session_deleted",
      operations::DeleteMqttSession(context, request.Argument("vhost"), request.Argument("name")));
}

HttpResponse DeleteRetained(const Context& context, const Request& request) {
  return AnswerMqttDeletion(request, "mqtt.retained_deleted",
                            operations::DeleteRetainedMessage(context, request.Argument("vhost"),
                                                              request.Argument("name")));
}

}  // namespace

void AddMqttRoutes(Routes* routes) {
  constexpr Access kAdministrator = Access::kAdministrator;
  routes->insert(
      routes->end(),
      {{"GET", "/api/mqtt/sessions/{vhost}", kAdministrator, GetMqttSessions,
        "The first 1,000 MQTT sessions. Parameter: prefix, of the client id. Not in RabbitMQ"},
       {"DELETE", "/api/mqtt/sessions/{vhost}/{name}", kAdministrator, DeleteMqttSession,
        "Deletes the MQTT session with this client id, and its messages. Not in RabbitMQ"},
       {"GET", "/api/mqtt/retained/{vhost}", kAdministrator, GetRetained,
        "The first 1,000 retained messages. Parameter: filter, as in MQTT. Not in RabbitMQ"},
       {"DELETE", "/api/mqtt/retained/{vhost}/{name}", kAdministrator, DeleteRetained,
        "Deletes the retained message of this topic. Not in RabbitMQ"}});
}

}  // namespace warren::management
