#include "operations/streams/stream_clients.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "operations/clients/clients.h"
#include "operations/context/answers.h"
#include "operations/messages/stream_access.h"
#include "operations/queues/queues.h"
#include "operations/streams/streams.h"

namespace warren::operations {
namespace {

constexpr char kActiveState[] = "active (connected)";

void AddPublisher(const broker::StreamPublisherRow& publisher, reports::StreamClient* client) {
  api::StreamPublisher& row = *client->add_publishers();
  row.set_connection_pid(client->connection().pid());
  row.set_node(client->connection().node());
  row.set_publisher_id(publisher.id);
  row.set_stream(publisher.stream);
  row.set_reference(publisher.reference);
  row.set_messages_published(publisher.published);
  row.set_messages_confirmed(publisher.confirmed);
  row.set_messages_errored(publisher.errored);
}

void AddSubscription(const broker::StreamSubscriptionRow& subscription,
                     reports::StreamClient* client) {
  reports::StreamClient::Consumer& consumer = *client->add_consumers();
  api::StreamConsumer& row = *consumer.mutable_row();
  row.set_connection_pid(client->connection().pid());
  row.set_node(client->connection().node());
  row.set_subscription_id(subscription.id);
  row.set_stream(subscription.stream);
  row.set_messages_consumed(subscription.consumed);
  if (subscription.next_offset) row.set_offset(OffsetBefore(*subscription.next_offset));
  row.set_credits(subscription.credit);
  row.set_active(subscription.active);
  const char* const in_group = subscription.active ? "single_active" : "waiting";
  row.set_activity_status(subscription.group ? in_group : "up");
  *row.mutable_properties() = ToTable(subscription.properties.Unpack());
  if (!subscription.group) return;
  api::ConsumerGroup& group = *consumer.mutable_group();
  group.set_stream(subscription.stream);
  group.set_reference(subscription.group->name);
  const std::optional<uint32_t>& partition = subscription.group->partition;
  group.set_partition_index(partition ? int64_t{*partition} : -1);
}

absl::Status NoGroup(const api::StreamReferenceRequest& request) {
  return absl::NotFoundError(absl::StrCat("stream '", request.stream(),
                                          "' has no single active consumers with the name '",
                                          request.reference(), "'"));
}

// The consumers of a group on one node, or on all nodes if `node` is empty.
std::vector<api::GroupConsumer> ConsumersOfGroup(const Context& context,
                                                 const api::StreamReferenceRequest& request,
                                                 const std::string& node) {
  std::vector<api::GroupConsumer> rows;
  for (const auto& client : ListStreamClients(context, request.vhost(), request.stream())) {
    if (!node.empty() && client.connection().node() != node) continue;
    for (const auto& each : client.consumers()) {
      if (!each.has_group() || each.group().reference() != request.reference()) continue;
      api::GroupConsumer& row = rows.emplace_back();
      row.set_subscription_id(each.row().subscription_id());
      row.set_connection_name(client.connection().name());
      row.set_state(each.row().active() ? kActiveState : "waiting (connected)");
    }
  }
  return rows;
}

}  // namespace

absl::Status ReportStreamClients(const Context& context, const Question& question, Report* report) {
  std::vector<broker::ConnectionRow> all = context.broker.ListConnections();
  std::ranges::sort(all, {}, &broker::ConnectionRow::id);
  const auto is_asked = [&question](const std::string& stream) {
    return question.name().empty() || question.name() == stream;
  };
  for (const broker::ConnectionRow& each : all) {
    if (each.protocol != kStreamProtocol || each.vhost.empty()) continue;
    if (question.has_vhost() && each.vhost != question.vhost()) continue;
    reports::StreamClient& client = *report->add_stream_clients();
    *client.mutable_connection() = ToRow(each, context.name());
    for (const broker::StreamPublisherRow& publisher : each.stream_publishers) {
      if (is_asked(publisher.stream)) AddPublisher(publisher, &client);
    }
    for (const broker::StreamSubscriptionRow& subscription : each.stream_subscriptions) {
      if (is_asked(subscription.stream)) AddSubscription(subscription, &client);
    }
    if (!question.name().empty() && client.publishers().empty() && client.consumers().empty())
      report->mutable_stream_clients()->RemoveLast();
  }
  return absl::OkStatus();
}

std::vector<reports::StreamClient> ListStreamClients(const Context& context,
                                                     const std::string& vhost,
                                                     const std::string& stream) {
  Question question;
  question.set_topic(Question::STREAM_CLIENTS);
  if (!vhost.empty()) question.set_vhost(vhost);
  question.set_name(stream);
  Report report = context.AskAll(question).all;
  broker::QueuePointer queue;
  if (context.FindQueue(vhost, stream, &queue).ok()) question.set_group(queue->group.value());
  const QueueFigures figures(context, question);
  std::vector<reports::StreamClient> clients;
  for (reports::StreamClient& client : *report.mutable_stream_clients()) {
    for (reports::StreamClient::Consumer& consumer : *client.mutable_consumers()) {
      api::StreamConsumer& row = *consumer.mutable_row();
      if (!row.has_offset()) continue;
      if (!context.FindQueue(client.connection().vhost(), row.stream(), &queue).ok()) continue;
      if (const reports::QueueState* const state = figures.StateOf(*queue)) {
        row.set_offset_lag(
            OffsetLag(state->stream().next_offset(), static_cast<uint64_t>(row.offset()) + 1));
      }
    }
    clients.push_back(std::move(client));
  }
  std::ranges::stable_sort(clients, {}, [](const auto& each) { return each.connection().node(); });
  return clients;
}

absl::StatusOr<std::vector<api::ConsumerGroup>> ListConsumerGroups(const Context& context,
                                                                   const std::string& vhost) {
  WARREN_RETURN_IF_ERROR(context.FindVhost(vhost));
  std::map<std::pair<std::string, std::string>, api::ConsumerGroup> groups;
  for (const reports::StreamClient& client : ListStreamClients(context, vhost)) {
    for (const auto& each : client.consumers()) {
      if (!each.has_group()) continue;
      const api::ConsumerGroup& group = each.group();
      api::ConsumerGroup& sum =
          groups.try_emplace({group.stream(), group.reference()}, group).first->second;
      sum.set_consumers(sum.consumers() + 1);
    }
  }
  std::vector<api::ConsumerGroup> rows;
  rows.reserve(groups.size());
  for (auto& [name, group] : groups) rows.push_back(std::move(group));
  return rows;
}

absl::StatusOr<std::vector<api::GroupConsumer>> ListGroupConsumers(
    const Context& context, const api::StreamReferenceRequest& request) {
  WARREN_RETURN_IF_ERROR(FindStream(context, request.vhost(), request.stream()).status());
  std::vector<api::GroupConsumer> rows = ConsumersOfGroup(context, request, "");
  if (rows.empty()) return NoGroup(request);
  return rows;
}

absl::StatusOr<std::string> DescribeActiveConsumer(const Context& context,
                                                   const api::StreamReferenceRequest& request) {
  WARREN_ASSIGN_OR_RETURN(const auto queue, FindStream(context, request.vhost(), request.stream()));
  WARREN_ASSIGN_OR_RETURN(const auto tracking, StreamAccess(&context.broker, queue).ListTracked());
  const auto member = std::ranges::find_if(tracking.members, [&request](const auto& each) {
    return each.group.name == request.reference() &&
           (each.role == broker::GroupRole::kActive || each.role == broker::GroupRole::kReleasing);
  });
  if (member == tracking.members.end()) return NoGroup(request);
  const std::string node = context.Nodes().NameOf(member->node);
  if (member->role == broker::GroupRole::kReleasing)
    return absl::StrCat("the next consumer becomes active when the one on ", node, " has stopped");
  for (const api::GroupConsumer& row : ConsumersOfGroup(context, request, node)) {
    if (row.state() != kActiveState) continue;
    return absl::StrCat("subscription ", row.subscription_id(), " of the connection ",
                        row.connection_name(), " on ", node, " is active");
  }
  return absl::StrCat("a consumer on ", node, " is active");
}

}  // namespace warren::operations
