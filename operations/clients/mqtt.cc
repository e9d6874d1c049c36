#include "operations/clients/mqtt.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/threads/awaited.h"
#include "broker/messages/mqtt_envelope.h"
#include "broker/messages/mqtt_topic.h"

namespace warren::operations {
namespace {

namespace mqtt = broker::mqtt;

template <typename Result, typename Request, typename... Arguments>
absl::StatusOr<Result> AskMqttStore(const Context& context, Request request,
                                    Arguments... arguments) {
  base::Awaited<absl::StatusOr<Result>> answer;
  (context.broker.mqtt().*request)(std::move(arguments)..., answer.Callback());
  return answer.WaitFor(kCommandTimeout)
      .value_or(absl::DeadlineExceededError("the state of MQTT does not answer"));
}

// Returns false if the vhost has no state. Another node may have changed it just now.
absl::StatusOr<bool> CatchUpWithMqtt(const Context& context, const std::string& vhost) {
  WARREN_RETURN_IF_ERROR(context.FindVhost(vhost));
  const absl::Status status =
      AskMqttStore<uint64_t>(context, &mqtt::Store::CatchUp, vhost).status();
  if (!status.ok() && !absl::IsNotFound(status)) return status;
  return status.ok();
}

std::string TopicOfStored(const base::Bytes& content) {
  const absl::StatusOr<broker::Message> message = broker::Message::Parse(content);
  const auto envelope = message.ok() ? mqtt::Envelope::Of(message->head()) : std::nullopt;
  return envelope ? std::string(envelope->topic) : "";
}

}  // namespace

absl::Status ListMqttSessions(const Context& context, const std::string& vhost,
                              absl::FunctionRef<bool(const api::MqttSession&)> visit) {
  WARREN_ASSIGN_OR_RETURN(const bool has_state, CatchUpWithMqtt(context, vhost));
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  for (std::string after; has_state;) {
    WARREN_ASSIGN_OR_RETURN(const auto page,
                            AskMqttStore<std::vector<mqtt::SessionInfo>>(
                                context, &mqtt::Store::ListSessions, vhost, after));
    if (page.empty()) break;
    for (const auto& [client_id, record, seconds_left] : page) {
      api::MqttSession row;
      row.set_client_id(client_id);
      row.set_user(record.user);
      row.set_connected(record.is_connected());
      if (const cluster::MemberRecord* const member = topology->FindMember(record.owner.node)) {
        row.set_node(member->name);
      } else if (record.owner.node == context.Self()) {
        row.set_node(context.name());
      }
      if (record.expiry_seconds != mqtt::SessionRecord::kNeverExpires)
        row.set_expiry_seconds(record.expiry_seconds);
      if (seconds_left) row.set_seconds_left(*seconds_left);
      if (record.will) row.set_will_topic(TopicOfStored(record.will->message));
      if (!visit(row)) return absl::OkStatus();
    }
    after = page.back().client_id;
  }
  return absl::OkStatus();
}

absl::Status ListRetainedMessages(const Context& context, const std::string& vhost,
                                  const std::string& filter,
                                  absl::FunctionRef<bool(const api::RetainedMessage&)> visit) {
  constexpr size_t kShownPayloadBytes = 1000;
  if (!filter.empty() && !mqtt::IsValidFilter(filter))
    return absl::InvalidArgumentError(
        absl::StrCat("the filter '", filter, "' has a misplaced wildcard"));
  WARREN_ASSIGN_OR_RETURN(const bool has_state, CatchUpWithMqtt(context, vhost));
  const absl::Duration correction = context.broker.ClockCorrection();
  for (std::optional scan = mqtt::Scan{.filter = filter}; has_state && scan;) {
    WARREN_ASSIGN_OR_RETURN(mqtt::Page page,
                            AskMqttStore<mqtt::Page>(context, &mqtt::Store::Read, vhost, *scan));
    for (const base::Bytes& content : page.messages) {
      WARREN_ASSIGN_OR_RETURN(const broker::Message message, broker::Message::Parse(content));
      const mqtt::Envelope envelope = mqtt::Envelope::Of(message.head()).value_or(mqtt::Envelope());
      api::RetainedMessage row;
      row.set_topic(std::string(envelope.topic));
      row.set_qos(envelope.qos);
      row.set_payload_bytes(message.body().size());
      row.set_payload(std::string(message.body().view().substr(0, kShownPayloadBytes)));
      if (const auto left = envelope.SecondsLeft(context.clock.WallNow() - correction))
        row.set_seconds_left(*left);
      if (!visit(row)) return absl::OkStatus();
    }
    scan = std::move(page.next);
  }
  return absl::OkStatus();
}

absl::Status DeleteMqttSession(const Context& context, const std::string& vhost,
                               const std::string& client_id) {
  WARREN_RETURN_IF_ERROR(CatchUpWithMqtt(context, vhost).status());
  const absl::Status status =
      AskMqttStore<mqtt::Done>(context, &mqtt::Store::DeleteSession, vhost, client_id).status();
  if (!absl::IsNotFound(status)) return status;
  return absl::NotFoundError(
      absl::StrCat("no MQTT session '", client_id, "' in vhost '", vhost, "'"));
}

absl::Status DeleteRetainedMessage(const Context& context, const std::string& vhost,
                                   const std::string& topic) {
  WARREN_RETURN_IF_ERROR(CatchUpWithMqtt(context, vhost).status());
  const absl::Status status =
      AskMqttStore<mqtt::Done>(context, &mqtt::Store::DeleteRetained, vhost, topic).status();
  if (!absl::IsNotFound(status)) return status;
  return absl::NotFoundError(
      absl::StrCat("no retained message for topic '", topic, "' in vhost '", vhost, "'"));
}

}  // namespace warren::operations
