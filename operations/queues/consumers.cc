#include "operations/queues/consumers.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/status_macros.h"
#include "broker/clients/client_id.h"
#include "operations/context/answers.h"
#include "operations/queues/queues.h"

namespace warren::operations {
namespace {

absl::Status NoSuchConsumer(const ClusterReport& report, const std::string& channel,
                            const std::string& tag) {
  const std::string consumer = absl::StrCat("consumer '", tag, "' on channel '", channel, "'");
  WARREN_RETURN_IF_ERROR(report.missing.Check(
      Absence::kDown, absl::StrCat("the ", consumer, " may be on another node")));
  return absl::NotFoundError(absl::StrCat("no ", consumer, "; list_consumers shows them"));
}

// The end of its last consumer deletes an auto-delete queue, with the messages. An exclusive queue
// ends with its link or connection, which the client may lose with its consumer.
absl::Status CheckQueueStays(const Context& context, const reports::Consumer& consumer) {
  broker::QueuePointer queue;
  WARREN_RETURN_IF_ERROR(context.FindQueue(consumer.vhost(), consumer.row().queue_name(), &queue));
  if (!queue->auto_delete && !queue->owner) return absl::OkStatus();
  Question question;
  question.set_group(queue->group.value());
  const QueueFigures figures(context, question);
  const reports::QueueState* const state = figures.StateOf(*queue);
  if (state != nullptr && state->messages() + state->delayed() == 0) return absl::OkStatus();
  if (queue->owner) {
    return absl::FailedPreconditionError(
        absl::StrCat("the exclusive queue '", queue->name,
                     "' could be deleted with its messages, and no other client can consume them; "
                     "if you can do without them, use close_connection"));
  }
  if (state != nullptr && state->consumers() > 1) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the auto-delete queue '", queue->name,
      "' would be deleted with its messages; start another consumer first, or use delete_queue"));
}

absl::Status CheckProtocol(const Context& context, const reports::Consumer& consumer) {
  const reports::Channel& channel = consumer.channel();
  const auto refuse = [&channel](const char* protocol) {
    return absl::FailedPreconditionError(
        absl::StrCat(protocol, " cannot cancel a single consumer; close the connection '",
                     channel.connection_name(), "' instead"));
  };
  // A session of AMQP 1.0 can have the number 0 too, but its consumers report their progress.
  if (channel.row().number() == 0 && !channel.connection_name().empty() &&
      !consumer.row().has_messages_unacknowledged()) {
    return refuse("the stream protocol");
  }
  Question question;
  question.set_topic(Question::CONNECTIONS);
  question.set_node(channel.node());
  const ClusterReport report = context.AskAll(question);
  for (const reports::Connection& each : report.all.connections()) {
    if (each.row().pid() != channel.row().connection()) continue;
    // MQTT would end the whole connection, and with a clean session all its queues.
    return absl::StrContains(each.row().protocol(), "MQTT") ? refuse("MQTT") : absl::OkStatus();
  }
  return NoSuchConsumer(report, consumer.row().channel_pid(), consumer.row().consumer_tag());
}

}  // namespace

absl::Status CancelOwnConsumer(const Context& context, const Question& question, Report* report) {
  for (const broker::ConsumerRow& row : context.broker.ListConsumers()) {
    if (row.tag != question.name()) continue;
    const std::string pid = broker::ChannelPid(context.name(), row.connection, row.channel);
    if (absl::c_linear_search(question.pids(), pid) &&
        context.broker.EvictConsumer(row.connection, row.channel, row.tag)) {
      report->add_outcomes();
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<reports::Consumer> FindConsumer(const Context& context, const std::string& vhost,
                                               const std::string& channel, const std::string& tag) {
  WARREN_RETURN_IF_ERROR(context.FindVhost(vhost));
  Question question;
  question.set_topic(Question::CONSUMERS);
  question.set_vhost(vhost);
  const ClusterReport report = context.AskAll(question);
  const reports::Consumer* found = nullptr;
  for (const reports::Consumer& each : report.all.consumers()) {
    const bool is_on_channel =
        each.row().channel_pid() == channel || each.channel().row().name() == channel;
    if (!is_on_channel || each.row().consumer_tag() != tag) continue;
    if (found != nullptr) {
      return absl::InvalidArgumentError(
          absl::StrCat("several channels have the name '", channel, "'; use the channel's pid"));
    }
    found = &each;
  }
  if (found == nullptr) return NoSuchConsumer(report, channel, tag);
  return *found;
}

absl::Status CancelConsumer(const Context& context, const reports::Consumer& consumer) {
  const api::Consumer& row = consumer.row();
  WARREN_RETURN_IF_ERROR(CheckProtocol(context, consumer));
  WARREN_RETURN_IF_ERROR(CheckQueueStays(context, consumer));
  Question question;
  question.set_topic(Question::CANCEL_CONSUMER);
  question.set_node(consumer.channel().node());
  question.add_pids(row.channel_pid());
  question.set_name(row.consumer_tag());
  const ClusterReport report = context.AskAll(question);
  if (!report.all.outcomes().empty()) return absl::OkStatus();
  return NoSuchConsumer(report, row.channel_pid(), row.consumer_tag());
}

}  // namespace warren::operations
