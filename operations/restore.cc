#include "operations/restore.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

#include "base/notification.h"
#include "base/status_macros.h"
#include "broker/messages/message.h"
#include "broker/messages/message_position.h"
#include "broker/sites/site_host.h"
#include "cluster/access/fingerprint.h"
#include "cluster/catalog/codec.h"
#include "operations/batch_publisher.h"
#include "operations/queue_requests.h"
#include "queue/command_codec.h"
#include "standby/formats.h"
#include "stream/chunk.h"

namespace warren::operations {
namespace {

using admin::v1::AppendedMessages;
using admin::v1::RestoreReply;
using admin::v1::RestoreStep;

constexpr absl::Duration kRestoreStepTimeout = absl::Seconds(60);
constexpr absl::Duration kCopyCallTimeout = absl::Seconds(20);
constexpr absl::Duration kRestoreRetryPause = absl::Milliseconds(20);

// Returns whether a step adds something that is missing. Limits and permissions count only together
// with a new vhost or user, because an operator may have removed them on purpose.
class AdditionFilter {
 public:
  explicit AdditionFilter(const cluster::State* state) : state_(*state) {}

  bool operator()(const cluster::PutVhost& put) {
    return state_.FindVhost(put.name) == nullptr && vhosts_.insert(put.name).second;
  }
  bool operator()(const cluster::PutUser& put) {
    return state_.FindUser(put.name) == nullptr && users_.insert(put.name).second;
  }
  bool operator()(const cluster::SetVhostLimits& put) { return vhosts_.contains(put.vhost); }
  bool operator()(const cluster::PutPermission& put) { return IsNew(put.permission); }
  bool operator()(const cluster::PutTopicPermission& put) { return IsNew(put.permission); }
  bool operator()(const cluster::PutGlobalParameter& put) {
    return !state_.global_parameters().contains(put.parameter.name);
  }
  bool operator()(const cluster::PutParameter& put) {
    const cluster::VhostContent* const vhost = state_.FindVhost(put.parameter.vhost);
    return vhost == nullptr ||
           !vhost->parameters.contains(std::pair(put.parameter.component, put.parameter.name));
  }
  bool operator()(const cluster::PutPolicy& put) {
    const cluster::VhostContent* const vhost = state_.FindVhost(put.policy.vhost);
    return vhost == nullptr || !vhost->Policies(put.kind).contains(put.policy.name);
  }
  bool operator()(const cluster::DeclareExchange& put) {
    return state_.FindExchange(put.vhost, put.name) == nullptr;
  }
  bool operator()(const cluster::AddBinding& put) {
    const cluster::VhostContent* const vhost = state_.FindVhost(put.binding.vhost);
    return vhost == nullptr || vhost->bindings.Find(put.binding) == nullptr;
  }
  template <typename Other>
  bool operator()(const Other&) {
    return false;
  }

 private:
  template <typename Permission>
  bool IsNew(const Permission& each) const {
    return users_.contains(each.user) ||
           (vhosts_.contains(each.vhost) && state_.FindUser(each.user) != nullptr);
  }

  const cluster::State& state_;
  std::set<std::string> vhosts_;  // New ones.
  std::set<std::string> users_;
};

class Restoring {
 public:
  Restoring(const Context& context, const RestoreStep& step, broker::Auditor* by)
      : broker_(context.broker),
        step_(step),
        by_(by),
        id_(cluster::Fingerprint(/*user=*/"", step.restore())) {}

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
      case RestoreStep::ACTION_NOT_SET:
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
    }
    const queue::QueueConfig& config = queue_->config;
    reply_.set_is_stream(queue_->traits().is_stream);
    reply_.set_drops_oldest((config.max_length || config.max_length_bytes) &&
                            config.overflow == queue::Overflow::kDropHead);
  }

