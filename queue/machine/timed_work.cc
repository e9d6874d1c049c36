// Time-dependent work, done before the command is applied.
#include <algorithm>

#include "queue/machine/queue_state.h"

namespace warren::queue {

void QueueState::DoDueWork() {
  EndSuspectedSessions();
  EndTimedOutConsumers();
  MakeDelayedAvailable();
  for (size_t i = 0; i < kWorkMax; ++i) {
    const std::optional<OrderKey> key = retrying_.TakeDue(now_);
    if (!key) break;
    const KeyRange one{.first = *key, .last = *key};
    tallies_.retrying -= Count(one);
    MakeReady(one);
    messages_.WatchExpiry(*key);
  }
  dead_letters_.Requeue(now_, kWorkMax);
  ExpireReady();
  producers_.ExpireDue(now_, config_.producers, kWorkMax);
  if (config_.deduplication) deduplication_.ForgetDue(now_, *config_.deduplication, kWorkMax);
  ExpireQueue();
}

void QueueState::EndSuspectedSessions() {
  const Span timeout = config_.consumer_disconnected_timeout;
  if (now_.value() < timeout) return;
  const std::optional<Time> first = sessions_.FirstSuspected();
  if (!first || After(*first, timeout) > now_) return;
  uint64_t returned = 0;
  for (const SessionId id : sessions_.SuspectedUntil(now_ - timeout)) {
    if (returned >= kWorkMax) return;
    returned += EndSession(id, SessionEventKind::kTimedOut, ReturnKind::kReturned);
  }
}

void QueueState::EndTimedOutConsumers() {
  const std::optional<Time> next = consumers_.NextTimeout();
  if (!next || *next > now_) return;
  uint64_t returned = 0;
  for (const ConsumerId id : consumers_.TimedOut(now_, config_)) {
    Consumer& consumer = *consumers_.Find(id);
    if (returned >= kWorkMax) {
      // Handled by the next Apply().
      consumers_.Update(consumer, config_);
      continue;
    }
    returned += consumer.leases.size();
    Evict(consumer, ReturnKind::kReturned);
    UpdateActive();
  }
}

void QueueState::MakeDelayedAvailable() {
  for (size_t i = 0; i < kWorkMax; ++i) {
    const std::optional<OrderKey> delayed = delayed_.TakeDue(now_);
    if (!delayed) return;
    const KeyRange one{.first = *delayed, .last = *delayed};
    const MessageRecord record = delayed_messages_->Get(*delayed);
    tallies_.delayed -= {1, record.size};
    delayed_messages_.Make().Release(one);
    const OrderKey key = messages_.Append(record, now_);
    MakeReady({.first = key, .last = key});
  }
}

// Steps 3f and 6 of docs/queue-machine.md, which share one work limit.
void QueueState::ExpireReady() {
  const std::optional<Time> next = messages_.NextExpiry();
  if (!next || *next > now_ || expired_now_ >= kWorkMax) return;
  scratch_keys_.clear();
  messages_.Expire(
      now_, kWorkMax - expired_now_,
      [this](OrderKey key) { return ready_.Contains(messages_.LevelOf(key), key); }, scratch_keys_);
  expired_now_ += scratch_keys_.size();
  for (const OrderKey key : scratch_keys_) {
    TakeFromReady(messages_.LevelOf(key), {.first = key, .last = key});
    DeadLetterOrDrop(key, DeathReason::kExpired);
  }
}

bool QueueState::IsUsedByLeases() const {
  return version_ >= 2 && config_.expires && !config_.expires_while_held &&
         tallies_.leased.messages > 0;
}

// Returns nullopt while the queue is in use.
std::optional<Time> QueueState::QueueExpiresAt() const {
  if (!config_.expires || consumers_.attached() > 0 || IsUsedByLeases()) return std::nullopt;
  // A quota must not drop the dead letters that were put back.
  if (tallies_.dead.messages > 0 && Strategy() != DeadLetterStrategy::kAtLeastOnce)
    return std::nullopt;
  const Time due = After(use_.last, *config_.expires);
  return use_.expiry_reported == Time() ? due
                                        : std::max(due, After(use_.expiry_reported, kExpiryRepeat));
}

bool QueueState::IsQueueExpired() const {
  return QueueExpiresAt() && After(use_.last, *config_.expires) <= now_;
}

void QueueState::ExpireQueue() {
  const std::optional<Time> due = QueueExpiresAt();
  if (!due || *due > now_) return;
  use_.expiry_reported = now_;
  effects_->queue_expired = true;
}

}  // namespace warren::queue
