#include "broker/consuming/subscriber.h"

#include <algorithm>
#include <string>

namespace warren::broker {
namespace {

// A handle ignores the keys that a consumer does not hold.
constexpr queue::KeyRange kAllKeys{.first = queue::OrderKey(1),
                                   .last = queue::OrderKey(UINT64_MAX)};

// The next single active consumer must get the returned messages before newer ones. So a consumer
// of such a queue first loses its credit, then returns its messages, and is cancelled last.
void BeginEnd(const Holder& holder) {
  if (!holder.handle->queue()->config.single_active_consumer)
    return holder.handle->Abandon(holder.number);
  holder.handle->Drain(holder.number, 0);
}
void FinishEnd(const Holder& holder) {
  if (!holder.handle->queue()->config.single_active_consumer) return;
  holder.handle->HandOver(holder.number);
  holder.handle->Abandon(holder.number);
}

// Between their return and the cancel, a length limit would drop messages that the next single
// active consumer can take. With credit, the ending consumer holds them again until FinishEnd().
// As in RabbitMQ, a classic queue drops them.
void ReturnAtEnd(const Holder& holder, queue::Verdict verdict, queue::KeyRange keys,
                 const Subscriber::Listener& listener) {
  using queue::Verdict;
  const queue::QueueConfig& config = holder.handle->queue()->config;
  const bool may_drop = config.single_active_consumer && !config.keeps_active_consumer &&
                        config.overflow == queue::Overflow::kDropHead &&
                        (config.max_length || config.max_length_bytes);
  if (may_drop && !holder.number.IsNone() && listener.SupportsReturnsWithCredit())
    verdict = verdict == Verdict::kFail ? Verdict::kFailAtEnd : Verdict::kReturnWithCredit;
  holder.handle->Settle(holder.number, verdict, keys);
}

}  // namespace

// ---- Consumers ----------------------------------------------------------------------------------

Consumer* Subscriber::Find(std::string_view tag) const {
  const auto found = consumers_.find(tag);
  return found == consumers_.end() ? nullptr : found->second.get();
}

void Subscriber::Add(std::shared_ptr<QueueHandle> handle, Consumer::Options options) {
  std::string tag = options.tag;
  auto consumer = std::make_unique<Consumer>(this, std::move(handle), std::move(options));
  consumers_.emplace(std::move(tag), std::move(consumer)).first->second->Start();
}

void Subscriber::Revoke(Consumer& consumer) {
  consumer.handle()->Abandon(consumer.holder()->number);
  OnEnded(consumer, ConsumerEnd::kRevoked);
}

void Subscriber::Evict(Consumer& consumer) {
  SendSettlement();
  const Holder& holder = *consumer.holder();
  BeginEnd(holder);
  ReturnAtEnd(holder, queue::Verdict::kReturn, kAllKeys, *listener_);
  FinishEnd(holder);
  Remove(consumer);
}

void Subscriber::PrepareHandOver(const Consumer& consumer) {
  const Holder& holder = *consumer.holder();
  if (consumer.is_cancelled() || !holder.handle->queue()->config.single_active_consumer) return;
  SendSettlement();
  holder.handle->Drain(holder.number, 0);
  holder.handle->Settle(holder.number, queue::Verdict::kReturn, kAllKeys);
  holder.handle->HandOver(holder.number);
}

// The first credit is granted immediately, so that a client that cancels the consumer right away
// still gets the first messages.
void Subscriber::OnStarted(Consumer& consumer) {
  listener_->OnStarted(consumer);
  if (!listener_->TakesMessages()) return;
  if (prefetch_.limit() == 0) {
    consumer.GrantMore();
  } else {
    prefetch_.GrantCredit();
  }
}

void Subscriber::OnEnded(Consumer& consumer, ConsumerEnd why) {
  if (Remove(consumer)) listener_->OnEnded(consumer, why);
}

bool Subscriber::Remove(const Consumer& consumer) {
  const auto at = consumers_.find(consumer.tag());
  if (at == consumers_.end() || at->second.get() != &consumer) return false;
  consumer.holder()->consumer = nullptr;
  ended_.push_back(std::move(at->second));
  consumers_.erase(at);
  listener_->FlushLater();
  return true;
}

std::vector<ConsumerProgress> Subscriber::Progress() const {
  std::vector<ConsumerProgress> all;
  if (consumers_.empty()) return all;
  const base::MonotonicTime now = listener_->Now();
  const auto oldest = unacked_.OldestDeliveries();
  for (const auto& [tag, consumer] : consumers_) {
    const Holder& holder = *consumer->holder();
    ConsumerProgress progress{.delivered = holder.delivered,
                              .acknowledged = holder.acknowledged,
                              .unacknowledged = holder.held,
                              .longest_silence = holder.longest_silence};
    if (const auto found = oldest.find(&holder); found != oldest.end())
      progress.oldest_age = now - found->second;
    if (holder.acknowledged_at) progress.since_acknowledgement = now - *holder.acknowledged_at;
    if (holder.held > 0) progress.silence = now - holder.silent_since;
    if (const auto since = consumer->WithoutCreditSince(); since && holder.held == 0)
      progress.without_credit = now - std::max(*since, holder.silent_since);
    all.push_back(progress);
  }
  return all;
}

// ---- Credit -------------------------------------------------------------------------------------

void Subscriber::SetLimit(uint32_t messages) {
  prefetch_.SetLimit(messages);
  listener_->FlushLater();
}

void Subscriber::GrantCredit() {
  if (listener_->TakesMessages()) prefetch_.GrantCredit();
}

uint32_t Subscriber::CreditFor(const Consumer& consumer, uint32_t wanted) const {
  if (consumer.options().is_idle) return 0;
  if (consumer.options().has_client_credit)
    return std::min(wanted,
                    consumer.allowance() - std::min(consumer.allowance(), consumer.outstanding()));
  if (consumer.options().no_ack) return wanted;
  if (const uint32_t limit = consumer.options().prefetch; limit > 0) {
    const uint64_t taken = consumer.holder()->held + consumer.outstanding();
    wanted =
        static_cast<uint32_t>(std::min<uint64_t>(wanted, limit - std::min<uint64_t>(limit, taken)));
  }
  if (prefetch_.limit() == 0) return wanted;
  return std::min(wanted, prefetch_.StandingCreditMax());
}

// ---- Messages -----------------------------------------------------------------------------------

void Subscriber::OnDelivered(Consumer& consumer,
                             std::span<const replication::DeliveredMessage> messages) {
  const size_t admitted = prefetch_.Admit(consumer, messages.size());
  if (admitted < messages.size()) {
    consumer.ReturnExcess(messages.subspan(admitted));
    messages = messages.first(admitted);
  }
  const amqp::DeliveryTag first(last_tag_ + 1);
  last_tag_ += messages.size();
  const bool no_ack = !consumer.options().holds_messages();
  (consumer.options().no_ack ? counters_->delivered_auto : counters_->delivered) += messages.size();
  Holder& holder = *consumer.holder();
  holder.delivered += messages.size();
  const base::MonotonicTime now = no_ack ? base::MonotonicTime() : listener_->Now();
  if (!no_ack) {
    if (holder.held == 0) holder.silent_since = now;
    holder.held += messages.size();
    prefetch_.OnSent(messages.size());
  }
  amqp::DeliveryTag tag = first;
  for (const replication::DeliveredMessage& message : messages) {
    counters_->delivered_bytes += message.content.size();
    if (message.acquired > 0) ++counters_->redelivered;
    if (!no_ack) unacked_.Add(tag, consumer.holder(), message.key, now);
    tag = tag + 1;
  }
  if (!messages.empty()) listener_->OnDelivered(consumer, first, messages);
  if (consumer.WantsCredit() || prefetch_.limit() > 0) listener_->FlushLater();
}

void Subscriber::Hold(amqp::DeliveryTag tag, const std::shared_ptr<Holder>& holder,
                      queue::OrderKey key, std::optional<base::MonotonicTime> deadline) {
  unacked_.Add(tag, holder, key, listener_->Now());
  if (deadline) deadlines_.emplace_hint(deadlines_.end(), tag.value(), *deadline);
}

std::optional<base::MonotonicTime> Subscriber::NextDeadline() const {
  std::optional<base::MonotonicTime> next;
  for (const auto& [tag, deadline] : deadlines_) {
    if (!next || deadline < *next) next = deadline;
  }
  return next;
}

// Combines consecutive settlements into one command.
void Subscriber::Settle(const UnsettledRun& run, queue::Verdict verdict,
                        const Modification& modification) {
  if (verdict != queue::Verdict::kSent && verdict != queue::Verdict::kUndelivered)
    (verdict == queue::Verdict::kSettle ? counters_->acknowledged : counters_->rejected) +=
        run.keys.size();
  if (verdict == queue::Verdict::kSettle) run.holder->acknowledged += run.keys.size();
  NoLongerHeld(run);
  const bool is_alike = settled_as_ == verdict &&
                        (settled_with_ ? *settled_with_ == modification : modification.empty());
  if (settled_.holder == run.holder && is_alike && settled_.keys.last + 1 == run.keys.first) {
    settled_.keys.last = run.keys.last;
    return;
  }
  SendSettlement();
  settled_ = run;
  settled_as_ = verdict;
  settled_with_ = modification.empty() ? nullptr : std::make_unique<Modification>(modification);
}

void Subscriber::DropDeadlines(const UnsettledRun& run) {
  if (deadlines_.empty()) return;
  deadlines_.erase(deadlines_.lower_bound(run.first_tag),
                   deadlines_.lower_bound(run.first_tag + run.keys.size()));
}

void Subscriber::NoLongerHeld(const UnsettledRun& run) {
  listener_->FlushLater();  // Consumers may get more credit.
  DropDeadlines(run);
  // No prefetch limit applies to messages without a consumer.
  if (run.holder->number.IsNone()) return;
  run.holder->held -= run.keys.size();
  prefetch_.OnSettled(run.keys.size());
}

void Subscriber::SendSettlement() {
  if (settled_.holder == nullptr) return;
  const std::shared_ptr<Holder> holder = std::exchange(settled_.holder, nullptr);
  const base::MonotonicTime now = listener_->Now();
  holder->longest_silence = std::max(holder->longest_silence, now - holder->silent_since);
  holder->silent_since = now;
  if (settled_as_ == queue::Verdict::kSettle || settled_as_ == queue::Verdict::kSent) {
    holder->acknowledged_at = now;
    listener_->OnAcknowledged(*holder->handle->queue());
  }
  const bool held_all = SettleInQueue(*holder, settled_as_, settled_.keys,
                                      settled_with_ ? *settled_with_ : Modification());
  if (!held_all) listener_->OnSettledTooLate(*holder->handle->queue());
}

// Returns null if the holder's consumer has ended, or if its credit must come the usual way.
Consumer* Subscriber::FindConsumerForCredit(const Holder& holder, uint64_t messages) const {
  Consumer* const consumer = holder.consumer;
  if (consumer == nullptr || !consumer->MayBeGranted() || prefetch_.limit() > 0) return nullptr;
  if (holder.handle->queue()->traits().keeps_delivered || !listener_->TakesMessages())
    return nullptr;
  const bool fits = CreditFor(*consumer, static_cast<uint32_t>(messages)) == messages;
  return fits && listener_->SupportsReturnsWithCredit() ? consumer : nullptr;
}

// A message must not return before the credit that it frees. The queue would meanwhile drop it for
// its length limit, or give it to a consumer of lower priority.
bool Subscriber::SettleInQueue(const Holder& holder, queue::Verdict verdict, queue::KeyRange keys,
                               const Modification& modification) {
  using queue::Verdict;
  const bool returns = verdict == Verdict::kReturn || verdict == Verdict::kFail;
  Consumer* const consumer = returns ? FindConsumerForCredit(holder, keys.size()) : nullptr;
  if (consumer != nullptr)
    verdict = verdict == Verdict::kFail ? Verdict::kFailWithCredit : Verdict::kReturnWithCredit;
  const bool held_all = modification.empty()
                            ? holder.handle->Settle(holder.number, verdict, keys)
                            : holder.handle->Modify(holder.number, verdict, keys, modification);
  if (held_all && consumer != nullptr) consumer->NoteGranted(static_cast<uint32_t>(keys.size()));
  return held_all;
}

void Subscriber::Recover(queue::Verdict verdict) {
  SendSettlement();
  unacked_.Settle(amqp::DeliveryTag(0), /*multiple=*/true, [&](const UnsettledRun& run) {
    NoLongerHeld(run);
    SettleInQueue(*run.holder, verdict, run.keys);
  });
  listener_->FlushLater();
}

void Subscriber::Stop() {
  for (auto& [tag, consumer] : consumers_) consumer->holder()->consumer = nullptr;
  SendSettlement();
  for (auto& [tag, consumer] : consumers_) BeginEnd(*consumer->holder());
  unacked_.Settle(amqp::DeliveryTag(0), /*multiple=*/true, [this](const UnsettledRun& run) {
    ReturnAtEnd(*run.holder, queue::Verdict::kFail, run.keys, *listener_);
  });
  for (auto& [tag, consumer] : consumers_) {
    FinishEnd(*consumer->holder());
    ended_.push_back(std::move(consumer));
  }
  consumers_.clear();
}

}  // namespace warren::broker
