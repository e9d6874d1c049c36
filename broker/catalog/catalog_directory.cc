#include "broker/catalog/catalog_directory.h"

#include <optional>
#include <utility>
#include <variant>

#include "broker/ports/availability.h"
#include "cluster/catalog/queue_type_change.h"
#include "cluster/catalog/records/refusals.h"
#include "fmt/format.h"

namespace warren::broker {
namespace {

using replication::Reply;

constexpr absl::Duration kTimeout = absl::Seconds(30);
// How long a request waits for a quorum queue whose majority is unreachable.
constexpr absl::Duration kNoMajorityTimeout = absl::Seconds(3);
// Before a declaration is repeated. The pause doubles.
constexpr absl::Duration kDeclarationPauseMin = absl::Milliseconds(5);
constexpr absl::Duration kDeclarationPauseMax = absl::Seconds(3);

amqp::ReplyError NoAnswer(const cluster::Queue& queue, const Reply& reply) {
  if (reply.code == absl::StatusCode::kNotFound) {
    return amqp::Refuse(amqp::ReplyCode::kNotFound,
                        fmt::format("no queue '{}' in vhost '{}'", queue.name, queue.vhost));
  }
  if (reply.code == absl::StatusCode::kUnavailable) return HomeIsDown(queue);
  if (reply.code == absl::StatusCode::kFailedPrecondition && queue.copy_of)
    return cluster::IsOnlyACopy(queue);
  return amqp::Refuse(amqp::ReplyCode::kInternalError,
                      fmt::format("queue '{}' in vhost '{}' does not answer: {}", queue.name,
                                  queue.vhost, reply.text));
}

amqp::ReplyError NoAnswerToChange(const cluster::Queue& queue, const Reply& reply) {
  const amqp::ReplyError error = NoAnswer(queue, reply);
  return reply.code == absl::StatusCode::kDeadlineExceeded ? amqp::WithUnknownOutcome(error)
                                                           : error;
}

// As in RabbitMQ, a quorum queue without a majority can be declared. Its counts are 0 then. A
// queue that is only slow is not reported as empty.
DirectoryResult<QueueDeclared> CountsIn(const Reply& reply,
                                        const std::shared_ptr<const cluster::Queue>& queue,
                                        const replication::Shard& shard) {
  if (const auto* const stats = std::get_if<replication::QueueStats>(&reply.answer)) {
    return QueueDeclared{.queue = queue,
                         .messages = stats->counts.ready,
                         .retrying = stats->counts.retrying,
                         .consumers = static_cast<uint32_t>(stats->counts.consumers),
                         .leader = reply.leader};
  }
  if (queue->is_replicated() && reply.code == absl::StatusCode::kDeadlineExceeded &&
      !HasReachableMajority(*queue, shard))
    return QueueDeclared{.queue = queue};
  return NoAnswer(*queue, reply);
}

// A declaration, also a passive one, counts as use of a classic queue, but not of a quorum queue.
// The applications of a queue that was classic may rely on it.
bool IsRenewedByDeclaring(const cluster::Queue& queue) {
  return queue.config.expires &&
         (queue.traits().declaring_renews_expiry || cluster::HasChangedType(queue));
}

}  // namespace

void CatalogDirectory::DeclareQueue(cluster::DeclareQueue command, ResultFn<QueueDeclared> done) {
  command.default_type = platform_.default_type;
  Declare(std::move(command), kDeclarationPauseMin, std::move(done));
}

void CatalogDirectory::Declare(cluster::DeclareQueue command, absl::Duration pause,
                               ResultFn<QueueDeclared> done) {
  using Declared = DirectoryResult<QueueReconciler::Declared>;
  auto answer =
      Here<Declared>([this, command, pause, done = std::move(done)](Declared result) mutable {
        if (auto* error = std::get_if<amqp::ReplyError>(&result)) return done(*error);
        auto& declared = std::get<QueueReconciler::Declared>(result);
        ++platform_.counters->queues_declared;
        if (declared.made) {
          ++platform_.counters->queues_created;
          return done(QueueDeclared{.queue = std::move(declared.queue), .is_new = true});
        }
        RenewAndCount(declared.queue, [this, queue = declared.queue, command = std::move(command),
                                       pause, done = std::move(done)](const Reply& reply) mutable {
          replication::Shard& shard = *platform_.shard;
          // The owner of an exclusive queue could end during the pause.
          if (reply.code != absl::StatusCode::kNotFound || command.exclusive ||
              pause > kDeclarationPauseMax)
            return done(CountsIn(reply, queue, shard));
          shard.CallAt(shard.Now() + pause, [this, command = std::move(command), pause,
                                             done = std::move(done)]() mutable {
            Declare(std::move(command), 2 * pause, std::move(done));
          });
        });
      });
  AtCatalog([reconciler = platform_.reconciler, command = std::move(command),
             answer = std::move(answer)]() mutable {
    reconciler->Declare(std::move(command), std::move(answer));
  });
}

// Counts only after the renewal has been executed, because the queue's expiry may precede that.
void CatalogDirectory::RenewAndCount(const std::shared_ptr<const cluster::Queue>& queue,
                                     AnswerFn answer) {
  const absl::Duration without_majority = queue->is_replicated() ? kNoMajorityTimeout : kTimeout;
  if (!IsRenewedByDeclaring(*queue) || queue->copy_of)
    return AskInOrder(queue, without_majority, replication::GetStats{}, std::move(answer));
  AskInOrder(queue, without_majority, queue::Touch{},
             [this, queue, without_majority, answer = std::move(answer)](Reply reply) mutable {
               if (reply.code != absl::StatusCode::kOk) return answer(std::move(reply));
               AskInOrder(queue, without_majority, replication::GetStats{}, std::move(answer));
             });
}

void CatalogDirectory::InOrder(Asked request,
                               absl::AnyInvocable<void(const std::shared_ptr<Asked>&)> task) {
  const auto asked = std::make_shared<Asked>(std::move(request));
  asked_.push_back(asked);
  if (platform_.handles == nullptr) return task(asked);
  platform_.handles->CatchUp(
      asked->queue->group, [asked, task = std::move(task)](CaughtUp result) mutable {
        if (asked->answer == nullptr) return;  // It was refused in the meantime.
        if (result != CaughtUp::kLeaderless) return task(asked);
        asked->until = {};  // The task must not overtake commands that the queue executes later.
      });
}

void CatalogDirectory::AskInOrder(const std::shared_ptr<const cluster::Queue>& queue,
                                  absl::Duration without_majority, replication::Question question,
                                  AnswerFn answer) {
  const base::MonotonicTime now = platform_.shard->Now();
  InOrder({.queue = queue,
           .answer = std::move(answer),
           .until = now + kTimeout,
           .until_without_majority = now + without_majority},
          [shard = platform_.shard,
           question = std::move(question)](const std::shared_ptr<Asked>& asked) mutable {
            asked->request = shard->Ask(
                asked->queue->group, asked->queue->members, std::move(question), kTimeout,
                [asked](Reply reply) { std::exchange(asked->answer, nullptr)(std::move(reply)); });
          });
}

void CatalogDirectory::CountMessages(std::shared_ptr<const cluster::Queue> queue,
                                     ResultFn<QueueDeclared> done) {
  RenewAndCount(queue, [queue, shard = platform_.shard, done = std::move(done)](
                           const Reply& reply) mutable { done(CountsIn(reply, queue, *shard)); });
}

void CatalogDirectory::FindBindings(cluster::Binding like, ResultFn<Bindings> done) {
  AtCatalog([host = platform_.catalog, like = std::move(like),
             answer = Here<DirectoryResult<Bindings>>(std::move(done))]() mutable {
    const cluster::VhostContent* const vhost =
        host->catalog() == nullptr ? nullptr : host->catalog()->state().FindVhost(like.vhost);
    if (vhost == nullptr) return answer(VhostIsDown(like.vhost));
    answer(vhost->bindings.WithAnyArguments(like));
  });
}

// Commands that the queue has not executed in time may publish messages. An unconditional deletion
// does not depend on them.
void CatalogDirectory::DeleteQueueAs(const std::string& user,
                                     std::shared_ptr<const cluster::Queue> queue,
                                     DeleteConditions conditions, ResultFn<MessagesGone> done) {
  const bool is_conditional = conditions.if_unused || conditions.if_empty;
  auto go_on =
      [this, user, queue, conditions, is_conditional,
       answer = Here<DirectoryResult<MessagesGone>>(std::move(done))](const Reply& reply) mutable {
        if (is_conditional && reply.code != absl::StatusCode::kOk) {
          return answer(NoAnswerToChange(*queue, reply));
        }
        AtCatalog([reconciler = platform_.reconciler, user, queue, conditions,
                   answer = std::move(answer)]() mutable {
          reconciler->Delete(queue, conditions, std::move(answer), user);
        });
      };
  const base::MonotonicTime until =
      platform_.shard->Now() + (is_conditional ? kTimeout : kNoMajorityTimeout);
  InOrder(
      {.queue = queue,
       .answer = std::move(go_on),
       .until = until,
       .until_without_majority = until,
       .waits_for_node = true},
      [](const std::shared_ptr<Asked>& asked) { std::exchange(asked->answer, nullptr)(Reply()); });
}

void CatalogDirectory::PurgeQueue(std::shared_ptr<const cluster::Queue> queue,
                                  ResultFn<MessagesGone> done) {
  if (queue->traits().keeps_delivered) {
    return Here<DirectoryResult<MessagesGone>>(std::move(done))(amqp::Refuse(
        amqp::ReplyCode::kNotImplemented,
        fmt::format("queue.purge not supported by stream queues queue '{}' in vhost '{}'",
                    queue->name, queue->vhost)));
  }
  AskInOrder(queue, kTimeout, queue::Purge{},
             [queue, done = std::move(done)](const Reply& reply) mutable {
               const auto* counted = std::get_if<replication::Counted>(&reply.answer);
               if (counted == nullptr) return done(NoAnswerToChange(*queue, reply));
               done(MessagesGone{.messages = counted->messages});
             });
}

void CatalogDirectory::SubmitAs(const std::string& user, cluster::Command command,
                                ResultFn<Changed> done) {
  // DropOwner is sent once, when a connection has ended. If it were lost, the connection's queues
  // would remain forever.
  std::optional<cluster::DropOwner> again;
  if (const auto* drop = std::get_if<cluster::DropOwner>(&command)) again = *drop;
  platform_.catalog->Submit(
      platform_.shard->shard(), std::move(command),
      [this, again, done = std::move(done)](cluster::Outcome outcome) mutable {
        if (!outcome.error) return done(Changed{.is_redundant = outcome.is_redundant});
        if (again) unheard_.push_back(*again);
        done(*std::move(outcome.error));
      },
      user);
}

void CatalogDirectory::Tick() {
  for (const cluster::DropOwner& drop : std::exchange(unheard_, {})) {
    Submit(drop, [](const DirectoryResult<Changed>&) {});
  }
  EndLateRequests();
}

// A refused request must not be executed later, for example a purge when the queue is available
// again. So a change that may have reached the queue is not refused: its outcome is unknown.
void CatalogDirectory::EndLateRequests() {
  const base::MonotonicTime now = platform_.shard->Now();
  // Callbacks may start new requests.
  for (const std::shared_ptr<Asked>& asked : std::exchange(asked_, {})) {
    if (asked->answer == nullptr) continue;
    const bool is_down = !asked->waits_for_node && IsDown(*asked->queue, *platform_.shard);
    const bool may_wait = now < asked->until_without_majority ||
                          HasReachableMajority(*asked->queue, *platform_.shard);
    if (!is_down && may_wait && now < asked->until) {
      asked_.push_back(asked);
      continue;
    }
    const bool is_refused = !platform_.shard->GiveUp(asked->request) && is_down;
    std::exchange(asked->answer, nullptr)(
        {.id = asked->request,
         .code = is_refused ? absl::StatusCode::kUnavailable : absl::StatusCode::kDeadlineExceeded,
         .text = is_down ? "its node is down" : "the time limit has expired",
         .leader = {},
         .answer = {}});
  }
}

}  // namespace warren::broker
