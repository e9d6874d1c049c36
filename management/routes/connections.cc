// Routes for connections, channels and consumers.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"

#include "management/json/row_json.h"
#include "management/list.h"
#include "management/route.h"
#include "operations/clients/clients.h"
#include "operations/queues/consumers.h"
#include "operations/streams/stream_clients.h"

namespace warren::management {
namespace {

using net::HttpResponse;

constexpr char kAmqp10[] = "AMQP 1-0";  // Over WebSocket, "Web " comes first.

// Returns RabbitMQ's name for the key exchange of a cipher suite with OpenSSL's name `suite`.
// Returns "" without TLS, and for suites without forward secrecy.
const char* KeyExchangeOf(std::string_view suite) {
  if (suite.starts_with("TLS_")) return "any";  // The suites of TLS 1.3 do not determine it.
  if (suite.starts_with("ECDHE-RSA-")) return "ecdhe_rsa";
  if (suite.starts_with("ECDHE-ECDSA-")) return "ecdhe_ecdsa";
  return suite.starts_with("DHE-RSA-") ? "dhe_rsa" : "";
}

// Returns RabbitMQ's name for the message authentication of such a suite, or "" without TLS.
std::string HashOf(const std::string& suite) {
  for (const char* const mode : {"GCM", "CCM", "POLY1305"}) {
    if (absl::StrContains(suite, mode)) return "aead";
  }
  const size_t dash = suite.rfind('-');
  return dash == std::string::npos ? "" : absl::AsciiStrToLower(suite.substr(dash + 1));
}

json::object ClientToJson(const reports::Connection& connection) {
  const api::Connection& row = connection.row();
  json::object object{{"name", Text(row.name())},
                      {"pid", Text(row.pid())},
                      {"node", Text(row.node())},
                      {"protocol", Text(row.protocol())},
                      {"user", Text(row.user())},
                      {"identity", Text(row.identity())},
                      {"user_who_performed_action", Text(row.user())},
                      {"vhost", Text(row.vhost())},
                      {"state", Text(row.state())},
                      {"channels", row.channels()},
                      {"channel_max", row.channel_max()},
                      {"frame_max", row.frame_max()},
                      {"timeout", row.timeout()},
                      {"auth_mechanism", Text(row.auth_mechanism())},
                      {"ssl", row.ssl()},
                      {"ssl_protocol", Text(row.ssl_protocol())},
                      {"ssl_cipher", Text(row.ssl_cipher())},
                      {"ssl_key_exchange", KeyExchangeOf(row.ssl_cipher())},
                      {"ssl_hash", Text(HashOf(row.ssl_cipher()))},
                      {"peer_cert_subject", Text(row.peer_cert_subject())},
                      {"peer_cert_issuer", ""},
                      {"peer_cert_validity", ""},
                      {"user_provided_name", Text(row.user_provided_name())},
                      {"connected_at", row.connected_at()},
                      {"send_pend", row.send_pend()},
                      {"type", row.peer_host().empty() ? "direct" : "network"},
                      {"client_properties", ParseObject(row.client_properties().text())}};
  if (!row.peer_host().empty()) {
    object.insert({{"peer_host", Text(row.peer_host())},
                   {"peer_port", row.peer_port()},
                   {"host", Text(row.host())},
                   {"port", row.port()}});
  }
  if (row.protocol().ends_with(kAmqp10)) object["container_id"] = Text(row.container_id());
  PutCounters(connection.counters(), &object);
  return object;
}

json::object ClientToJson(const reports::Channel& channel) {
  const api::Channel& row = channel.row();
  return {{"name", Text(row.name())},
          {"number", row.number()},
          {"user", Text(row.user())},
          {"identity", Text(row.identity())},
          {"user_who_performed_action", Text(row.user())},
          {"vhost", Text(row.vhost())},
          {"confirm", row.confirm()},
          {"transactional", row.transactional()},
          {"consumer_count", row.consumer_count()},
          {"messages_unacknowledged", row.messages_unacknowledged()},
          {"messages_unconfirmed", row.messages_unconfirmed()},
          {"messages_uncommitted", row.messages_uncommitted()},
          {"acks_uncommitted", row.acks_uncommitted()},
          {"prefetch_count", row.prefetch_count()},
          {"global_prefetch_count", row.global_prefetch_count()},
          {"node", Text(channel.node())},
          {"connection_details",
           PeerToJson(channel.connection_name(), channel.peer_host(), channel.peer_port())},
          {"state", "running"},
          {"pending_raft_commands", 0},
          {"message_stats", ToJson(channel.counters())}};
}

json::object ClientToJson(const reports::Consumer& consumer) { return ToJson(consumer); }

template <typename Row>
using Clients = google::protobuf::RepeatedPtrField<Row>;

Clients<reports::Connection> Connections(const Context& context, const Request& request) {
  return std::move(
      *context.AskAll(Question::CONNECTIONS, request.sample_ranges).all.mutable_connections());
}

// The path may name a vhost.
Clients<reports::Connection> StreamConnections(const Context& context, const Request& request) {
  Clients<reports::Connection> rows;
  for (reports::Connection& each : Connections(context, request)) {
    if (each.row().protocol() != operations::kStreamProtocol) continue;
    if (request.arguments.empty() || each.row().vhost() == request.Argument("vhost"))
      rows.Add(std::move(each));
  }
  return rows;
}

Clients<reports::Channel> Channels(const Context& context, const Request& request) {
  return std::move(
      *context.AskAll(Question::CHANNELS, request.sample_ranges).all.mutable_channels());
}

// Sorts by vhost and name. Without monitoring rights, users only see their own clients. `vhost` and
// `user` in the path are filters. Clients that have not logged in are left out.
template <typename Row>
std::vector<const Row*> VisibleClients(const Request& request, const Clients<Row>& all) {
  std::vector<const Row*> rows;
  for (const Row& each : all) {
    const auto& row = each.row();
    bool is_wanted = !row.vhost().empty() && (request.MayMonitor() || request.Owns(row));
    for (const auto& [name, value] : request.arguments) {
      if (name == "vhost") is_wanted = is_wanted && row.vhost() == value;
      if (name == "user")
        is_wanted = is_wanted && operations::SelectsUser(value, row.user(), row.identity());
    }
    if (is_wanted) rows.push_back(&each);
  }
  std::ranges::sort(
      rows, {}, [](const Row* each) { return std::tie(each->row().vhost(), each->row().name()); });
  return rows;
}

template <typename Row>
Rows LazyRows(const std::vector<const Row*>& rows) {
  return {.size = rows.size(), .make = [&rows](size_t row, const Columns& columns) {
            return columns.Select(ClientToJson(*rows[row]));
          }};
}

template <auto kFetch>
HttpResponse ListConnections(const Context& context, const Request& request) {
  return AnswerPages(request, LazyRows(VisibleClients(request, kFetch(context, request))));
}

HttpResponse ListChannels(const Context& context, const Request& request) {
  return AnswerPages(request, LazyRows(VisibleClients(request, Channels(context, request))));
}

HttpResponse NotOwner() { return NotAuthorised("User not authorised to access object"); }

// Answers with serve(the client that the path names), if the user owns it or `may_use_all`.
template <typename Row, typename Serve>
HttpResponse WithClient(const Request& request, const Clients<Row>& all, bool may_use_all,
                        Serve serve) {
  for (const Row& each : all) {
    if (each.row().name() != request.Argument("name") || each.row().vhost().empty()) continue;
    return may_use_all || request.Owns(each.row()) ? serve(each) : NotOwner();
  }
  return NotFound();
}

// Like RabbitMQ, ignores the parameter `columns`.
template <auto kFetch>
HttpResponse GetConnection(const Context& context, const Request& request) {
  return WithClient(
      request, kFetch(context, request), request.MayMonitor(),
      [](const reports::Connection& found) { return Json(200, json::value(ClientToJson(found))); });
}

std::string CloseReason(const Request& request) {
  const net::HttpHeaders& headers = request.http.headers;
  return std::string(headers.Has("x-reason") ? headers.Get("x-reason")
                                             : "Closed via management plugin");
}

HttpResponse AnswerClosing(const absl::StatusOr<uint64_t>& closed) {
  return closed.ok() ? Empty(204) : Refused(closed.status());
}

template <auto kFetch>
HttpResponse DeleteConnection(const Context& context, const Request& request) {
  return WithClient(request, kFetch(context, request), request.IsAdministrator(),
                    [&](const reports::Connection& found) {
                      return AnswerClosing(operations::CloseConnection(
                          context, found.row().node(), found.row().pid(), CloseReason(request)));
                    });
}

HttpResponse ListUserConnections(const Context& context, const Request& request) {
  std::vector<json::object> rows;
  const Columns columns("name,node,user,vhost");
  const Clients<reports::Connection> all = Connections(context, request);
  for (const auto* const each : VisibleClients(request, all))
    rows.push_back(columns.Select(ClientToJson(*each)));
  return AnswerList(request, RowsOf(std::move(rows)));
}

HttpResponse DeleteUserConnections(const Context& context, const Request& request) {
  const std::string& user = request.Argument("user");
  const bool may_close_all = request.IsAdministrator();
  if (!may_close_all &&
      !operations::SelectsUser(user, request.caller.user, request.caller.identity))
    return NotOwner();
  const auto matches = [&](const reports::Connection& each) {
    if (!may_close_all) return request.Owns(each.row());
    return operations::SelectsUser(user, each.row().user(), each.row().identity());
  };
  return AnswerClosing(operations::CloseConnections(context, matches, CloseReason(request)));
}

HttpResponse ListConnectionChannels(const Context& context, const Request& request) {
  return WithClient(request, Connections(context, request), request.MayMonitor(),
                    [&](const reports::Connection& found) {
                      const Clients<reports::Channel> all = Channels(context, request);
                      std::vector<const reports::Channel*> rows = VisibleClients(request, all);
                      std::erase_if(rows, [&](const auto* each) {
                        return each->row().connection() != found.row().pid();
                      });
                      return AnswerList(request, LazyRows(rows));
                    });
}

// Only connections with AMQP 1.0 have sessions.
HttpResponse ListConnectionSessions(const Context& context, const Request& request) {
  return WithClient(request, Connections(context, request), request.MayMonitor(),
                    [&](const reports::Connection& found) {
                      if (!found.row().protocol().ends_with(kAmqp10))
                        return BadRequest("connection does not use AMQP 1.0");
                      json::array sessions;
                      for (const reports::Channel& each : Channels(context, request)) {
                        if (each.row().connection() == found.row().pid())
                          sessions.push_back(ParseObject(each.session().text()));
                      }
                      return Json(200, json::value(std::move(sessions)));
                    });
}

HttpResponse GetChannel(const Context& context, const Request& request) {
  return WithClient(request, Channels(context, request), request.MayMonitor(),
                    [&](const reports::Channel& found) {
                      json::array consumers;
                      const operations::ClusterReport report = context.AskAll(Question::CONSUMERS);
                      for (const reports::Consumer& each : report.all.consumers()) {
                        if (each.row().channel_pid() == found.row().pid())
                          consumers.push_back(ToJson(each));
                      }
                      json::object row = ClientToJson(found);
                      row["consumer_details"] = std::move(consumers);
                      row["publishes"] = json::array();
                      row["deliveries"] = json::array();
                      return AnswerObject(request, row);
                    });
}

// Without monitoring rights, users only see their own consumers.
HttpResponse ListConsumers(const Context& context, const Request& request) {
  Question question;
  question.set_topic(Question::CONSUMERS);
  if (!request.arguments.empty()) question.set_vhost(request.Argument("vhost"));
  const operations::ClusterReport report = context.AskAll(question);
  std::vector<const reports::Consumer*> rows;
  for (const reports::Consumer& each : report.all.consumers()) {
    if (request.MayMonitor() || request.Owns(each.channel().row())) rows.push_back(&each);
  }
  std::ranges::sort(rows, {}, [](const reports::Consumer* each) {
    return std::tie(each->vhost(), each->row().queue_name(), each->row().consumer_tag());
  });
  return AnswerList(request, LazyRows(rows));
}

// Permitted to the users who could close the consumer's connection.
HttpResponse DeleteConsumer(const Context& context, const Request& request) {
  const absl::StatusOr<reports::Consumer> consumer = operations::FindConsumer(
      context, request.Argument("vhost"), request.Argument("channel"), request.Argument("name"));
  if (!consumer.ok()) return Refused(consumer.status());
  if (!request.IsAdministrator() && !request.Owns(consumer->channel().row())) return NotOwner();
  const absl::Status status = operations::CancelConsumer(context, *consumer);
  return status.ok() ? Empty(204) : Refused(status);
}

}  // namespace

void AddConnectionRoutes(Routes* routes) {
  constexpr Access kUsers = Access::kManagement;
  routes->insert(
      routes->end(),
      {{"GET", "/api/connections", kUsers, ListConnections<Connections>,
        "Connections. Only monitoring users see the connections of other users"},
       {"GET", "/api/vhosts/{vhost}/connections", Access::kVhostVisible,
        ListConnections<Connections>, "Connections to a virtual host"},
       {"GET", "/api/connections/username/{user}", kUsers, ListUserConnections,
        "Connections of a user"},
       {"DELETE", "/api/connections/username/{user}", kUsers, DeleteUserConnections,
        "Closes all connections of a user. The clients receive the text in the request header "
        "X-Reason"},
       {"GET", "/api/connections/{name}", kUsers, GetConnection<Connections>, "One connection"},
       {"DELETE", "/api/connections/{name}", kUsers, DeleteConnection<Connections>,
        "Closes a connection. The client receives the text in the request header X-Reason"},
       {"GET", "/api/connections/{name}/channels", kUsers, ListConnectionChannels,
        "Channels of a connection"},
       {"GET", "/api/connections/{name}/sessions", kUsers, ListConnectionSessions,
        "Sessions and links of a connection with AMQP 1.0"},
       {"GET", "/api/stream/connections", kUsers, ListConnections<StreamConnections>,
        "Connections of the stream protocol. Only monitoring users see those of other users"},
       {"GET", "/api/stream/connections/{vhost}", Access::kVhostVisible,
        ListConnections<StreamConnections>, "Stream connections to a virtual host"},
       {"GET", "/api/stream/connections/{vhost}/{name}", Access::kVhostVisible,
        GetConnection<StreamConnections>, "One stream connection"},
       {"DELETE", "/api/stream/connections/{vhost}/{name}", Access::kVhostVisible,
        DeleteConnection<StreamConnections>, "Closes a stream connection"},
       {"GET", "/api/channels", kUsers, ListChannels,
        "Channels. Only monitoring users see the channels of other users"},
       {"GET", "/api/vhosts/{vhost}/channels", Access::kVhostVisible, ListChannels,
        "Channels in a virtual host"},
       {"GET", "/api/channels/{name}", kUsers, GetChannel, "One channel, with its consumers"},
       {"GET", "/api/consumers", kUsers, ListConsumers,
        "Consumers. Only monitoring users see the consumers of other users"},
       {"GET", "/api/consumers/{vhost}", Access::kVhostVisible, ListConsumers,
        "Consumers in a virtual host"},
       {"DELETE", "/api/consumers/{vhost}/{channel}/{name}", Access::kVhostVisible, DeleteConsumer,
        "Cancels the consumer with this tag, and requeues its messages. Only administrators may "
        "cancel the consumers of other users. Not in RabbitMQ"}});
}

}  // namespace warren::management
