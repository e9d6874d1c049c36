// SessionHandle: a QueueHandle that uses a replication session.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <variant>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"

#include "base/containers/ring.h"
#include "broker/ports/queue_handle.h"
#include "broker/queues/publish_runs.h"
#include "broker/queues/queue_traffic.h"
#include "broker/queues/shard_handle.h"
#include "broker/queues/unreachable_nodes.h"
#include "replication/host/shard/shard.h"
#include "replication/session/session.h"

namespace warren::broker {

// The queue ends the session if this node was unreachable for too long. The next publish or consume
// then opens a new one. Consumers end with their session. Publishers can continue; the outcomes of
// their pending messages are unknown.
//
// After the queue was deleted, calls have no effect. If the queue's only node is unavailable for
// long, pending operations end, and new ones are refused until the node returns.
//
// While a queue on several nodes has no majority, the session remains, because its consumers and
// their messages do. New requests are refused, and publishes without confirms are dropped. If such
// a queue is deleted, the session ends.
//
// Users are never called during their own calls. Events of the session arrive at the end of a pass
// and are passed on directly. Events of the handle itself are deferred.
class SessionHandle final : public ShardHandle, private replication::SessionListener {
 public:
  // `context` must outlive it. `traffic` receives the counts.
  SessionHandle(LinkContext* context, std::shared_ptr<const cluster::Queue> queue,
                std::shared_ptr<QueueTraffic> traffic);
  ~SessionHandle() override;

  const std::shared_ptr<const cluster::Queue>& queue() const override { return queue_; }
  bool IsGone() const override { return gone_; }

  bool Publish(QueuePublisher* publisher, PublishTicket ticket, queue::NewMessage&& message,
               base::BytesChain&& content) override;
  void LetWait(replication::WaitPlace place) override;
  bool BeginBatch(QueuePublisher* publisher) override;
  void EndBatch() override;
  void Forget(QueuePublisher* publisher) override;
  replication::ConsumerNumber Consume(QueueConsumer* consumer,
                                      const replication::ConsumerOptions& options) override;
  void Cancel(replication::ConsumerNumber consumer) override;
  void Abandon(replication::ConsumerNumber consumer) override;
  void HandOver(replication::ConsumerNumber consumer) override;
  void Interrupt(replication::ConsumerNumber consumer) override;
  void Grant(replication::ConsumerNumber consumer, uint32_t credit) override;
  bool Modify(replication::ConsumerNumber consumer, queue::Verdict verdict, queue::KeyRange keys,
              const Modification& modification) override;
  void Drain(replication::ConsumerNumber consumer, uint32_t credit) override;
  void Get(QueueGetter* getter, bool auto_settle) override;
  void Forget(QueueGetter* getter) override;
  bool Settle(replication::ConsumerNumber consumer, queue::Verdict verdict,
              queue::KeyRange keys) override;

  void SetQueue(std::shared_ptr<const cluster::Queue> queue) override;
  void OnDeleted() override { is_deleted_ = true; }
  void CatchUp(QueueHandles::CaughtUpFn then) override;
  void SendSettlements() override;
  bool IsQuiet() const override;
  void Close() override;
  bool CanDestroy() const override { return session_ == nullptr && pending_events_.empty(); }
  void GiveUpIfAway() override;
  void RefuseIfLeaderless() override;
  bool IsUnavailable() const override {
    return IsLeaderless() || (session_ != nullptr && IsAway());
  }

 private:
  struct Consumer {
    QueueConsumer* user = nullptr;  // Null: abandoned.
    bool auto_settle = false;
    bool attached = false;
    bool cancelled = false;
    bool is_interrupted = false;
  };
  struct PendingGet {
    replication::GetId id;
    QueueGetter* user = nullptr;  // Null: the getter no longer exists.
    bool auto_settle = false;
  };
  // Events of the handle itself, reported after the current call.
  struct Refused {
    QueuePublisher* user = nullptr;
    PublishTicket ticket;
    queue::Refusal reason = queue::Refusal::kNone;
  };
  struct Ended {
    QueueConsumer* user = nullptr;
    replication::ConsumerNumber number;
    ConsumerEnd why = ConsumerEnd::kQueueGone;
  };
  struct NotGot {
    QueueGetter* user = nullptr;
    bool leaderless = false;
  };
  using PendingEvent = std::variant<Refused, Ended, NotGot>;

  void OnPublished(std::span<const replication::PublishOutcome> outcomes) override;
  void OnDelivered(replication::ConsumerNumber consumer,
                   std::span<const replication::DeliveredMessage> messages) override;
  void OnConsumer(replication::ConsumerNumber consumer, queue::ConsumerEventKind kind) override;
  void OnLost(replication::ConsumerNumber consumer, queue::KeyRange keys) override;
  void OnGet(const replication::GetOutcome& outcome) override;
  void OnRoom() override;
  void OnCaughtUp(bool carried_out) override;
  void OnEnded(const absl::Status& why) override;

  void NoRoomFor(QueuePublisher* publisher);
  // Opens a session if there is none. Returns false if the queue is deleted, unreachable or
  // leaderless, or the handle is closed.
  bool HasSession();
  bool IsAway() const;
  bool IsLeaderless() const;
  void NotifyLater(PendingEvent what);
  void NotifyNow();
  bool HasLostSession() const { return session_ == nullptr || given_up_ || session_->IsEnded(); }
  PendingGet TakeGet(replication::GetId id);  // The result has no user if there is no such request.
  void AnswerGet(const PendingGet& get, const replication::GetOutcome& outcome);
  void OnRemoved(const replication::GetOutcome& outcome, CaughtUp result);
  void GiveBack(replication::ConsumerNumber consumer,
                std::span<const replication::DeliveredMessage> messages);
  void EndConsumer(replication::ConsumerNumber number, ConsumerEnd why);
  void EndAllConsumers(ConsumerEnd why);

  LinkContext* const context_;
  std::shared_ptr<const cluster::Queue> queue_;
  const std::shared_ptr<QueueTraffic> traffic_;
  replication::Session* session_ = nullptr;
  bool gone_ = false;
  bool closed_ = false;
  bool is_deleted_ = false;
  bool given_up_ = false;  // session_ was given up and has not reported its end yet.
  // The result of IsLeaderless() in the last check. Requests check again only if it is true.
  bool leaderless_ = false;

  PublishRuns runs_;
  // Messages without an outcome, including those whose outcome is not needed.
  uint64_t unresolved_ = 0;
  std::vector<QueuePublisher*> no_room_;    // Publishers that wait for OnRoom().
  std::vector<QueuePublisher*> told_room_;  // Publishers whose OnRoom() is being called.
  // Ordered by number, so that consumers end in the order in which they were added.
  absl::btree_map<replication::ConsumerNumber, Consumer> consumers_;
  uint64_t last_consumer_ = 0;
  base::Ring<PendingGet> gets_;
  base::Ring<PendingEvent> pending_events_;
  base::Ring<QueueHandles::CaughtUpFn> catch_ups_;  // Null: answered before.
  std::shared_ptr<SessionHandle*>
      self_;  // For deferred tasks; contains null after the destruction.
  bool is_notification_scheduled_ = false;
};

}  // namespace warren::broker
