#include "broker/events/connection_events.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

#include "base/text/text.h"
#include "broker/ports/connection_name.h"

namespace warren::broker {

namespace {

// Returns the protocol as RabbitMQ's events have it: {0,9,1} or {'STOMP',{1,2}}.
std::string ProtocolTerm(const Protocol& protocol) {
  const std::string version = absl::StrCat(
      "{", absl::StrReplaceAll(base::Text(protocol.version), {{"-", ","}, {".", ","}}), "}");
  if (protocol.name == "AMQP") return version;
  return absl::StrCat("{'", base::Text(protocol.name), "',", version, "}");
}

}  // namespace

std::string ConnectionEvents::Pid(const Client& client) const {
  return absl::StrCat("<", node_, ".", client.id(), ">");
}

std::string ConnectionEvents::Pid(const Client& client, uint16_t channel) const {
  return absl::StrCat("<", node_, ".", client.id(), ".", channel, ">");
}

// Returns the addresses of both ends and the protocol.
amqp::Table ConnectionEvents::Ends(const Client& client) {
  const Peer& peer = client.peer();
  amqp::Table table = {{"peer_host", peer.address},
                       {"peer_port", int64_t{peer.port}},
                       {"host", peer.local_address},
                       {"port", int64_t{peer.local_port}},
                       {"protocol", ProtocolTerm(client.protocol())},
                       {"ssl", peer.tls}};
  if (!peer.tls) return table;
  table.Set("ssl_protocol", peer.tls_version);
  table.Set("ssl_cipher", peer.tls_cipher);
  table.Set("peer_cert_subject", peer.certificate_name);
  return table;
}

void ConnectionEvents::Publish(std::string name, amqp::Table properties, const Client& client) {
  if (!client.user().empty()) properties.Set(kActingUserHeader, client.user());
  exchange_->Publish({.name = std::move(name), .properties = std::move(properties)});
}

// ---- Connections --------------------------------------------------------------------------------

void ConnectionEvents::OnLogin(const Client& client, std::string_view mechanism) {
  if (!exchange_->HasListeners()) return;
  amqp::Table table = Ends(client);
  table.Set("name", client.user());
  table.Set("connection_name", ConnectionName(client.peer(), client.id()));
  table.Set("connection_type", "network");
  table.Set("auth_mechanism", mechanism);
  Publish("user.authentication.success", std::move(table), client);
}

void ConnectionEvents::OnLoginRefused(const Client& client, std::string_view user,
                                      std::string_view why) {
  if (!exchange_->HasListeners()) return;
  amqp::Table table = Ends(client);
  table.Set("name", user);
  table.Set("connection_name", ConnectionName(client.peer(), client.id()));
  table.Set("connection_type", "network");
  table.Set("error", why);
  exchange_->Publish({.name = "user.authentication.failure", .properties = std::move(table)});
}

void ConnectionEvents::OnOpened(const Client& client, absl::Time now) {
  if (!exchange_->HasListeners()) return;
  const ConnectionRow row = client.Describe();
  amqp::Table table = Ends(client);
  table.Set("name", ConnectionName(client.peer(), client.id()));
  table.Set("pid", Pid(client));
  table.Set("node", node_);
  table.Set("type", "network");
  table.Set("user", client.user());
  table.Set("vhost", client.vhost());
  table.Set("timeout", absl::ToInt64Seconds(row.heartbeat));
  table.Set("frame_max", int64_t{row.frame_bytes_max});
  table.Set("channel_max", int64_t{row.channels_max});
  table.Set("client_properties", row.client_properties.Unpack());
  table.Set("connected_at", absl::ToUnixMillis(now));
  Publish("connection.created", std::move(table), client);
}

void ConnectionEvents::OnClosed(const Client& client) {
  if (!exchange_->HasListeners()) return;
  Publish("connection.closed",
          {{"name", ConnectionName(client.peer(), client.id())},
           {"pid", Pid(client)},
           {"node", node_},
           {"user", client.user()},
           {"vhost", client.vhost()},
           {"client_properties", client.Describe().client_properties.Unpack()}},
          client);
}

// ---- Channels and consumers ---------------------------------------------------------------------

void ConnectionEvents::PublishChannelEvent(std::string_view name, const Client& client,
                                           uint16_t channel) {
  if (!exchange_->HasListeners()) return;
  Publish(std::string(name),
          {{"name", ChannelName(client.peer(), client.id(), channel)},
           {"pid", Pid(client, channel)},
           {"connection", Pid(client)},
           {"number", int64_t{channel}},
           {"user", client.user()},
           {"vhost", client.vhost()}},
          client);
}

void ConnectionEvents::OnConsumerStarted(const Client& client, uint16_t channel,
                                         const Consumer& consumer) {
  if (!exchange_->HasListeners()) return;
  const Consumer::Options& options = consumer.options();
  Publish("consumer.created",
          {{"consumer_tag", consumer.tag()},
           {"queue", consumer.handle()->queue()->name},
           {"vhost", client.vhost()},
           {"channel", Pid(client, channel)},
           {"exclusive", options.exclusive},
           {"ack_required", !options.no_ack},
           {"prefetch_count", int64_t{options.prefetch}}},
          client);
}

void ConnectionEvents::OnConsumerGone(const Client& client, uint16_t channel,
                                      const Consumer& consumer) {
  if (!exchange_->HasListeners()) return;
  Publish("consumer.deleted",
          {{"consumer_tag", consumer.tag()},
           {"queue", consumer.handle()->queue()->name},
           {"vhost", client.vhost()},
           {"channel", Pid(client, channel)}},
          client);
}

}  // namespace warren::broker
