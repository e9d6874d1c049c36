#include "operations/backup/restore.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

#include "base/back_off.h"
#include "base/status_macros.h"
#include "base/threads/awaited.h"
#include "base/threads/thread_name.h"
#include "broker/dead_letters/waiting_queue.h"
#include "broker/messages/message.h"
#include "broker/messages/message_position.h"
#include "broker/standby/host/site_host.h"
#include "broker/streams/formats.h"
#include "cluster/access/fingerprint.h"
#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/records/limits.h"
#include "cluster/catalog/records/mqtt_names.h"
#include "cluster/catalog/standby/copied_definitions.h"
#include "cluster/catalog/unfinished_restore.h"
#include "formats/stream/chunk.h"
#include "operations/backup/holding_queues.h"
#include "operations/backup/restore_additions.h"
#include "operations/messages/queue_requests.h"
#include "operations/messages/stored_messages.h"
#include "queue/command_codec.h"
#include "queue/machine/queue_image.h"
#include "replication/protocol/versions.h"
#include "standby/formats.h"

namespace warren::operations {
namespace {

using admin::v1::AppendedMessages;
using admin::v1::RestoreReply;
using admin::v1::RestoreStep;

constexpr absl::Duration kRestoreStepTimeout = absl::Seconds(60);
constexpr absl::Duration kCopyCallTimeout = absl::Seconds(20);
constexpr absl::Duration kRestoreRetryPause = absl::Milliseconds(20);
constexpr int kNamesInReplyMax = 100;
constexpr size_t kHoldersPerStep = 16;

uint64_t IdOfRestore(const std::string& restore) {
  return cluster::Fingerprint(/*user=*/"", restore);
}

cluster::UnfinishedRestore RecordOfRestore(const RestoreStep::Scope& scope) {
  return {scope.backup(), scope.vhost(), scope.queue(), scope.time()};
}

// A repetition gets the same name, whatever its time is.
std::string ParameterOfRestore(const RestoreStep::Scope& scope) {
  const uint64_t source = cluster::Fingerprint(scope.vhost(), scope.backup());
  return absl::StrCat(cluster::kRestoreParameterPrefix,
                      absl::Hex(cluster::Fingerprint(absl::StrCat(source), scope.queue())));
}

void AddName(const std::string& vhost, const std::string& name, RestoreReply* reply) {
  reply->set_name_count(reply->name_count() + 1);
  if (reply->names_size() == kNamesInReplyMax) return;
  RestoreReply::Name& added = *reply->add_names();
  added.set_vhost(vhost);
  added.set_name(name);
}

class Restoring {
 public:
  Restoring(const Context& context, const RestoreStep& step, broker::Auditor* by)
      : context_(context), broker_(context.broker), step_(step), by_(by) {}

  // The group that has taken over in Try(). The caller must tell the catalog; see MarkTakenOver().
  std::optional<raft::GroupId> taken_over() const { return taken_over_; }

  // UNAVAILABLE: try again.
  absl::StatusOr<RestoreReply> Try() {
    Look();
    switch (step_.action_case()) {
      case RestoreStep::kDefinitions:
        WARREN_RETURN_IF_ERROR(AddDefinitions(), "the definitions of the backup");
        break;
      case RestoreStep::kDeclaration:
        WARREN_RETURN_IF_ERROR(Declare(), Name());
        break;
      case RestoreStep::kCopyCall:
        WARREN_RETURN_IF_ERROR(CallCopy(), Name());
        break;
      case RestoreStep::kAppend:
        WARREN_RETURN_IF_ERROR(Append(), Name());
        break;
      case RestoreStep::kEnd:
        WARREN_RETURN_IF_ERROR(End());
        break;
      case RestoreStep::ACTION_NOT_SET:
        reply_.set_is_new(step_.has_scope() && IsNewCluster());
        break;
    }
    return reply_;
  }

