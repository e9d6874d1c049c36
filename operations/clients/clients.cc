#include "operations/clients/clients.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <vector>

#include "absl/strings/ascii.h"

#include "base/status_macros.h"
#include "broker/clients/client_id.h"
#include "broker/ports/connection_name.h"
#include "broker/ports/user_identity.h"
#include "operations/context/answers.h"
#include "operations/statistics/statistics.h"
#include "operations/statistics/trends.h"
#include "operations/status/recent.h"

namespace warren::operations {

api::Connection ToRow(const broker::ConnectionRow& connection, const std::string& node) {
  api::Connection row;
  row.set_pid(broker::ConnectionPid(node, connection.id));
  row.set_name(broker::ConnectionName(connection.peer, connection.id));
  row.set_state(std::string(connection.state));
  row.set_user(connection.user);
  row.set_identity(connection.identity);
  row.set_vhost(connection.vhost);
  if (!broker::IsInProcess(connection.peer)) {
    row.set_peer_host(connection.peer.address);
    row.set_peer_port(connection.peer.port);
    row.set_host(connection.peer.local_address);
    row.set_port(connection.peer.local_port);
  }
  row.set_protocol(connection.protocol);
  row.set_container_id(connection.container_id);
  row.set_auth_mechanism(connection.mechanism);
  row.set_ssl(connection.peer.tls);
  row.set_ssl_protocol(connection.peer.tls_version);
  row.set_ssl_cipher(connection.peer.tls_cipher);
  row.set_peer_cert_subject(connection.peer.certificate_name);
  row.set_channels(connection.channels);
  row.set_channel_max(connection.channels_max);
  row.set_frame_max(connection.frame_bytes_max);
  row.set_timeout(static_cast<uint32_t>(absl::ToInt64Seconds(connection.heartbeat)));
  *row.mutable_client_properties() = ToTable(connection.client_properties.Unpack());
  row.set_user_provided_name(connection.client);
  row.set_recv_oct(connection.received_bytes);
  row.set_send_oct(connection.sent_bytes);
  row.set_send_pend(connection.unsent_bytes);
  row.set_connected_at(static_cast<uint64_t>(absl::ToUnixMillis(connection.since)));
  row.set_node(node);
  return row;
}

bool SelectsUser(const std::string& name, const std::string& user, const std::string& identity) {
  if (name == user || broker::UserIdentity::Parse(name).ToText() == identity) return true;
  if (!identity.starts_with("ldap:")) return false;
  // If the user's entry cannot be read, or has several names, `user` is the client's spelling.
  const auto folded = [](std::string text) {
    absl::RemoveExtraAsciiWhitespace(&text);
    return absl::AsciiStrToLower(text);
  };
  return folded(name) == folded(user) || folded(name) == folded(identity);
}

namespace {

api::Channel ToRow(const broker::ChannelRow& channel, const std::string& node) {
  api::Channel row;
  row.set_pid(broker::ChannelPid(node, channel.connection, channel.number));
  row.set_connection(broker::ConnectionPid(node, channel.connection));
  row.set_name(broker::ChannelName(channel.peer, channel.connection, channel.number));
  row.set_number(channel.number);
  row.set_user(channel.user);
  row.set_identity(channel.identity);
  row.set_vhost(channel.vhost);
  row.set_transactional(channel.transactional);
  row.set_confirm(channel.confirms);
  row.set_consumer_count(channel.consumers);
  row.set_messages_unacknowledged(channel.unacknowledged);
  row.set_messages_uncommitted(channel.uncommitted);
  row.set_acks_uncommitted(channel.acks_uncommitted);
  row.set_messages_unconfirmed(channel.unconfirmed);
  row.set_prefetch_count(channel.prefetch);
  row.set_global_prefetch_count(channel.channel_prefetch);
  return row;
}

api::Consumer ToRow(const broker::ConsumerRow& consumer, const std::string& node) {
  api::Consumer row;
  row.set_queue_name(consumer.queue);
  row.set_channel_pid(broker::ChannelPid(node, consumer.connection, consumer.channel));
  row.set_consumer_tag(consumer.tag);
  row.set_ack_required(consumer.acknowledges);
  row.set_prefetch_count(consumer.prefetch);
  row.set_active(consumer.active);
  const char* const up = consumer.is_single ? "single_active" : "up";
  row.set_activity_status(consumer.active ? up : "waiting");
  *row.mutable_arguments() = ToTable(consumer.arguments.Unpack());
  return row;
}

void PutProgress(const broker::ConsumerRow& of, const Samples& samples,
                 reports::Consumer* consumer) {
  if (!of.progress) return;
  const broker::ConsumerProgress& progress = *of.progress;
  api::Consumer& row = *consumer->mutable_row();
  row.set_messages_unacknowledged(progress.unacknowledged);
  if (progress.oldest_age)
    row.set_oldest_unacknowledged_seconds(absl::ToDoubleSeconds(*progress.oldest_age));
  if (progress.since_acknowledgement)
    row.set_last_ack_seconds(absl::ToDoubleSeconds(*progress.since_acknowledgement));
  consumer->set_silence_seconds(absl::ToDoubleSeconds(progress.silence));
  consumer->set_without_credit_seconds(absl::ToDoubleSeconds(progress.without_credit));
  consumer->set_longest_silence_seconds(absl::ToDoubleSeconds(progress.longest_silence));
  if (samples.size() < 2) return;
  const Sample& earlier = *samples[samples.size() - 2];
  const Sample& later = *samples.back();
  const auto key = std::tuple(of.connection, of.channel, of.tag);
  const auto before = earlier.consumers.find(key);
  const auto now = later.consumers.find(key);
  if (before == earlier.consumers.end() || now == later.consumers.end()) return;
  if (now->second.delivered < before->second.delivered ||
      now->second.acknowledged < before->second.acknowledged) {
    return;  // A new consumer has the same tag.
  }
  const double seconds = absl::ToDoubleSeconds(later.time - earlier.time);
  row.set_deliver_rate(static_cast<double>(now->second.delivered - before->second.delivered) /
                       seconds);
  row.set_ack_rate(static_cast<double>(now->second.acknowledged - before->second.acknowledged) /
                   seconds);
}

void PutClient(const Context& context, const broker::Peer& peer, uint64_t connection,
               reports::Channel* channel) {
  channel->set_node(context.name());
  channel->set_connection_name(broker::ConnectionName(peer, connection));
  if (broker::IsInProcess(peer)) return;
  channel->set_peer_host(peer.address);
  channel->set_peer_port(peer.port);
}

using ChannelKey = std::pair<uint64_t, uint16_t>;  // The connection's id, and the number.

std::map<ChannelKey, reports::Channel> OwnChannels(const Context& context) {
  std::map<ChannelKey, reports::Channel> channels;
  for (const broker::ChannelRow& each : context.broker.ListChannels()) {
    reports::Channel& channel = channels[{each.connection, each.number}];
    *channel.mutable_row() = ToRow(each, context.name());
    PutClient(context, each.peer, each.connection, &channel);
    if (!each.session.empty()) *channel.mutable_session() = ToTable(each.session.Unpack());
  }
  return channels;
}

// The stream protocol has no channels. Its consumers get a nameless one that describes the client.
void AddChannelsOfStreamClients(const Context& context,
                                std::map<ChannelKey, reports::Channel>* channels) {
  for (const broker::ConnectionRow& each : context.broker.ListConnections()) {
    if (each.stream_subscriptions.empty()) continue;
    reports::Channel& channel = (*channels)[{each.id, 0}];
    channel.mutable_row()->set_user(each.user);
    channel.mutable_row()->set_identity(each.identity);
    PutClient(context, each.peer, each.id, &channel);
  }
}

}  // namespace

absl::Status ReportConnections(const Context& context, const Question& question, Report* report) {
  std::vector<broker::ConnectionRow> all = context.broker.ListConnections();
  std::ranges::sort(all, {}, &broker::ConnectionRow::id);
  const Trends trends = Trends::OfObjects(context, question.ranges().bytes(), all.size());
  for (const broker::ConnectionRow& each : all) {
    reports::Connection& connection = *report->add_connections();
    *connection.mutable_row() = ToRow(each, context.name());
    connection.set_id(each.id);
    const auto put = [&](const char* name, uint64_t now, uint64_t Sample::Traffic::*bytes) {
      trends.Put(
          name, now,
          [&](const Sample& sample) { return ValueIn(sample.connections, each.id, bytes); },
          connection.mutable_counters());
    };
    put("recv_oct", each.received_bytes, &Sample::Traffic::received_bytes);
    put("send_oct", each.sent_bytes, &Sample::Traffic::sent_bytes);
  }
  return absl::OkStatus();
}

absl::Status ReportChannels(const Context& context, const Question& question, Report* report) {
  std::map<ChannelKey, reports::Channel> channels = OwnChannels(context);
  const Trends trends = Trends::OfObjects(context, question.ranges().messages(), channels.size());
  for (const broker::ChannelCountersRow& row : context.broker.ListChannelCounters()) {
    const auto channel = channels.find({row.connection, row.channel});
    for (size_t i = 0; channel != channels.end() && i < kMessageCounters.size(); ++i) {
      const auto earlier = [&](const Sample& sample) {
        const auto found = sample.channels.find(channel->first);
        return found == sample.channels.end() ? 0 : static_cast<double>(found->second[i]);
      };
      trends.Put(kMessageCounters[i].name, row.counters.*kMessageCounters[i].counter, earlier,
                 channel->second.mutable_counters());
    }
  }
  for (auto& [key, channel] : channels) *report->add_channels() = std::move(channel);
  return absl::OkStatus();
}

absl::Status ReportConsumers(const Context& context, const Question& question, Report* report) {
  std::vector<broker::ConsumerRow> all = context.broker.ListConsumers();
  std::erase_if(all, [&](const broker::ConsumerRow& row) {
    const bool is_sole = row.exclusive || (row.active && row.is_single);
    const bool is_silent =
        row.progress && (row.progress->silence >= kRecentPeriod ||
                         (row.active && row.progress->without_credit >= kRecentPeriod));
    return (question.topic() == Question::RECENT && !is_silent) ||
           (question.has_vhost() && row.vhost != question.vhost()) ||
           (question.topic() == Question::SOLE_CONSUMERS && !is_sole);
  });
  if (all.empty()) return absl::OkStatus();
  std::ranges::sort(all, {}, [](const broker::ConsumerRow& row) {
    return std::tie(row.queue, row.connection, row.channel, row.tag);
  });
  std::map<ChannelKey, reports::Channel> channels = OwnChannels(context);
  if (std::ranges::count(all, 0, &broker::ConsumerRow::channel) > 0)
    AddChannelsOfStreamClients(context, &channels);
  const auto timeout = context.broker.topology()->settings().consumer_timeout;
  const std::shared_ptr<const Samples> samples = context.statistics.object_samples();
  std::map<uint64_t, std::string> client_names;
  if (question.topic() == Question::RECENT) {
    for (const broker::ConnectionRow& row : context.broker.ListConnections())
      client_names[row.id] =
          row.client_properties.FindText("connection_name").value_or("").substr(0, 255);
  }
  for (const broker::ConsumerRow& each : all) {
    reports::Consumer& consumer = *report->add_consumers();
    if (!client_names.empty()) consumer.set_client_name(client_names[each.connection]);
    *consumer.mutable_row() = ToRow(each, context.name());
    *consumer.mutable_channel() = channels[{each.connection, each.channel}];
    PutProgress(each, *samples, &consumer);
    consumer.set_vhost(each.vhost);
    consumer.set_exclusive(each.exclusive);
    if (each.next_offset) consumer.set_next_offset(*each.next_offset);
    if (timeout) consumer.set_timeout_milliseconds(static_cast<uint64_t>(*timeout / 1000));
  }
  return absl::OkStatus();
}

absl::Status CloseOwnConnections(const Context& context, const Question& question, Report* report) {
  const std::set<std::string> pids(question.pids().begin(), question.pids().end());
  const uint64_t closed = context.broker.CloseConnections(
      [&](const broker::Client& client) {
        return pids.contains(broker::ConnectionPid(context.name(), client.id()));
      },
      question.reason());
  for (uint64_t i = 0; i < closed; ++i) report->add_outcomes();
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> CloseConnections(
    const Context& context, absl::FunctionRef<bool(const reports::Connection&)> matches,
    const std::string& reason, uint64_t limit) {
  constexpr int kPidsMax = 10'000;  // In one question.
  Question close;
  close.set_topic(Question::CLOSE_CONNECTIONS);
  close.set_reason(reason);
  uint64_t closed = 0;
  ClusterReport report = context.AskAll(Question::CONNECTIONS);
  const auto ask = [&] {
    const ClusterReport done = context.AskAll(close);
    closed += static_cast<uint64_t>(done.all.outcomes_size());
    report.missing.Add(done.missing);
    close.clear_pids();
  };
  uint64_t room = limit;
  for (const reports::Connection& each : report.all.connections()) {
    if (room == 0 || !matches(each)) continue;
    --room;
    close.add_pids(each.row().pid());
    if (close.pids_size() == kPidsMax) ask();
  }
  if (!close.pids().empty()) ask();
  if (closed == limit) return closed;
  WARREN_RETURN_IF_ERROR(report.missing.Check(
      Absence::kDown, absl::StrCat("closed ", closed, " connections, but more may be open")));
  return closed;
}

absl::StatusOr<uint64_t> CloseConnection(const Context& context, const std::string& node,
                                         const std::string& pid, const std::string& reason) {
  Question close;
  close.set_topic(Question::CLOSE_CONNECTIONS);
  close.set_node(node);
  close.add_pids(pid);
  close.set_reason(reason);
  const ClusterReport report = context.AskAll(close);
  WARREN_RETURN_IF_ERROR(report.missing.Check(Absence::kDown, "the connection may still be open"));
  return static_cast<uint64_t>(report.all.outcomes_size());
}

}  // namespace warren::operations
