// QueueReconciler: deletes a queue for a client, or because it is unused.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "broker/catalog/queue_reconciler.h"
#include "broker/ports/availability.h"
#include "fmt/format.h"
#include "replication/protocol/history.h"
#include "replication/protocol/versions.h"

namespace warren::broker {
namespace {

constexpr absl::Duration kConditionalDeleteTimeout = absl::Seconds(30);
// A queue that does not delete itself within this time may have no majority. As in RabbitMQ.
constexpr absl::Duration kDeleteTimeout = absl::Seconds(5);
constexpr size_t kLastHistoryBranches = 16;

amqp::ReplyError ConditionNotMet(const cluster::Queue& queue, std::string_view what) {
  return amqp::Refuse(amqp::ReplyCode::kPreconditionFailed,
                      fmt::format("queue '{}' in vhost '{}' {}", queue.name, queue.vhost, what));
}

// For a deletion whose group is gone, or may still go: an error of the catalog does not undo that.
QueueReconciler::DeletedFn NeverRefused(QueueReconciler::DeletedFn done) {
  return [done = std::move(done)](DirectoryResult<MessagesGone> result) mutable {
    if (auto* const error = std::get_if<amqp::ReplyError>(&result)) {
      *error = amqp::WithUnknownOutcome(*error);
    }
    done(std::move(result));
  };
}

std::string LastHistoryIn(const replication::Reply& reply) {
  const auto* const answer = std::get_if<replication::MachineAnswer>(&reply.answer);
  if (answer == nullptr) return "";
  const auto history = replication::History::Decode(answer->bytes.view());
  return history ? history->Tail(kLastHistoryBranches).Encode() : "";
}

}  // namespace

amqp::ReplyError QueueReconciler::Unreachable(const cluster::Queue& queue, std::string_view why) {
  return amqp::WithUnknownOutcome(amqp::Refuse(
      amqp::ReplyCode::kInternalError,
      fmt::format("queue '{}' in vhost '{}' does not answer: {}", queue.name, queue.vhost, why)));
}

void QueueReconciler::Delete(const QueuePointer& queue, DeleteConditions conditions, DeletedFn done,
                             const std::string& acting_user) {
  if (auto refusal = platform_.catalog->CannotDelete(*queue)) return done(*std::move(refusal));
  if (conditions.if_unused && platform_.is_superseded && platform_.is_superseded()) {
    return done(
        amqp::Refuse(amqp::ReplyCode::kPreconditionFailed,
                     "the cluster has continued without this node, which keeps its queues"));
  }
  // While a queue does not answer, it is unknown whether it is empty or in use. Without these
  // conditions, the name can be freed for another queue.
  const bool is_conditional = conditions.if_unused || conditions.if_empty;
  const bool is_down = IsDown(*queue, *platform_.shard);
  if (is_down && is_conditional) return done(HomeIsDown(*queue));
  if (is_down) return DeleteRecord(queue, std::nullopt, "", std::move(done), acting_user);
  const cluster::State& state = platform_.catalog->catalog()->state();
  if (state.site()->role == cluster::SiteRole::kAlone || !queue->is_on_disk() ||
      state.settings().protocol < replication::kProtocolMirroredQueues)
    return DeleteBoth(queue, conditions, "", std::move(done), acting_user);
  auto on_history = [this, queue, conditions, acting_user,
                     done = std::move(done)](const replication::Reply& reply) mutable {
    DeleteBoth(queue, conditions, LastHistoryIn(reply), std::move(done), acting_user);
  };
  platform_.shard->Ask(queue->group, queue->members, replication::GetHistory(), kDeleteTimeout,
                       std::move(on_history));
}

// The group is deleted before the record, so that no messages remain without a queue.
void QueueReconciler::DeleteBoth(const QueuePointer& queue, DeleteConditions conditions,
                                 std::string history, DeletedFn done,
                                 const std::string& acting_user) {
  // The role of the site may have changed while the queue was asked for its history.
  if (auto refusal = platform_.catalog->CannotDelete(*queue)) return done(*std::move(refusal));
  const bool is_conditional = conditions.if_unused || conditions.if_empty;
  // RabbitMQ refuses if-empty for quorum queues, and so keeps their unacknowledged messages.
  const bool keeps_all = conditions.if_no_messages ||
                         (conditions.if_empty && queue->type == cluster::QueueType::kQuorum);
  const uint32_t protocol = platform_.shard->protocol();
  // The answer of a stream has no count. The leader of another queue counts its messages itself.
  const auto in_stream = std::make_shared<uint64_t>(0);
  if (queue->traits().stores_chunks && !queue->copy_of &&
      platform_.catalog->catalog()->state().site()->ServesClients()) {
    platform_.shard->Ask(
        queue->group, queue->members, replication::GetStats(), kDeleteTimeout,
        [in_stream](const replication::Reply& reply) {
          if (const auto* stats = std::get_if<replication::QueueStats>(&reply.answer))
            *in_stream = stats->counts.ready;
        });
  }
  platform_.shard->Ask(
      queue->group, queue->members,
      queue::Remove{
          .if_unused = conditions.if_unused,
          .if_empty = conditions.if_empty,
          .if_no_messages = keeps_all && protocol >= replication::kProtocolMirroredQueues,
          .if_expired = conditions.if_expired && protocol >= replication::kProtocolTenants},
      is_conditional ? kConditionalDeleteTimeout : kDeleteTimeout,
      [this, queue, is_conditional, acting_user, in_stream, history = std::move(history),
       done = std::move(done)](const replication::Reply& reply) mutable {
        const auto* const counted = std::get_if<replication::Counted>(&reply.answer);
        std::optional<uint64_t> messages = counted == nullptr ? 0 : counted->messages;
        switch (reply.code) {
          case absl::StatusCode::kOk:
            ++stats_.deleted;
            if (platform_.losses != nullptr) {
              platform_.losses->Record({queue->vhost, LossReason::kQueueDeleted, queue->name},
                                       {.user = acting_user, .messages = *in_stream});
            }
            queues_.Begin(queue->group, QueueStates::DeletingRecord{});
            break;
          // The group publishes its last dead letters, and then ends by the record's tombstone.
          case absl::StatusCode::kCancelled:
            if (queue->auto_delete) to_delete_.push_back(queue->group);  // If the catalog fails.
            break;
          // The group was deleted before; the record may still exist.
          case absl::StatusCode::kNotFound:
            queues_.Begin(queue->group, QueueStates::DeletingRecord{});
            break;
          case absl::StatusCode::kFailedPrecondition:
            return done(ConditionNotMet(*queue, reply.text));
          default:
            if (is_conditional) return done(Unreachable(*queue, reply.text));
            messages.reset();
        }
        DeleteRecord(queue, messages, std::move(history), NeverRefused(std::move(done)),
                     acting_user);
      });
}

void QueueReconciler::DeleteRecord(const QueuePointer& queue, std::optional<uint64_t> messages,
                                   std::string history, DeletedFn done,
                                   const std::string& acting_user) {
  auto answer = [this, group = queue->group, messages,
                 done = std::move(done)](cluster::Outcome outcome) mutable {
    const bool was_removed = queues_.End<QueueStates::DeletingRecord>(group).has_value();
    if (outcome.error) {
      if (was_removed) to_delete_.push_back(group);
      return done(*std::move(outcome.error));
    }
    done(MessagesGone{.messages = messages.value_or(0)});
  };
  const bool is_upgraded = platform_.shard->protocol() >= replication::kProtocolUpgradingMachines;
  cluster::DeleteQueue command{queue->vhost, queue->name, queue->group};
  command.is_unavailable = is_upgraded && !messages;
  command.history = std::move(history);
  platform_.catalog->SubmitHere(command, std::move(answer), acting_user);
}

void QueueReconciler::DeleteIfUnused(GroupId group, DeleteConditions conditions) {
  const QueuePointer* queue = queues_.FindRecord(group);
  if (queue == nullptr || !started_) return;
  const auto remove = [this, group, conditions](const cluster::Outcome& outcome) {
    const QueuePointer* const record = queues_.FindRecord(group);
    if (record == nullptr) return;
    const bool is_refused = outcome.error || platform_.catalog->CannotDelete(**record);
    if (!is_refused) return Delete(*record, conditions, nullptr);
    if (conditions.if_expired) return;  // The queue reports its expiry again.
    if (platform_.catalog->catalog()->state().site()->ServesClients()) to_delete_.push_back(group);
  };
  // A switchover disconnects the consumers, which then return on the other site. This node may not
  // know of it yet. The command changes nothing, but brings the catalog up to date.
  const bool is_paired =
      platform_.catalog->catalog()->state().site()->role != cluster::SiteRole::kAlone;
  if (!is_paired || !(*queue)->is_on_disk()) return remove({});
  platform_.catalog->SubmitHere(cluster::ForgetGroups{.groups = {}}, remove);
}

}  // namespace warren::broker