 private:
  std::string Name() const {
    return absl::StrCat("queue '", step_.queue(), "' in vhost '", step_.vhost(), "'");
  }

  // The restore is the "user" who has declared the queue. That outlasts the take-over.
  void Look() {
    queue_ = nullptr;
    broker_.ReadCatalog([this](const cluster::Catalog& catalog) {
      const auto* const found = catalog.state().FindQueue(step_.vhost(), step_.queue());
      if (found != nullptr) queue_ = *found;
    });
    reply_.Clear();
    if (queue_ == nullptr) return;
    const bool is_own = queue_->user == step_.restore();
    if (queue_->copy_of) {
      reply_.set_state(is_own ? RestoreReply::STATE_FILLING : RestoreReply::STATE_OTHER_COPY);
      reply_.set_restore(queue_->user);
    } else {
      reply_.set_state(is_own ? RestoreReply::STATE_RESTORED : RestoreReply::STATE_OTHER);
      if (IsLeftByOtherSite(*queue_)) reply_.set_restore("restore of the other site");
      reply_.set_was_not_copied(is_own && WasTakenOverEmpty(*queue_));
    }
    const queue::QueueConfig& config = queue_->config;
    reply_.set_deduplicates(config.deduplication.has_value());
    reply_.set_stores_chunks(queue_->traits().stores_chunks);
    reply_.set_drops_oldest((config.max_length || config.max_length_bytes) &&
                            config.overflow == queue::Overflow::kDropHead);
  }

  // A record without a history does not know what was taken over.
  bool WasTakenOverEmpty(const cluster::Queue& queue) const {
    const std::shared_ptr<const broker::Topology> topology = broker_.topology();
    return std::ranges::any_of(topology->site().taken, [&](const cluster::TakenQueue& each) {
      return each.own == queue.group && each.through == raft::Index() && !each.own_history.empty();
    });
  }

  // Returns whether a restore was filling the queue at the other site when this one was promoted.
  bool IsLeftByOtherSite(const cluster::Queue& queue) const {
    if (!cluster::WasDeclaredEmpty(queue) || queue.standby_mode == cluster::StandbyMode::kExcluded)
      return false;
    bool is_included = false;
    broker_.topology()->ForEachRestore([&](const cluster::UnfinishedRestore& each) {
      is_included = is_included || (!each.time.empty() && each.Includes(queue.vhost, queue.name));
    });
    return is_included;
  }

  bool IsNewCluster() const {
    const cluster::UnfinishedRestore scope = RecordOfRestore(step_.scope());
    const std::shared_ptr<const broker::Topology> topology = broker_.topology();
    bool is_new = topology->FindGlobalParameter(broker::kHistoryParameter) == nullptr;
    topology->ForEachVhost([&](const broker::VhostView& vhost) {
      vhost.ForEachQueue([&](const broker::QueuePointer& queue) {
        is_new = is_new && (!scope.Includes(queue->vhost, queue->name) ||
                            !queue->user.starts_with("restore ") || scope.HasAdded(*queue));
      });
    });
    return is_new;
  }