  absl::Status AddDefinitions() {
    WARREN_ASSIGN_OR_RETURN(cluster::Command command, cluster::DecodeCommand(step_.definitions()));
    auto* const all = std::get_if<cluster::Batch>(&command);
    if (all == nullptr) return absl::InvalidArgumentError("they are not a batch");
    cluster::Batch missing;
    broker_.ReadCatalog([&](const cluster::Catalog& catalog) {
      AdditionFilter filter(&catalog.state());
      for (cluster::Step& each : all->steps) {
        if (std::visit(filter, each)) missing.steps.push_back(std::move(each));
      }
    });
    return missing.steps.empty() ? absl::OkStatus() : broker_.Submit(std::move(missing), by_);
  }

  absl::Status Declare() {
    if (queue_ != nullptr) return absl::OkStatus();
    WARREN_ASSIGN_OR_RETURN(cluster::Command command, cluster::DecodeCommand(step_.declaration()));
    auto* const declare = std::get_if<cluster::DeclareQueue>(&command);
    if (declare == nullptr) return absl::InvalidArgumentError("the declaration is invalid");
    declare->vhost = step_.vhost();
    declare->name = step_.queue();
    declare->user = step_.restore();
    declare->if_exists = cluster::IfExists::kKeep;
    if (declare->copy_of) declare->copy_of->origin = id_;
    std::vector<cluster::Step> steps = {std::move(*declare)};
    broker_.WithSites([&](broker::SiteHost& host) { host.context().queues->PlaceAll(&steps); });
    WARREN_RETURN_IF_ERROR(broker_.Submit(cluster::ToCommand(std::move(steps.front())), by_));
    Look();
    return absl::OkStatus();
  }

  absl::StatusOr<standby::CopyAnswer> Call(standby::CopyCall call) {
    struct Awaited {
      absl::StatusOr<standby::CopyAnswer> answer;
      base::Notification done;
    };
    const auto awaited = std::make_shared<Awaited>();
    broker_.WithSites([&](broker::SiteHost& host) {
      if (call.take_over) call.take_over->now = host.context().Now();
      host.context().Call(*queue_, call, kCopyCallTimeout,
                          [awaited](absl::StatusOr<standby::CopyAnswer> answer) {
                            awaited->answer = std::move(answer);
                            awaited->done.Notify();
                          });
    });
    if (!awaited->done.WaitFor(kRestoreStepTimeout)) return QueueDoesNotAnswer(*queue_);
    return std::move(awaited->answer);
  }

  // The policies may have changed since the backup. SiteHost::WatchLimits() adds the limits later.
  void ConfigureWithoutLengthLimits() {
    queue::QueueConfig config = queue_->config;
    config.max_length = config.max_length_bytes = std::nullopt;
    broker_.WithSites([&](broker::SiteHost& host) {
      host.context().shard->Ask(queue_->group, queue_->members, queue::Configure{config},
                                kRestoreStepTimeout, [](const auto&) {});
    });
  }

  absl::Status CallCopy() {
    if (reply_.state() == RestoreReply::STATE_RESTORED) return absl::OkStatus();
    if (reply_.state() != RestoreReply::STATE_FILLING)
      return absl::FailedPreconditionError("it was deleted during the restore");
    WARREN_ASSIGN_OR_RETURN(
        auto call, standby::Decode<standby::CopyCall>(base::Bytes::Copy(step_.copy_call())));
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
    if (reply_.drops_oldest() && !reply_.is_stream()) ConfigureWithoutLengthLimits();
    WARREN_RETURN_IF_ERROR(broker_.Submit(cluster::MarkTakenOver{{queue_->group}}, by_));
    Look();
    return absl::OkStatus();
  }

  absl::Status Append() {
    if (queue_ == nullptr || queue_->copy_of)
      return absl::FailedPreconditionError("it was deleted during the restore");
    const std::string producer = absl::StrCat("restore-", absl::Hex(id_));
    return queue_->traits().is_stream ? AppendToStream(producer) : AppendToQueue(producer);
  }

