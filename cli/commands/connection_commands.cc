#include <functional>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

#include "cli/building.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using admin::v1::CloseConnectionsRequest;
using Connections = admin::v1::ConnectionAdmin::Stub;

void ChooseConnections(const Call& call, CloseConnectionsRequest* request) {
  if (call.Has("global")) {
    request->set_all(true);
  } else {
    request->set_vhost(call.vhost());
  }
}

using IsWanted = std::function<bool(const admin::v1::Connection&)>;

// Closes one connection after another, with a pause between them, so that not all clients reconnect
// at once.
absl::Status CloseEach(Call& call, const IsWanted& is_wanted, absl::Duration pause) {
  CloseConnectionsRequest request;
  WARREN_RETURN_IF_ERROR(call.Fill(&request));
  std::vector<std::string> pids;
  WARREN_RETURN_IF_ERROR(call.node().Read(
      &Connections::ListConnections, admin::v1::ListConnectionsRequest(),
      [&](const admin::v1::Connection& connection) {
        const bool has_room = request.limit() == 0 || pids.size() < request.limit();
        if (is_wanted(connection) && has_room) pids.push_back(connection.pid());
      }));
  const bool is_enough = request.limit() != 0 && pids.size() == request.limit();
  absl::Status missed =
      is_enough ? absl::OkStatus()
                : call.node().CheckLastReply(Node::Missing::kAll, "more connections may be open");
  admin::v1::ConnectionsClosed closed;
  for (const std::string& pid : pids) {
    if (&pid != &pids.front()) absl::SleepFor(pause);
    request.set_pid(pid);
    admin::v1::ConnectionsClosed one;
    const absl::Status status = call.node().Ask(&Connections::CloseConnections, request, &one);
    // The client has disconnected in the meantime.
    if (!status.ok() && status.code() != absl::StatusCode::kNotFound) return status;
    closed.set_connections(closed.connections() + one.connections());
  }
  call.PrintResult(closed);
  return missed;
}

absl::Status CloseAllOfUser(Call& call) {
  CloseConnectionsRequest request;
  request.set_user(call.Get("username"));
  request.set_reason(call.Get("reason"));
  admin::v1::ConnectionsClosed closed;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&Connections::CloseConnections, request, &closed));
  if (closed.connections() > 0) {
    call.PrintResult(closed);
    return absl::OkStatus();
  }
  // A node of an older version ignores the user.
  const auto is_wanted = [user = call.Get("username")](const admin::v1::Connection& connection) {
    return connection.user() == user;
  };
  return CloseEach(call, is_wanted, absl::ZeroDuration());
}

Command CloseAll() {
  Command command =
      Changes({.name = "close_all_connections",
               .help = "Close all connections of a virtual host, or of the node.",
               .arguments = {{"reason", "text that the clients receive"}},
               .options = {{"global", "", "close connections in all virtual hosts"},
                           {"limit", "number", "maximum number of connections to close"},
                           {"per-connection-delay", "milliseconds",
                            "pause between two connections; default: 0"}},
               .done = "closing {connections} connections",
               .is_harmful = true},
              &Connections::CloseConnections, ChooseConnections);
  command.run = [at_once = std::move(command.run)](Call& call) -> absl::Status {
    int64_t delay = 0;
    const std::string text = call.Get("per-connection-delay", "0");
    if (!absl::SimpleAtoi(text, &delay) || delay < 0) {
      return absl::InvalidArgumentError(
          absl::StrCat("per-connection-delay: '", text, "' is not a number of milliseconds"));
    }
    if (delay == 0) return at_once(call);
    const auto is_wanted = [&call](const admin::v1::Connection& connection) {
      return call.Has("global") || connection.vhost() == call.vhost();
    };
    return CloseEach(call, is_wanted, absl::Milliseconds(delay));
  };
  return command;
}

}  // namespace