  absl::Status AddDefinitions() {
    WARREN_ASSIGN_OR_RETURN(cluster::Command command, cluster::DecodeCommand(step_.definitions()));
    auto* const all = std::get_if<cluster::Batch>(&command);
    if (all == nullptr) return absl::InvalidArgumentError("they are not a batch");
    const uint32_t protocol = broker_.topology()->settings().protocol;
    const auto is_of_mqtt = [](const cluster::Step& step) {
      const auto* const queue = std::get_if<cluster::DeclareQueue>(&step);
      return queue != nullptr && queue->name == cluster::kMqttStateStream;
    };
    if (protocol < replication::kProtocolMqtt && std::ranges::any_of(all->steps, is_of_mqtt))
      return absl::FailedPreconditionError("they include MQTT; first upgrade all nodes");
    if (protocol < replication::kProtocolTenants) LeaveOutQuotas(&all->steps);
    RestoreAdditions additions;
    context_.LookAtState([&](const cluster::State& state) {
      additions = PlanRestoreAdditions(state, std::move(all->steps), step_.stage(), step_.scope());
    });
    if (step_.stage() == RestoreStep::STAGE_BIND && step_.scope().holds_messages())
      WARREN_RETURN_IF_ERROR(MoveHeldMessages(&additions.steps));
    if (reply_.holders_left() > 0) return absl::OkStatus();
    for (const auto& [vhost, name] : additions.in_use) AddName(vhost, name, &reply_);
    for (const std::string& warning : additions.warnings) reply_.add_warnings(warning);
    if (step_.has_scope()) additions.steps.emplace_back(Record(std::move(additions.routes)));
    return Add(std::move(additions.steps));
  }

  void LeaveOutQuotas(std::vector<cluster::Step>* steps) {
    for (cluster::Step& step : *steps) {
      auto* const put = std::get_if<cluster::SetVhostLimits>(&step);
      if (put == nullptr || put->limits == cluster::WithoutQuotas(put->limits)) continue;
      put->limits = cluster::WithoutQuotas(put->limits);
      reply_.add_warnings(absl::StrCat("vhost '", put->vhost,
                                       "' has not got the quotas of the backup; set them with "
                                       "set_vhost_limits when all nodes are upgraded"));
    }
  }

  // Takes the bindings of their queues out of `steps`.
  absl::Status MoveHeldMessages(std::vector<cluster::Step>* steps) {
    const cluster::UnfinishedRestore scope = RecordOfRestore(step_.scope());
    std::map<NamesInVhosts::value_type, std::vector<cluster::Step>> bindings;
    for (cluster::Step& step : std::exchange(*steps, {})) {
      const auto* const add = std::get_if<cluster::AddBinding>(&step);
      const bool is_to_queue =
          add != nullptr && add->binding.kind == cluster::DestinationKind::kQueue;
      (is_to_queue ? bindings[{add->binding.vhost, add->binding.destination}] : *steps)
          .push_back(std::move(step));
    }
    // Close() passes these on. While both queues had them, both would get each message.
    for (const HoldingQueue& holder : FindHoldingQueues(context_, scope)) {
      if (!holder.HasBindingsOfTarget()) continue;
      const std::vector<cluster::Binding> held = BindingsOfHolder(context_, *holder.queue);
      std::erase_if(bindings[{holder.queue->vhost, holder.target_name}],
                    [&](const cluster::Step& step) {
                      cluster::Binding binding = std::get<cluster::AddBinding>(step).binding;
                      binding.destination = holder.queue->name;
                      return std::ranges::count(held, binding) > 0;
                    });
    }
    std::vector<HoldingQueue> holders =
        FindHoldersToHandOver(context_, scope, step_.holders_after());
    if (step_.has_holders_after() && holders.size() > kHoldersPerStep) {
      reply_.set_holders_left(holders.size() - kHoldersPerStep);
      holders.resize(kHoldersPerStep);
      reply_.set_last_holder(holders.back().queue->group.value());
    }
    std::vector<HandOver> hand_overs;
    for (HoldingQueue& holder : holders) {
      std::vector<cluster::Step>& own = bindings[{holder.target->vhost, holder.target_name}];
      hand_overs.push_back({std::move(holder), std::exchange(own, {})});
    }
    WARREN_RETURN_IF_ERROR(HandOverToTargets(context_, std::move(hand_overs), scope, by_));
    for (const auto& [queue, rest] : bindings)
      steps->insert(steps->end(), rest.begin(), rest.end());
    return absl::OkStatus();
  }

