#include "broker/testing/machine_handle.h"

#include <algorithm>

#include "base/check.h"

namespace warren::broker::testing {

using replication::ConsumerNumber;
using replication::PublishOutcome;

namespace {

constexpr queue::SessionId kSession{1};
constexpr queue::SessionEpoch kEpoch{1};

}  // namespace

MachineHandle::MachineHandle(MachineHandles* all, std::shared_ptr<const cluster::Queue> queue)
    : all_(all), queue_(std::move(queue)), machine_(queue_->config) {
  Apply(queue::AttachSession{.session = kSession, .epoch = kEpoch, .held = {}});
}

queue::Stamp MachineHandle::Next() {
  number_ = number_ + 1;
  return {.session = kSession, .epoch = kEpoch, .number = number_, .answered = {}};
}

const queue::Effects& MachineHandle::Apply(const queue::Command& command) {
  index_ = index_ + 1;
  machine_.Apply(index_, all_->now(), command, effects_);
  HandOutDeadLetters(effects_);
  if (effects_.remove == queue::RemoveResult::kRemoved) {
    gone_ = true;
    told_gone_ = false;
  }
  Tell(effects_);
  return effects_;
}

void MachineHandle::HandOutDeadLetters(const queue::Effects& effects) const {
  if (effects.dead_letters.empty()) return;
  std::vector<replication::DeadLetterWithContent> letters;
  for (const queue::DeadLetter& letter : effects.dead_letters) {
    const base::Bytes& content = contents_.at(letter.position.entry).at(letter.position.slot);
    letters.push_back({.letter = letter, .content = content});
  }
  all_->TakeDeadLetters(queue_->group, letters);
}

// ---- Requests ---------------------------------------------------------------------------------

bool MachineHandle::HasRoomFor(QueuePublisher* publisher) {
  if (gone_ || unanswered_messages_ < all_->room()) return true;
  if (publisher != nullptr) no_room_.push_back(publisher);
  return false;
}

bool MachineHandle::BeginBatch(QueuePublisher* publisher) {
  together_ = HasRoomFor(publisher);
  return together_;
}

bool MachineHandle::Publish(QueuePublisher* publisher, PublishTicket ticket,
                            queue::NewMessage&& message, base::BytesChain&& content) {
  if (!together_ && !HasRoomFor(publisher)) return false;
  Batch* batch = asked_.empty() ? nullptr : std::get_if<Batch>(&asked_.back());
  if (batch == nullptr || batch->messages.size() >= queue::kSlotsMax) {
    batch = &std::get<Batch>(asked_.emplace_back(Batch()));
  }
  batch->messages.push_back(std::move(message));
  batch->contents.push_back(content.Flatten());
  batch->publishers.push_back({.user = publisher, .ticket = ticket});
  ++unanswered_messages_;
  return true;
}

void MachineHandle::Forget(QueuePublisher* publisher) {
  const auto forget = [&](std::vector<Publisher>& publishers) {
    for (Publisher& each : publishers) {
      if (each.user == publisher) each.user = nullptr;
    }
  };
  for (Asked& asked : asked_) {
    if (auto* batch = std::get_if<Batch>(&asked)) forget(batch->publishers);
  }
  for (auto& [number, publishers] : unanswered_) forget(publishers);
  std::erase(no_room_, publisher);
}

ConsumerNumber MachineHandle::Consume(QueueConsumer* consumer,
                                      const replication::ConsumerOptions& options) {
  const ConsumerNumber number(++last_consumer_);
  consumers_[number] = consumer;
  Ask(queue::AttachConsumer{.stamp = {},
                            .consumer = number,
                            .priority = options.priority,
                            .exclusive = options.exclusive,
                            .auto_settle = options.auto_settle,
                            .prefetch = options.prefetch,
                            .timeout = options.timeout,
                            .link = options.link});
  return number;
}

void MachineHandle::Cancel(ConsumerNumber consumer) {
  cancelled_.insert(consumer);
  Ask(queue::CancelConsumer{.stamp = {}, .consumer = consumer});
}

void MachineHandle::Abandon(ConsumerNumber consumer) {
  const auto found = consumers_.find(consumer);
  if (found == consumers_.end()) return;
  found->second = nullptr;
  Cancel(consumer);
}

void MachineHandle::Grant(ConsumerNumber consumer, uint32_t credit) {
  Ask(queue::GrantCredit{.stamp = {}, .consumer = consumer, .credit = credit});
}

void MachineHandle::Drain(ConsumerNumber consumer, uint32_t credit) {
  Ask(queue::GrantCredit{.stamp = {}, .consumer = consumer, .credit = credit, .drain = true});
}

void MachineHandle::Get(QueueGetter* getter, bool auto_settle) {
  gets_.push_back(getter);
  Ask(queue::Get{.stamp = {}, .auto_settle = auto_settle});
}

void MachineHandle::Forget(QueueGetter* getter) {
  std::replace(gets_.begin(), gets_.end(), getter, static_cast<QueueGetter*>(nullptr));
}

bool MachineHandle::Settle(ConsumerNumber consumer, queue::Verdict verdict, queue::KeyRange keys) {
  if (all_->stalls_settlements()) return true;
  Ask(queue::Settle{
      .stamp = {},
      .settlements = {{.consumer = consumer, .verdict = verdict, .keys = keys, .not_before = {}}}});
  return true;
}

// ---- Execution --------------------------------------------------------------------------------

bool MachineHandle::Pump() {
  if (gone_) {
    if (told_gone_ && asked_.empty()) return false;
    TellGone();
    return true;
  }
  if (asked_.empty()) return false;
  Asked asked = std::move(asked_.front());
  asked_.pop_front();
  if (auto* batch = std::get_if<Batch>(&asked)) {
    contents_[index_ + 1] = std::move(batch->contents);
    queue::Publish publish{.stamp = Next(), .messages = std::move(batch->messages)};
    unanswered_[publish.stamp.number] = std::move(batch->publishers);
    Apply(publish);
    return true;
  }
  auto& command = std::get<queue::Command>(asked);
  if (!all_->has_leaders()) {
    RefuseLeaderless(command);
    return true;
  }
  std::visit(
      [this](auto& each) {
        if constexpr (requires { each.stamp; }) each.stamp = Next();
      },
      command);
  Apply(command);
  return true;
}

void MachineHandle::RefuseLeaderless(const queue::Command& command) {
  if (const auto* attach = std::get_if<queue::AttachConsumer>(&command)) {
    const auto consumer = consumers_.extract(attach->consumer);
    if (consumer.empty() || consumer.mapped() == nullptr) return;
    consumer.mapped()->OnEnd(*this, ConsumerEnd::kNoLeader);
  } else if (std::holds_alternative<queue::Get>(command)) {
    QueueGetter* const getter = gets_.front();
    gets_.pop_front();
    if (getter != nullptr) getter->OnNoLeader(*this);
  }
}

void MachineHandle::Tell(const queue::Effects& effects) {
  TellPublished(effects);
  for (const queue::ConsumerEvent& event : effects.consumers) {
    if (event.kind == queue::ConsumerEventKind::kAttached) {
      NotifyConsumer(event.consumer.number, event.kind);
    }
  }
  for (const queue::LostLeases& lost : effects.lost) {
    const auto found = consumers_.find(lost.consumer.number);
    if (found != consumers_.end() && found->second != nullptr) {
      found->second->OnLost(*this, lost.keys);
    }
  }
  for (const queue::Delivery& delivery : effects.deliveries) TellDelivered(delivery, effects);
  for (const queue::GetResult& result : effects.gets) {
    if (result.found) continue;  // Reported with the message.
    QueueGetter* const getter = gets_.front();
    gets_.pop_front();
    if (getter != nullptr) getter->OnGot(*this, nullptr, result.ready_left, false);
  }
  for (const queue::ConsumerEvent& event : effects.consumers) {
    if (event.kind != queue::ConsumerEventKind::kAttached) {
      NotifyConsumer(event.consumer.number, event.kind);
    }
  }
  if (unanswered_messages_ < all_->room()) {
    for (QueuePublisher* waiting : std::exchange(no_room_, {})) waiting->OnRoom(*this);
  }
}

void MachineHandle::TellPublished(const queue::Effects& effects) {
  for (const queue::PublishResult& result : effects.published) {
    const auto found = unanswered_.find(result.number);
    WARREN_CHECK(found != unanswered_.end());
    const std::vector<Publisher> publishers = std::move(found->second);
    unanswered_.erase(found);
    unanswered_messages_ -= publishers.size();
    std::map<uint32_t, queue::Refusal> refused;
    for (uint32_t i = 0; i < result.refused; ++i) {
      const queue::RefusedMessage& each = effects.refused[result.first_refused + i];
      refused[each.slot] = each.reason;
    }
    for (uint32_t slot = 0; slot < publishers.size(); ++slot) {
      if (publishers[slot].user == nullptr) continue;
      const auto refusal = refused.find(slot);
      const bool took = refusal == refused.end();
      publishers[slot].user->OnOutcome(
          *this, publishers[slot].ticket, publishers[slot].ticket,
          took ? PublishOutcome::Kind::kConfirmed : PublishOutcome::Kind::kRefused,
          took ? queue::Refusal::kNone : refusal->second);
    }
  }
}

void MachineHandle::NotifyConsumer(queue::ConsumerNumber number, queue::ConsumerEventKind kind) {
  const auto found = consumers_.find(number);
  if (found == consumers_.end()) return;
  QueueConsumer* const user = found->second;
  std::optional<ConsumerEnd> end;
  switch (kind) {
    case queue::ConsumerEventKind::kAttached:
      if (user != nullptr) user->OnAttached(*this);
      return;
    case queue::ConsumerEventKind::kActive:
    case queue::ConsumerEventKind::kInactive:
      if (user != nullptr) user->OnActive(*this, kind == queue::ConsumerEventKind::kActive);
      return;
    case queue::ConsumerEventKind::kDrained:
      if (user != nullptr) user->OnDrained(*this);
      return;
    case queue::ConsumerEventKind::kRefusedExclusive:
    case queue::ConsumerEventKind::kRefusedInUse:
      end = ConsumerEnd::kRefusedExclusive;
      break;
    case queue::ConsumerEventKind::kTimedOut:
      end = ConsumerEnd::kTimedOut;
      break;
    case queue::ConsumerEventKind::kCancelled:
      end = cancelled_.contains(number) ? ConsumerEnd::kCancelled : ConsumerEnd::kQueueGone;
      break;
  }
  consumers_.erase(found);
  if (user != nullptr && end) user->OnEnd(*this, *end);
}

void MachineHandle::TellDelivered(const queue::Delivery& delivery, const queue::Effects& effects) {
  std::vector<replication::DeliveredMessage> messages;
  for (uint32_t i = 0; i < delivery.ranges; ++i) {
    const queue::DeliveredRange& range = effects.delivered[delivery.first_range + i];
    for (uint64_t at = 0; at < range.keys.size(); ++at) {
      const queue::EntryIndex entry =
          range.one_per_entry ? range.first.entry + at : range.first.entry;
      const auto slot = static_cast<uint32_t>(range.first.slot + (range.one_per_entry ? 0 : at));
      messages.push_back({.key = range.keys.first + at,
                          .acquired = range.acquired,
                          .failed = range.failed,
                          .content = contents_.at(entry).at(slot)});
    }
  }
  if (delivery.consumer.number == ConsumerNumber()) {
    for (const auto& message : messages) {
      QueueGetter* const getter = gets_.front();
      gets_.pop_front();
      if (getter != nullptr) {
        getter->OnGot(*this, &message, machine_.GetCounts().ready, false);
      } else {
        Settle(ConsumerNumber(), queue::Verdict::kReturn,
               {.first = message.key, .last = message.key});
      }
    }
    return;
  }
  const auto found = consumers_.find(delivery.consumer.number);
  if (found != consumers_.end() && found->second != nullptr) {
    found->second->OnDelivered(*this, messages);
    return;
  }
  for (const auto& message : messages) {
    Settle(delivery.consumer.number, queue::Verdict::kReturn,
           {.first = message.key, .last = message.key});
  }
}

void MachineHandle::TellGone() {
  told_gone_ = true;
  for (Asked& asked : std::exchange(asked_, {})) {
    auto* batch = std::get_if<Batch>(&asked);
    if (batch == nullptr) continue;
    unanswered_messages_ -= batch->messages.size();
    for (const Publisher& each : batch->publishers) {
      if (each.user == nullptr) continue;
      each.user->OnOutcome(*this, each.ticket, each.ticket, PublishOutcome::Kind::kRefused,
                           queue::Refusal::kRemoved);
    }
  }
  while (!gets_.empty()) {
    QueueGetter* const getter = gets_.front();
    gets_.pop_front();
    if (getter != nullptr) getter->OnGot(*this, nullptr, 0, true);
  }
  while (!consumers_.empty()) {
    QueueConsumer* const user = consumers_.begin()->second;
    consumers_.erase(consumers_.begin());
    if (user != nullptr) user->OnEnd(*this, ConsumerEnd::kQueueGone);
  }
  for (QueuePublisher* waiting : std::exchange(no_room_, {})) waiting->OnRoom(*this);
}

}  // namespace warren::broker::testing
