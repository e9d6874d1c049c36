// Routes for the publishers, consumers and offsets of streams, and for super streams. The routes
// for connections of the stream protocol are in connections.cc.
#include "operations/streams/streams.h"

#include <boost/json/object.hpp>
#include <utility>

#include "management/http/body.h"
#include "management/json/queue_rows.h"
#include "management/list.h"
#include "management/route.h"
#include "operations/streams/stream_clients.h"

namespace warren::management {
namespace {

using net::HttpResponse;
using StreamRowsFn = void(const reports::StreamClient&, std::vector<json::object>*);

json::object StreamUserToJson(const api::Connection& connection, const std::string& stream) {
  json::object details =
      PeerToJson(connection.name(), connection.peer_host(), connection.peer_port());
  details.insert({{"node", Text(connection.node())}, {"user", Text(connection.user())}});
  return {{"stream", Text(stream)},
          {"queue", json::object{{"name", Text(stream)}, {"vhost", Text(connection.vhost())}}},
          {"connection_details", std::move(details)}};
}

// The counters have the names of both RabbitMQ's API and rabbitmq-streams.
void AddPublisherRows(const reports::StreamClient& client, std::vector<json::object>* rows) {
  for (const api::StreamPublisher& each : client.publishers()) {
    json::object& row = rows->emplace_back(StreamUserToJson(client.connection(), each.stream()));
    row["publisher_id"] = each.publisher_id();
    row["reference"] = Text(each.reference());
    row["published"] = each.messages_published();
    row["messages_published"] = each.messages_published();
    row["confirmed"] = each.messages_confirmed();
    row["messages_confirmed"] = each.messages_confirmed();
    row["errored"] = each.messages_errored();
    row["messages_errored"] = each.messages_errored();
  }
}

void AddConsumerRows(const reports::StreamClient& client, std::vector<json::object>* rows) {
  for (const auto& consumer : client.consumers()) {
    const api::StreamConsumer& each = consumer.row();
    json::object& row = rows->emplace_back(StreamUserToJson(client.connection(), each.stream()));
    row["subscription_id"] = each.subscription_id();
    row["consumed"] = each.messages_consumed();
    row["messages_consumed"] = each.messages_consumed();
    row["credits"] = each.credits();
    row["active"] = each.active();
    row["activity_status"] = Text(each.activity_status());
    row["properties"] = ParseObject(each.properties().text());
    if (each.has_offset()) row["offset"] = each.offset();
    if (each.has_offset_lag()) row["offset_lag"] = each.offset_lag();
  }
}

bool MaySeeClient(const Request& request, const reports::StreamClient& client) {
  return request.MayMonitor() || request.Owns(client.connection());
}

// The path may name a vhost, and a stream in it.
template <StreamRowsFn kAddRows>
HttpResponse ListOfStreams(const Context& context, const Request& request) {
  const std::string vhost = request.arguments.empty() ? "" : request.Argument("vhost");
  const std::string name = request.arguments.size() < 2 ? "" : request.Argument("name");
  if (!name.empty() && FindQueue(context, request) == nullptr) return NotFound();
  std::vector<json::object> rows;
  for (const auto& client : operations::ListStreamClients(context, vhost, name)) {
    if (MaySeeClient(request, client)) kAddRows(client, &rows);
  }
  return AnswerPages(request, RowsOf(std::move(rows)));
}

template <StreamRowsFn kAddRows>
HttpResponse ListOfConnection(const Context& context, const Request& request) {
  for (const auto& client : operations::ListStreamClients(context, request.Argument("vhost"))) {
    if (client.connection().name() != request.Argument("name")) continue;
    if (!MaySeeClient(request, client))
      return NotAuthorised("User not authorised to access object");
    std::vector<json::object> rows;
    kAddRows(client, &rows);
    return AnswerList(request, RowsOf(std::move(rows)));
  }
  return NotFound();
}

HttpResponse GetTracking(const Context& context, const Request& request) {
  const auto values =
      operations::ListStreamTracking(context, request.Argument("vhost"), request.Argument("name"));
  if (absl::IsNotFound(values.status())) return NotFound();
  if (!values.ok()) return Refused(values.status());
  json::object offsets;
  json::object writers;
  for (const api::StreamTrackedValue& each : *values)
    (each.type() == "offset" ? offsets : writers)[each.name()] = each.tracking_value();
  json::object answer;
  if (request.query.Get("type") != "writer") answer["offsets"] = std::move(offsets);
  if (request.query.Get("type") != "offset") answer["writers"] = std::move(writers);
  return Json(200, json::value(std::move(answer)));
}

HttpResponse PutSuperStream(const Context& context, const Request& request) {
  Body body(request.http.body);
  operations::NewSuperStream added{.vhost = request.Argument("vhost"),
                                   .name = request.Argument("name")};
  if (body.Has("partitions")) added.partitions = body.RequireNumber("partitions");
  if (body.Has("binding-keys")) added.binding_keys = body.RequireText("binding-keys");
  // RabbitMQ has the names of the stream protocol here, which lack "x-".
  for (const auto& [name, value] : body.Table("arguments"))
    added.arguments.Set(name.starts_with("x-") ? name : "x-" + name, value);
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  broker::LocalClient client = context.ClientOf(request, added.vhost);
  const broker::Refusal refusal = operations::AddSuperStream(context, &client, added);
  return refusal ? Refused(*refusal) : Empty(204);
}

}  // namespace

void AddStreamRoutes(Routes* routes) {
  constexpr Access kVisible = Access::kVhostVisible;
  const Handler publishers = ListOfStreams<AddPublisherRows>;
  const Handler consumers = ListOfStreams<AddConsumerRows>;
  routes->insert(
      routes->end(),
      {{"GET", "/api/stream/publishers", Access::kManagement, publishers,
        "Publishers of the stream protocol. Only monitoring users see those of other users"},
       {"GET", "/api/stream/publishers/{vhost}", kVisible, publishers,
        "Stream publishers in a virtual host"},
       {"GET", "/api/stream/publishers/{vhost}/{name}", kVisible, publishers,
        "Publishers of a stream"},
       {"GET", "/api/stream/consumers", Access::kManagement, consumers,
        "Consumers of the stream protocol, with their lag. Only monitoring users see those of "
        "other users"},
       {"GET", "/api/stream/consumers/{vhost}", kVisible, consumers,
        "Stream consumers in a virtual host"},
       {"GET", "/api/stream/consumers/{vhost}/{name}", kVisible, consumers,
        "Consumers of a stream. Not in RabbitMQ"},
       {"GET", "/api/stream/connections/{vhost}/{name}/publishers", kVisible,
        ListOfConnection<AddPublisherRows>, "Publishers of a stream connection"},
       {"GET", "/api/stream/connections/{vhost}/{name}/consumers", kVisible,
        ListOfConnection<AddConsumerRows>, "Consumers of a stream connection"},
       {"PUT", "/api/stream/super-streams/{vhost}/{name}", Access::kVhost, PutSuperStream,
        "Creates a super stream: partitions or binding-keys, arguments"},
       {"GET", "/api/stream/{vhost}/{name}/tracking", kVisible, GetTracking,
        "Stored offsets of a stream, and the highest ids of its publishers. Parameter: type "
        "(offset or writer)"}});
}

}  // namespace warren::management