  cluster::PutGlobalParameter Record(std::set<cluster::UnfinishedRestore::Route> routes) const {
    const std::string name = ParameterOfRestore(step_.scope());
    cluster::UnfinishedRestore record = RecordOfRestore(step_.scope());
    record.routes = std::move(routes);
    const std::shared_ptr<const broker::Topology> topology = broker_.topology();
    const cluster::GlobalParameter* const stored = topology->FindGlobalParameter(name);
    auto earlier = stored == nullptr ? std::nullopt : cluster::ReadUnfinishedRestore(*stored);
    if (earlier && (step_.stage() == RestoreStep::STAGE_ANNOUNCE || step_.scope().keeps_routes())) {
      record.routes.merge(earlier->routes);
      if (!earlier->time.empty()) record.time = earlier->time;
    }
    return {{.name = name, .value_json = cluster::ToParameterValue(record)}};
  }

  // One command, so that no node has an exchange or a user before the queues and bindings.
  absl::Status Add(std::vector<cluster::Step> steps) {
    if (steps.empty()) return absl::OkStatus();
    for (cluster::Step& step : steps) {
      auto* const declare = std::get_if<cluster::DeclareQueue>(&step);
      if (declare == nullptr) continue;
      declare->if_exists = cluster::IfExists::kKeep;
      if (declare->copy_of) declare->copy_of->origin = IdOfRestore(declare->user);
    }
    broker_.WithSites([&](broker::SiteHost& host) { host.context().queues->PlaceAll(&steps); });
    return broker_.Submit(cluster::Batch{std::move(steps)}, by_);
  }

  absl::Status Declare() {
    if (queue_ != nullptr) return absl::OkStatus();
    WARREN_ASSIGN_OR_RETURN(cluster::Command command, cluster::DecodeCommand(step_.declaration()));
    auto* const declare = std::get_if<cluster::DeclareQueue>(&command);
    if (declare == nullptr) return absl::InvalidArgumentError("the declaration is invalid");
    declare->vhost = step_.vhost();
    declare->name = step_.queue();
    declare->user = step_.restore();
    WARREN_RETURN_IF_ERROR(Add({std::move(*declare)}));
    Look();
    return absl::OkStatus();
  }

  bool Aborts() const {
    return step_.end() == RestoreStep::END_ABORTED || step_.end() == RestoreStep::END_PREVIEW;
  }

  bool Ends(const cluster::GlobalParameter& parameter) const {
    const auto other = cluster::ReadUnfinishedRestore(parameter);
    if (!other) return false;
    if (step_.end() == RestoreStep::END_WITHDRAWN)
      return parameter.name == ParameterOfRestore(step_.scope()) && other->time.empty();
    return RecordOfRestore(step_.scope()).Includes(other->vhost, other->queue) &&
           (Aborts() || other->backup == step_.scope().backup());
  }

  std::vector<broker::QueuePointer> CopiesInScope() const {
    const cluster::UnfinishedRestore scope = RecordOfRestore(step_.scope());
    std::vector<broker::QueuePointer> copies;
    broker_.topology()->ForEachVhost([&](const broker::VhostView& vhost) {
      vhost.ForEachQueue([&](const broker::QueuePointer& queue) {
        if (scope.Includes(queue->vhost, queue->name) && IsBeingRestored(*queue))
          copies.push_back(queue);
      });
    });
    std::ranges::sort(copies, {}, [](const auto& queue) { return queue->group; });
    return copies;
  }

  // The group may have taken over just before an interruption, and have confirmed messages since.
  absl::StatusOr<bool> IsStillACopy(const cluster::Queue& queue) const {
    RestoreStep question;
    question.set_vhost(queue.vhost);
    question.set_queue(queue.name);
    question.set_restore(queue.user);
    question.set_copy_call(std::string(standby::Encode(standby::CopyCall()).Flatten().view()));
    WARREN_ASSIGN_OR_RETURN(const RestoreReply reply, ExecuteRestoreStep(context_, question, by_));
    return reply.state() == RestoreReply::STATE_FILLING;
  }

