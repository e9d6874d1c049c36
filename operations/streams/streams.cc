#include "operations/streams/streams.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/status_macros.h"
#include "operations/context/answers.h"
#include "operations/messages/stream_access.h"
#include "operations/queues/queues.h"
#include "operations/queues/replicas.h"
#include "operations/statistics/stream_lag.h"

namespace warren::operations {
namespace {

constexpr char kWriterRole[] = "writer";
constexpr int64_t kKeysMax = 100'000;  // Bounds the work before the broker applies its own limit.

amqp::ReplyError SuperStreamRefusal(const std::string& why) {
  return amqp::Refuse(amqp::ReplyCode::kPreconditionFailed, why);
}

uint64_t CountOwnReaders(const Context& context, const cluster::Queue& queue) {
  uint64_t readers = 0;
  for (const broker::ConsumerRow& row : context.broker.ListConsumers())
    readers += row.vhost == queue.vhost && row.queue == queue.name ? 1 : 0;
  return readers;
}

}  // namespace

absl::StatusOr<broker::QueuePointer> FindStream(const Context& context, const std::string& vhost,
                                                const std::string& name) {
  broker::QueuePointer queue;
  WARREN_RETURN_IF_ERROR(context.FindQueue(vhost, name, &queue));
  if (queue->traits().is_stream) return queue;
  return absl::InvalidArgumentError(absl::StrCat(
      "queue '", name, "' is a ", std::string(queue->traits().name), " queue, not a stream"));
}

absl::Status ReportStreamReplica(const Context& context, const Question& question, Report* report) {
  for (const broker::QueueRow& row : context.broker.ListQueues()) {
    if (!row.stream || row.queue->group.value() != question.group()) continue;
    api::StreamReplica& replica = *report->add_stream_replicas();
    replica.set_role(row.serves ? kWriterRole : "replica");
    replica.set_node(context.name());
    replica.set_epoch(row.log.term);
    replica.set_offset(OffsetBefore(row.stream->next.value()));
    replica.set_first_offset(row.stream->first.value());
    replica.set_readers(CountOwnReaders(context, *row.queue));
    replica.set_segments(row.stream->segments);
    replica.set_lost_messages(row.stream->lost);
    if (row.stream->lost == 0) continue;
    replica.set_lost_offsets(
        absl::StrCat(row.stream->first_lost.value(), "-", row.stream->last_lost.value()));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<api::StreamReplica>> ListStreamReplicas(const Context& context,
                                                                   const std::string& vhost,
                                                                   const std::string& name) {
  WARREN_ASSIGN_OR_RETURN(const broker::QueuePointer queue, FindStream(context, vhost, name));
  Question question;
  question.set_topic(Question::STREAM_REPLICA);
  question.set_group(queue->group.value());
  const ClusterReport report = context.AskAll(question);
  const auto& answers = report.all.stream_replicas();
  const auto leader = std::ranges::find(answers, kWriterRole, &api::StreamReplica::role);
  const MemberList nodes = context.Nodes();
  std::vector<api::StreamReplica> rows;
  for (const cluster::NodeId member : queue->members) {
    api::StreamReplica& row = rows.emplace_back();
    row.set_node(nodes.NameOf(member));
    row.set_role(report.missing.Has(row.node(), Absence::kSilent) ? "unknown" : "noproc");
    const auto answer = std::ranges::find(answers, row.node(), &api::StreamReplica::node);
    if (answer == answers.end()) continue;
    row = *answer;
    if (leader != answers.end()) row.set_committed_offset(leader->offset());
  }
  std::ranges::sort(rows, {}, &api::StreamReplica::node);
  return rows;
}

absl::StatusOr<std::string> RestartStream(const Context& context,
                                          const api::RestartStreamRequest& request) {
  WARREN_ASSIGN_OR_RETURN(const auto queue, FindStream(context, request.vhost(), request.stream()));
  const MemberList nodes = context.Nodes();
  api::ChangeMemberRequest transfer;
  transfer.set_vhost(queue->vhost);
  transfer.set_queue(queue->name);
  transfer.set_member(request.preferred_leader_node());
  if (transfer.member().empty()) {
    Question question;
    question.set_group(queue->group.value());
    const QueueFigures figures(context, question);
    const reports::QueueState* const state = figures.StateOf(*queue);
    if (state == nullptr) {
      absl::Status is_known = figures.missing().Check(
          Absence::kChanging, absl::StrCat("the leader of stream '", queue->name, "' is unknown"));
      if (!is_known.ok()) return is_known;
      return absl::UnavailableError(absl::StrCat(
          "stream '", queue->name, "' has no leader; it elects one when most of its members run"));
    }
    for (const std::string& node : OnlineMembers(*queue, state, nodes)) {
      const MemberList::Node* const found = nodes.Find(node);
      if (node != state->node() && found != nullptr && !found->record.drained)
        transfer.set_member(node);
    }
    if (transfer.member().empty()) return state->node();
  }
  WARREN_RETURN_IF_ERROR(TransferLeadership(context, transfer));
  const MemberList::Node* const leader = nodes.Find(transfer.member());
  return leader == nullptr ? transfer.member() : leader->name;
}

absl::StatusOr<std::vector<api::StreamTrackedValue>> ListStreamTracking(const Context& context,
                                                                        const std::string& vhost,
                                                                        const std::string& name) {
  WARREN_ASSIGN_OR_RETURN(const broker::QueuePointer queue, FindStream(context, vhost, name));
  WARREN_ASSIGN_OR_RETURN(auto tracking, StreamAccess(&context.broker, queue).ListTracked());
  std::vector<api::StreamTrackedValue> rows;
  for (const auto& [type, values] :
       {std::pair("offset", &tracking.offsets), std::pair("writer", &tracking.publishers)}) {
    std::ranges::sort(*values, {}, &broker::TrackedValue::reference);
    for (const broker::TrackedValue& each : *values) {
      api::StreamTrackedValue& row = rows.emplace_back();
      row.set_type(type);
      row.set_name(each.reference);
      row.set_tracking_value(each.value);
    }
  }
  return rows;
}

absl::Status ResetOffset(const Context& context, const api::ResetOffsetRequest& request) {
  WARREN_ASSIGN_OR_RETURN(const auto queue, FindStream(context, request.vhost(), request.stream()));
  const std::string& reference = request.reference();
  if (reference.empty() || reference.size() > broker::kReferenceBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("the reference must have 1 to ", broker::kReferenceBytesMax, " bytes"));
  }
  StreamAccess access(&context.broker, queue);
  WARREN_ASSIGN_OR_RETURN(const std::optional<uint64_t> stored, access.FindOffset(reference));
  if (stored) return access.StoreOffset(reference, stream::Offset(request.offset()));
  return absl::NotFoundError(absl::StrCat("stream '", queue->name, "' has no offset for '",
                                          reference, "'; list_stream_tracking shows its offsets"));
}

broker::Refusal AddSuperStream(const Context& context, broker::LocalClient* client,
                               const NewSuperStream& request) {
  if (request.partitions.has_value() == request.binding_keys.has_value())
    return SuperStreamRefusal("give either the number of partitions or binding keys");
  if (request.partitions && (*request.partitions < 1 || *request.partitions > kKeysMax))
    return SuperStreamRefusal(absl::StrCat("the number of partitions must be 1 to ", kKeysMax));
  std::vector<std::string> keys;
  for (int64_t i = 0; i < request.partitions.value_or(0); ++i) keys.push_back(absl::StrCat(i));
  for (const auto& key :
       absl::StrSplit(request.binding_keys.value_or(""), ',', absl::SkipWhitespace())) {
    if (std::ssize(keys) == kKeysMax) return SuperStreamRefusal("there are too many binding keys");
    keys.emplace_back(absl::StripAsciiWhitespace(key));
  }
  // Bounds the memory for the names of the partitions.
  if (broker::Refusal refusal = broker::CheckShortName("exchange", request.name)) return refusal;
  broker::SuperStream wanted = broker::SuperStreamWithKeys(request.name, std::move(keys));
  wanted.arguments = request.arguments;
  const auto exists = [&] {
    const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
    const broker::VhostView* const vhost = topology->FindVhost(request.vhost);
    return vhost != nullptr && vhost->FindExchange(request.name) != nullptr;
  };
  const bool existed = exists();
  broker::Refusal refusal = client->Call(&broker::Declarer::CreateSuperStream, std::move(wanted));
  if (refusal || (!existed && exists())) return refusal;
  return SuperStreamRefusal(
      absl::StrCat("the exchange '", request.name, "' or one of its partitions exists already"));
}

}  // namespace warren::operations