  // No batch is larger than the producer's window, and none follows one that has failed. So a
  // sequence below the window has been stored.
  absl::Status AppendToQueue(const std::string& name) {
    const base::Bytes producer = broker::ProducerId(broker::ProducerOwner(), name);
    std::vector<BatchPublisher::Copy> copies;
    for (const AppendedMessages::Message& each : step_.append().messages()) {
      const base::Bytes content = base::Bytes::Copy(each.content());
      WARREN_RETURN_IF_ERROR(broker::Message::Parse(content).status());
      queue::NewMessage message;
      if (each.has_priority()) message.priority = static_cast<queue::Priority>(each.priority());
      if (each.has_ttl_us()) message.ttl = std::min(each.ttl_us(), queue::kCommandOrdinalMax);
      message.delay = std::min(each.delay_us(), queue::kCommandOrdinalMax);
      message.size = each.size();
      message.persistent = each.persistent();
      message.producer = {.producer = producer,
                          .sequence = std::min(each.sequence(), queue::kCommandOrdinalMax)};
      copies.push_back({std::move(message), base::BytesChain(content)});
      if (copies.size() < queue_->config.producers.window) continue;
      WARREN_RETURN_IF_ERROR(
          Check(BatchPublisher(&broker_).Publish(queue_, std::exchange(copies, {}))));
    }
    return Check(BatchPublisher(&broker_).Publish(queue_, std::move(copies)));
  }

  absl::Status AppendToStream(const std::string& reference) {
    std::vector<broker::StreamHandle::NewEntry> entries;
    for (const AppendedMessages::Message& chunk : step_.append().messages()) {
      stream::EntryReader reader(chunk.content());
      uint64_t id = chunk.sequence();
      while (const std::optional<stream::Entry> entry = reader.Next()) {
        if (!stream::IsAcceptable(*entry)) return absl::DataLossError("a chunk is invalid");
        entries.push_back(
            {.entry = *entry, .reference = reference, .id = stream::PublishingId(id)});
        id += entry->records();
      }
    }
    return Check(BatchPublisher(&broker_).Append(queue_, entries));
  }

  static absl::Status Check(const std::vector<BatchPublisher::Outcome>& outcomes) {
    for (const BatchPublisher::Outcome& outcome : outcomes) {
      if (outcome.kind == replication::PublishOutcome::Kind::kConfirmed) continue;
      switch (outcome.reason) {
        case queue::Refusal::kSequenceTooOld:
          continue;
        case queue::Refusal::kLength:
          return absl::FailedPreconditionError("it is full; make room, and repeat the command");
        case queue::Refusal::kProducerFenced:
        case queue::Refusal::kProducerExpired:
          return absl::FailedPreconditionError(
              "this restore has appended to it too long ago to avoid duplicates; use --as");
        case queue::Refusal::kTooManyProducers:
          return absl::FailedPreconditionError("it has reached its limit of producers; use --as");
        case queue::Refusal::kNone:
        case queue::Refusal::kRemoved:
          return absl::UnavailableError("it does not answer; repeat the command later");
      }
    }
    return absl::OkStatus();
  }

  broker::Broker& broker_;
  const RestoreStep& step_;
  broker::Auditor* const by_;
  const uint64_t id_;
  broker::QueuePointer queue_;  // Null if there is none.
  RestoreReply reply_;
};

}  // namespace

absl::StatusOr<RestoreReply> ExecuteRestoreStep(const Context& context, const RestoreStep& step,
                                                broker::Auditor* by) {
  const base::MonotonicTime began = context.clock.Now();
  for (absl::Duration pause = kRestoreRetryPause;; pause = std::min(2 * pause, absl::Seconds(1))) {
    if (!context.broker.topology()->site().ServesClients()) {
      return absl::FailedPreconditionError(
          "this cluster is not the active site; restore on the other site, or promote this one");
    }
    absl::StatusOr<RestoreReply> reply = Restoring(context, step, by).Try();
    if (!absl::IsUnavailable(reply.status()) || context.is_cancelled() ||
        context.clock.Now() - began > kRestoreStepTimeout) {
      return reply;
    }
    absl::SleepFor(pause);
  }
}

}  // namespace warren::operations