  // Returns whether the holding queue is gone.
  absl::StatusOr<bool> Close(const HoldingQueue& holder) {
    if (!holder.HasBindingsOfTarget()) return CloseHoldingQueue(context_, holder, by_);
    if (holder.target->copy_of || (step_.scope().time().empty() && !Aborts()))
      return false;  // Not filled yet.
    WARREN_RETURN_IF_ERROR(
        HandOverWithOwnBindings(context_, holder, RecordOfRestore(step_.scope()), by_));
    bool is_gone = false;
    context_.LookAtState([&](const cluster::State& state) {
      is_gone = state.FindQueue(holder.queue->vhost, holder.queue->name) == nullptr;
    });
    return is_gone;
  }

  // Leaves those that an unfinished restore still needs.
  absl::Status CloseHoldingQueues() {
    std::vector<cluster::UnfinishedRestore> remaining;
    context_.LookAtState([&](const cluster::State& state) {
      for (const auto& [name, parameter] : state.global_parameters()) {
        auto other = cluster::ReadUnfinishedRestore(*parameter);
        if (other && !Ends(*parameter)) remaining.push_back(*std::move(other));
      }
    });
    for (const HoldingQueue& holder : FindHoldingQueues(context_, RecordOfRestore(step_.scope()))) {
      const auto needs_it = [&holder](const cluster::UnfinishedRestore& other) {
        return other.Includes(holder.queue->vhost, holder.target_name);
      };
      if (std::ranges::any_of(remaining, needs_it)) continue;
      WARREN_ASSIGN_OR_RETURN(const bool is_gone, Close(holder));
      if (is_gone || reply_.holding_queues_size() == kNamesInReplyMax) continue;
      RestoreReply::Name& left = *reply_.add_holding_queues();
      left.set_vhost(holder.queue->vhost);
      left.set_name(holder.queue->name);
    }
    return absl::OkStatus();
  }

  absl::Status End() {
    const bool is_preview = step_.end() == RestoreStep::END_PREVIEW;
    std::vector<cluster::Step> steps;
    context_.LookAtState([&](const cluster::State& state) {
      for (const auto& [name, parameter] : state.global_parameters()) {
        if (Ends(*parameter)) steps.emplace_back(cluster::DeleteGlobalParameter{name});
      }
    });
    reply_.set_ended_restores(steps.size());
    for (const auto& copy : Aborts() ? CopiesInScope() : std::vector<broker::QueuePointer>()) {
      WARREN_ASSIGN_OR_RETURN(const bool is_copy, is_preview ? true : IsStillACopy(*copy));
      if (!is_copy) continue;
      steps.emplace_back(cluster::DeleteQueue{copy->vhost, copy->name, copy->group});
      AddName(copy->vhost, copy->name, &reply_);
    }
    if (is_preview) return absl::OkStatus();
    WARREN_RETURN_IF_ERROR(CloseHoldingQueues());
    if (steps.empty()) return absl::OkStatus();
    const absl::Status ended = broker_.Submit(cluster::Batch{std::move(steps)}, by_);
    // Another restore has just ended one of them.
    return absl::IsNotFound(ended) ? absl::UnavailableError(ended.message()) : ended;
  }

  absl::StatusOr<standby::CopyAnswer> Call(standby::CopyCall call) {
    base::Awaited<absl::StatusOr<standby::CopyAnswer>> answer;
    broker_.WithSites([&](broker::SiteHost& host) {
      if (call.take_over) call.take_over->now = host.context().Now();
      host.context().Call(*queue_, call, kCopyCallTimeout, answer.Callback());
    });
    return answer.WaitFor(kRestoreStepTimeout).value_or(QueueDoesNotAnswer(*queue_));
  }