CommandGroup MqttCommands() {
  using Mqtt = admin::v1::MqttAdmin::Stub;
  const auto connections = [](const char* name, const char* help, const char* protocol) {
    return Lists({.name = name, .help = help, .columns = {"client_id", "conn_name"}},
                 &Mqtt::ListMqttConnections,
                 [protocol](const Call&, admin::v1::ListConnectionsRequest* request) {
                   request->set_protocol(protocol);
                 });
  };
  return {
      "MQTT",
      {connections("list_mqtt_connections", "List connections with MQTT, also over WebSocket.",
                   "MQTT"),
       connections("list_web_mqtt_connections", "List connections with MQTT over WebSocket.",
                   "Web MQTT"),
       Lists({.name = "list_mqtt_sessions",
              .help = "List the MQTT sessions of a virtual host, also those without a connection.",
              .columns = {"client_id", "user", "connected", "seconds_left"}},
             &Mqtt::ListMqttSessions),
       Changes({.name = "delete_mqtt_session",
                .help = "Delete an MQTT session with its messages. Disconnects its client, and "
                        "publishes its will.",
                .arguments = {{"client-id", "the client's id"}},
                .done = "session '{client-id}' was deleted",
                .is_harmful = true},
               &Mqtt::DeleteMqttSession),
       Lists({.name = "list_retained_messages",
              .help = "List the retained MQTT messages of a virtual host.",
              .options = {{"topic", "filter", "only topics that match, such as sensors/+/state"}},
              .columns = {"topic", "qos", "payload_bytes"}},
             &Mqtt::ListRetainedMessages),
       Changes({.name = "delete_retained_message",
                .help = "Delete a retained MQTT message. Subscribers are not told.",
                .arguments = {{"topic", "the message's topic"}},
                .done = "the retained message of '{topic}' was deleted",
                .is_harmful = true},
               &Mqtt::DeleteRetainedMessage)}};
}

CommandGroup ConnectionCommands() {
  return {
      "Connections",
      {
          Lists({.name = "list_connections",
                 .help = "List client connections.",
                 .columns = {"user", "peer_host", "peer_port", "state"},
                 .blank_columns = {"container_id", "peer_cert_issuer", "peer_cert_serial_number",
                                   "peer_cert_validity", "recv_cnt", "send_cnt", "ssl_hash",
                                   "ssl_key_exchange"}},
                &Connections::ListConnections),
          Lists({.name = "list_stomp_connections",
                 .help = "List connections with STOMP, also over WebSocket.",
                 .columns = {"name", "user", "vhost", "protocol"}},
                &Connections::ListConnections,
                [](const Call&, admin::v1::ListConnectionsRequest* request) {
                  request->set_protocol("STOMP");
                }),
          Lists({.name = "list_channels",
                 .help = "List channels.",
                 .columns = {"pid", "user", "consumer_count", "messages_unacknowledged"}},
                &Connections::ListChannels),
          Lists({.name = "list_consumers",
                 .help = "List the consumers of a virtual host.",
                 .columns = {"queue_name", "channel_pid", "consumer_tag", "ack_required",
                             "prefetch_count", "active", "arguments"}},
                &Connections::ListConsumers),
          Changes(
              {.name = "close_connection",
               .help = "Close a connection.",
               .arguments = {{"pid", "the connection's pid or name, as list_connections shows it"},
                             {"reason", "text that the client receives"}},
               .done = "closing connection {pid}",
               .is_harmful = true},
              &Connections::CloseConnections,
              [](const Call& call, CloseConnectionsRequest* request) {
                request->set_pid(call.Get("pid"));
              }),
          CloseAll(),
          {.name = "close_all_user_connections",
           .help = "Close all connections of a user.",
           .arguments = {{"username", "the user's name"},
                         {"reason", "text that the clients receive"}},
           .done = "closing {connections} connections",
           .is_harmful = true,
           .run = CloseAllOfUser},
      }};
}

}  // namespace warren::cli
