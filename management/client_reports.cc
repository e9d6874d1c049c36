// Reports of connections, channels and consumers, and a report that closes connections.
#include <boost/json/array.hpp>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"

#include "broker/client_id.h"
#include "cluster/definitions/table_json.h"
#include "management/numbers.h"
#include "management/report.h"

namespace warren::management {
namespace {

constexpr std::string_view kNoReason = "Closed via management plugin";

json::object ConnectionDetails(const broker::Peer& peer) {
  return {{"name", Text(broker::NameOf(peer))},
          {"peer_host", Text(peer.address)},
          {"peer_port", peer.port}};
}

json::array ReportConnections(const ReportSource& source, const json::object& details) {
  const std::vector<broker::ConnectionRow> connections = source.broker.ListConnections();
  const Trends trends = ObjectTrends(source, details, kDataRange, connections.size());
  const std::string& node = source.host.facts().name;
  json::array rows;
  for (const broker::ConnectionRow& connection : connections) {
    if (connection.user.empty()) continue;  // The client has not logged in yet.
    const broker::Peer& peer = connection.peer;
    json::object row = ConnectionDetails(peer);
    row["pid"] = Text(broker::ConnectionPid(node, connection.id));
    row["node"] = Text(node);
    row["type"] = "network";
    row["protocol"] = "AMQP 0-9-1";
    row["host"] = Text(peer.local_address);
    row["port"] = peer.local_port;
    row["user"] = Text(connection.user);
    row["user_who_performed_action"] = Text(connection.user);
    row["vhost"] = Text(connection.vhost);
    row["state"] = Text(connection.state);
    row["channels"] = connection.channels;
    row["channel_max"] = connection.channels_max;
    row["frame_max"] = connection.frame_bytes_max;
    row["timeout"] = absl::ToInt64Seconds(connection.heartbeat);
    row["auth_mechanism"] = Text(connection.mechanism);
    row["ssl"] = peer.tls;
    row["ssl_protocol"] = Text(peer.tls_version);
    row["ssl_cipher"] = Text(peer.tls_cipher);
    row["ssl_hash"] = "";
    row["ssl_key_exchange"] = "";
    row["peer_cert_subject"] = Text(peer.certificate_name);
    row["peer_cert_issuer"] = "";
    row["peer_cert_validity"] = "";
    row["client_properties"] = cluster::TableToJson(connection.client_properties.Unpack());
    row["user_provided_name"] = Text(connection.client);
    row["connected_at"] = absl::ToUnixMillis(connection.since);
    row["recv_oct"] = connection.received_bytes;
    row["send_oct"] = connection.sent_bytes;
    row["send_pend"] = connection.unsent_bytes;
    const auto trend = [&](uint64_t Sample::Traffic::*bytes) {
      return trends.Of(
          [&](const Sample& sample) { return ValueIn(sample.connections, connection.id, bytes); });
    };
    PutDetails(&row, "recv_oct", trend(&Sample::Traffic::received_bytes));
    PutDetails(&row, "send_oct", trend(&Sample::Traffic::sent_bytes));
    rows.push_back(std::move(row));
  }
  return rows;
}

// Returns the message counters of a channel with their details.
json::object ChannelMessages(const broker::ChannelCountersRow& channel, const Trends& trends) {
  const auto key = std::pair(channel.connection, channel.channel);
  json::object messages;
  for (size_t i = 0; i < kMessageCounters.size(); ++i) {
    messages[kMessageCounters[i].name] = channel.counters.*kMessageCounters[i].counter;
    PutDetails(&messages, kMessageCounters[i].name, trends.Of([&](const Sample& sample) {
      const auto found = sample.channels.find(key);
      return found == sample.channels.end() ? 0 : static_cast<double>(found->second[i]);
    }));
  }
  PutSum("deliver_get", messages, {"deliver", "deliver_no_ack", "get", "get_no_ack"}, &messages);
  return messages;
}

json::array ReportChannels(const ReportSource& source, const json::object& details) {
  const std::string& node = source.host.facts().name;
  const std::vector<broker::ChannelCountersRow> counters = source.broker.ListChannelCounters();
  const Trends trends = ObjectTrends(source, details, kMessagesRange, counters.size());
  absl::flat_hash_map<std::pair<uint64_t, uint16_t>, json::object> messages;
  for (const broker::ChannelCountersRow& channel : counters) {
    messages[{channel.connection, channel.channel}] = ChannelMessages(channel, trends);
  }
  json::array rows;
  for (const broker::ChannelRow& channel : source.broker.ListChannels()) {
    json::object row;
    row["name"] = Text(absl::StrCat(broker::NameOf(channel.peer), " (", channel.number, ")"));
    row["node"] = Text(node);
    row["number"] = channel.number;
    row["connection_details"] = ConnectionDetails(channel.peer);
    row["user"] = Text(channel.user);
    row["user_who_performed_action"] = Text(channel.user);
    row["vhost"] = Text(channel.vhost);
    row["state"] = "running";
    row["confirm"] = channel.confirms;
    row["transactional"] = channel.transactional;
    row["consumer_count"] = channel.consumers;
    row["messages_unacknowledged"] = channel.unacknowledged;
    row["messages_unconfirmed"] = channel.unconfirmed;
    row["messages_uncommitted"] = channel.uncommitted;
    row["acks_uncommitted"] = channel.acks_uncommitted;
    row["pending_raft_commands"] = 0;
    row["prefetch_count"] = channel.prefetch;
    row["global_prefetch_count"] = channel.channel_prefetch;
    row["message_stats"] = std::move(messages[{channel.connection, channel.number}]);
    rows.push_back(std::move(row));
  }
  return rows;
}

json::array ReportConsumers(const ReportSource& source, const json::object& details) {
  const std::string& node = source.host.facts().name;
  // Channels with consumers, by connection id and channel number.
  absl::flat_hash_map<std::pair<uint64_t, uint16_t>, json::object> channels;
  for (const broker::ChannelRow& channel : source.broker.ListChannels()) {
    if (channel.consumers == 0) continue;
    const std::string connection = broker::NameOf(channel.peer);
    channels[{channel.connection, channel.number}] = {
        {"name", Text(absl::StrCat(connection, " (", channel.number, ")"))},
        {"connection_name", Text(connection)},
        {"number", channel.number},
        {"node", Text(node)},
        {"peer_host", Text(channel.peer.address)},
        {"peer_port", channel.peer.port},
        {"user", Text(channel.user)}};
  }
  const std::shared_ptr<const broker::Topology> topology = source.broker.topology();
  const auto timeout = topology->settings().consumer_timeout;
  const auto is_single = [&topology](const broker::ConsumerRow& consumer) {
    const broker::VhostView* const vhost = topology->FindVhost(consumer.vhost);
    const broker::QueuePointer* const queue =
        vhost == nullptr ? nullptr : vhost->FindQueue(consumer.queue);
    const auto flag =
        queue == nullptr ? std::nullopt : (*queue)->arguments.Find("x-single-active-consumer");
    return flag && flag->AsBool().value_or(false);
  };
  json::array rows;
  for (const broker::ConsumerRow& consumer : source.broker.ListConsumers()) {
    const bool is_sole = consumer.exclusive || (consumer.active && is_single(consumer));
    if (!is_sole && details.contains(kOnlySoleConsumers)) continue;
    json::object row;
    row["consumer_tag"] = Text(consumer.tag);
    row["queue"] = json::object{{"name", Text(consumer.queue)}, {"vhost", Text(consumer.vhost)}};
    row["channel_details"] = channels[{consumer.connection, consumer.channel}];
    row["ack_required"] = consumer.acknowledges;
    row["active"] = consumer.active;
    const char* const up = is_single(consumer) ? "single_active" : "up";
    row["activity_status"] = consumer.active ? up : "waiting";
    row["exclusive"] = consumer.exclusive;
    row["prefetch_count"] = consumer.prefetch;
    row["arguments"] = cluster::TableToJson(consumer.arguments.Unpack());
    row["consumer_timeout"] = timeout ? *timeout / 1000 : 0;
    rows.push_back(std::move(row));
  }
  return rows;
}

// Closes the connection with this name, or all connections of a user.
json::array CloseConnections(const ReportSource& source, const json::object& details) {
  const auto text = [&details](const char* name) -> std::optional<std::string> {
    const json::value* const value = details.if_contains(name);
    if (value == nullptr || !value->is_string()) return std::nullopt;
    return std::string(value->get_string().data(), value->get_string().size());
  };
  const std::optional<std::string> name = text("name");
  const std::optional<std::string> user = text("user");
  const std::string reason = text("reason").value_or(std::string(kNoReason));
  const uint64_t closed = source.broker.CloseConnections(
      [&](const broker::Client& connection) {
        return (user && connection.user() == *user) ||
               (name && broker::NameOf(connection.peer()) == *name);
      },
      reason);
  return {json::object{{"closed", closed}}};
}

}  // namespace

void AddClientReports(Reports* reports) {
  reports->push_back({kConnectionsReport, ReportConnections});
  reports->push_back({kChannelsReport, ReportChannels});
  reports->push_back({kConsumersReport, ReportConsumers});
  reports->push_back({kCloseReport, CloseConnections});
}

}  // namespace warren::management