  // The policies may have changed since the backup. Limits that are too low for the restored
  // messages are raised to fit them, until SiteHost::WatchLimits() lowers them.
  absl::Status ConfigureLengthLimits() {
    WARREN_ASSIGN_OR_RETURN(const replication::QueueStats stats, GetQueueStats(broker_, *queue_));
    broker_.WithSites([&](broker::SiteHost& host) {
      const auto* const current = host.context().state().FindQueue(queue_->group);
      if (current == nullptr) return;
      queue::QueueConfig config = (*current)->config;
      if (auto& limit = config.max_length) limit = std::max(*limit, stats.counts.total());
      if (auto& limit = config.max_length_bytes)
        limit = std::max(*limit, stats.counts.total_bytes());
      exceeds_limit_ = config != (*current)->config;
      host.context().shard->Configure(queue_->group, queue_->members,
                                      {config, host.context().catalog->state_index().value()},
                                      kRestoreStepTimeout, nullptr);
    });
    return absl::OkStatus();
  }

  // The first byte of a state is its version. Returns 0 if every cluster that restores can read it.
  static uint32_t ProtocolNeededBy(std::string_view state, bool stores_chunks) {
    const uint32_t version = state.empty() ? 0 : static_cast<uint8_t>(state.front());
    if (stores_chunks) {
      if (version >= broker::streams::kFourthVersion) return replication::kProtocolEras;
      return version == broker::streams::kThirdVersion ? replication::kProtocolMirroredQueues : 0;
    }
    if (version >= queue::kImageVersionWithDamage) return replication::kProtocolDamageCounts;
    if (version == queue::kImageVersionWithAnnotations) return replication::kProtocolEnvelopes;
    if (version == queue::kImageVersionWithEras) return replication::kProtocolEras;
    if (version == queue::kImageVersionWithBalance) return replication::kProtocolBalances;
    return queue::UsesLaterFormats(state) ? replication::kProtocolMirroredQueues : 0;
  }

  absl::Status CheckVersion(const standby::CopyCall& call) const {
    const uint32_t protocol = broker_.topology()->settings().protocol;
    const auto is_later = [&](const standby::RoundPiece& each) {
      return protocol < ProtocolNeededBy(each.piece.state, reply_.stores_chunks());
    };
    if (std::ranges::any_of(call.pieces, is_later))
      return absl::FailedPreconditionError(
          "its backup is of a later version; first upgrade all nodes of the cluster");
    return absl::OkStatus();
  }

  absl::Status CallCopy() {
    if (reply_.state() == RestoreReply::STATE_RESTORED) return absl::OkStatus();
    if (reply_.state() != RestoreReply::STATE_FILLING)
      return absl::FailedPreconditionError("it was deleted during the restore");
    WARREN_ASSIGN_OR_RETURN(
        auto call, standby::Decode<standby::CopyCall>(base::Bytes::Copy(step_.copy_call())));
    WARREN_RETURN_IF_ERROR(CheckVersion(call));
    const bool takes_over = call.take_over.has_value();
    const absl::StatusOr<standby::CopyAnswer> answer = Call(std::move(call));
    if (answer.ok() && !answer->fault.empty()) return absl::DataLossError(answer->fault);
    if (answer.ok() && !takes_over) {
      reply_.set_through(answer->position.through.value());
      return absl::OkStatus();
    }
    // The group may not exist yet, or be busy.
    if (absl::IsNotFound(answer.status()) || absl::IsDeadlineExceeded(answer.status()) ||
        absl::IsResourceExhausted(answer.status())) {
      return absl::UnavailableError(answer.status().message());
    }
    if (!answer.ok() && !absl::IsInvalidArgument(answer.status())) return answer.status();
    if (reply_.drops_oldest() && !reply_.stores_chunks())
      WARREN_RETURN_IF_ERROR(ConfigureLengthLimits());
    taken_over_ = queue_->group;
    reply_.set_state(RestoreReply::STATE_RESTORED);
    reply_.set_exceeds_limit(exceeds_limit_);
    return absl::OkStatus();
  }

  absl::Status Append() {
    if (queue_ == nullptr || queue_->copy_of)
      return absl::FailedPreconditionError("it was deleted during the restore");
    const std::string producer = absl::StrCat("restore-", absl::Hex(IdOfRestore(step_.restore())));
    const bool takes_letters =  // With another reason, a retry loop would look like a cycle.
        broker::IsWaitingQueue(*queue_) &&
        broker_.topology()->settings().protocol >= replication::kProtocolTenants;
    std::vector<SavedMessage> saved;
    for (const AppendedMessages::Message& each : step_.append().messages()) {
      WARREN_ASSIGN_OR_RETURN(queue::NewMessage message, AttributesOf(each));
      if (takes_letters && message.delay == 0) message.death = queue::DeathReason::kRejected;
      saved.push_back({each.sequence(), std::move(message), base::Bytes::Copy(each.content())});
    }
    WARREN_ASSIGN_OR_RETURN(
        const std::optional<queue::Refusal> refusal,
        StoredMessages::Open(&broker_, queue_)->Append(producer, std::move(saved)));
    return refusal ? StatusOfRefusal(*refusal) : absl::OkStatus();
  }

  static absl::StatusOr<queue::NewMessage> AttributesOf(const AppendedMessages::Message& saved) {
    if (saved.deduplication_id().size() > queue::kDeduplicationIdBytesMax)
      return absl::DataLossError("a deduplication id is too long");
    queue::NewMessage message;
    if (saved.has_priority()) message.priority = static_cast<queue::Priority>(saved.priority());
    if (saved.has_ttl_us()) message.ttl = std::min(saved.ttl_us(), queue::kCommandOrdinalMax);
    message.delay = std::min(saved.delay_us(), queue::kCommandOrdinalMax);
    message.size = saved.size();
    message.persistent = saved.persistent();
    message.deduplication_id = base::Bytes::Copy(saved.deduplication_id());
    return message;
  }

  static absl::Status StatusOfRefusal(queue::Refusal reason) {
    switch (reason) {
      case queue::Refusal::kLength:
        return absl::FailedPreconditionError("it is full; make room, and repeat the command");
      case queue::Refusal::kProducerFenced:
      case queue::Refusal::kProducerExpired:
        return absl::FailedPreconditionError(
            "this restore has appended to it too long ago to avoid duplicates; use --as");
      case queue::Refusal::kTooManyProducers:
        return absl::FailedPreconditionError("it has reached its limit of producers; use --as");
      case queue::Refusal::kSequenceTooOld:
      case queue::Refusal::kNone:
      case queue::Refusal::kRemoved:
        break;
    }
    return absl::UnavailableError("it does not answer; repeat the command later");
  }

  const Context& context_;
  broker::Broker& broker_;
  const RestoreStep& step_;
  broker::Auditor* const by_;
  broker::QueuePointer queue_;  // Null if there is none.
  bool exceeds_limit_ = false;
  std::optional<raft::GroupId> taken_over_;
  RestoreReply reply_;
};

// Repeats attempt() for a while if it returns UNAVAILABLE.
absl::Status RetryRestoring(const Context& context, absl::FunctionRef<absl::Status()> attempt) {
  const base::MonotonicTime began = context.clock.Now();
  base::BackOff pauses(kRestoreRetryPause, absl::Seconds(1));
  while (true) {
    if (!context.broker.topology()->site().ServesClients()) {
      return absl::FailedPreconditionError(
          "this cluster is not the active site; restore on the other site, or promote this one");
    }
    absl::Status status = attempt();
    if (!absl::IsUnavailable(status) || context.is_cancelled() ||
        context.clock.Now() - began > kRestoreStepTimeout) {
      return status;
    }
    absl::SleepFor(pauses.Next());
  }
}

struct StepResult {
  RestoreReply reply;
  std::optional<raft::GroupId> taken_over;
};

absl::StatusOr<StepResult> ExecuteOneStep(const Context& context, const RestoreStep& step,
                                          broker::Auditor* by) {
  StepResult result;
  WARREN_RETURN_IF_ERROR(RetryRestoring(context, [&]() -> absl::Status {
    Restoring restoring(context, step, by);
    WARREN_ASSIGN_OR_RETURN(result.reply, restoring.Try());
    result.taken_over = restoring.taken_over();
    return absl::OkStatus();
  }));
  return result;
}

// The steps of single queues submit nothing, so they need no auditor. `results` gets those
// of the steps that have succeeded.
absl::Status ExecuteTogether(const Context& context, const RestoreStep& batch,
                             std::vector<StepResult>* results) {
  const auto is_of_one_queue = [](const RestoreStep& step) {
    return step.together().empty() && (step.has_copy_call() || step.has_append() ||
                                       step.action_case() == RestoreStep::ACTION_NOT_SET);
  };
  if (batch.together_size() > kRestoreStepsTogetherMax ||
      batch.action_case() != RestoreStep::ACTION_NOT_SET ||
      !std::ranges::all_of(batch.together(), is_of_one_queue)) {
    return absl::InvalidArgumentError("these steps of a restore cannot run together");
  }
  std::vector<absl::StatusOr<StepResult>> outcomes(static_cast<size_t>(batch.together_size()));
  std::vector<std::thread> threads;
  for (const RestoreStep& step : batch.together()) {
    threads.emplace_back([&context, &step, &outcome = outcomes[threads.size()]] {
      base::NameThisThread("restore");
      outcome = ExecuteOneStep(context, step, nullptr);
    });
  }
  for (std::thread& thread : threads) thread.join();
  absl::Status status;
  for (absl::StatusOr<StepResult>& result : outcomes) {
    status.Update(result.status());
    if (result.ok()) results->push_back(*std::move(result));
  }
  return status;
}

// One command for all, because each one makes all shards of all nodes examine their clients.
absl::Status MarkTakenOver(const Context& context, std::span<const StepResult> results,
                           broker::Auditor* by) {
  cluster::MarkTakenOver command;
  for (const StepResult& result : results) {
    if (result.taken_over) command.groups.push_back(*result.taken_over);
  }
  if (command.groups.empty()) return absl::OkStatus();
  return RetryRestoring(context, [&] { return context.broker.Submit(command, by); });
}

}  // namespace

bool IsBeingRestored(const cluster::Queue& queue) {
  return queue.copy_of && queue.copy_of->origin == IdOfRestore(queue.user);
}

absl::StatusOr<RestoreReply> ExecuteRestoreStep(const Context& context, const RestoreStep& step,
                                                broker::Auditor* by) {
  if (step.together().empty()) {
    WARREN_ASSIGN_OR_RETURN(StepResult result, ExecuteOneStep(context, step, by));
    WARREN_RETURN_IF_ERROR(MarkTakenOver(context, {&result, 1}, by));
    return std::move(result.reply);
  }
  std::vector<StepResult> results;
  absl::Status status = ExecuteTogether(context, step, &results);
  // An error cannot warn about a queue above its length limit, so the repeated restore opens it.
  if (!status.ok())
    std::erase_if(results, [](const auto& each) { return each.reply.exceeds_limit(); });
  status.Update(MarkTakenOver(context, results, by));
  WARREN_RETURN_IF_ERROR(status);
  RestoreReply reply;
  for (StepResult& result : results) *reply.add_together() = std::move(result.reply);
  return reply;
}

bool ChangesSomething(const RestoreStep& step) {
  if (step.has_end()) return step.end() != RestoreStep::END_PREVIEW;
  return step.action_case() != RestoreStep::ACTION_NOT_SET ||
         std::ranges::any_of(step.together(), ChangesSomething);
}

}  // namespace warren::operations
