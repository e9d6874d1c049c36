// Handles commands about the queue as a whole.
#include <algorithm>
#include <variant>

#include "queue/machine/machine.h"
#include "queue/machine/queue_state.h"

namespace warren::queue {

void QueueState::On(const Configure& command) {
  if (!command.config.Validate().ok()) return;
  const DeadLetterStrategy before = Strategy();
  ExtendSalvagedTtl(command.config);
  config_ = command.config;
  if (before == DeadLetterStrategy::kAtLeastOnce && Strategy() != before) {
    tallies_.dead = {};
    for (const DeadLetterQueue::Letter& letter : dead_letters_.TakeAll()) {
      ApplyStrategy(letter.key, letter.reason, Strategy());
    }
  }
  if (!config_.deduplication) {
    deduplication_.Clear();
  } else {
    deduplication_.Shrink(*config_.deduplication);
  }
  // The consumer timeout may have changed.
  consumers_.UpdateAll(config_);
}

void QueueState::On(const Purge& command) {
  effects_->departures.purged += ready_.size();
  balance_.out[Departure::kPurged] += ready_.size();
  for (const ReadySet::Level& level : ready_.levels()) {
    const MessageTable::Totals totals = messages_.TotalsOf(level.keys);
    tallies_.persistent -= {totals.persistent, totals.persistent_bytes};
    tries_.Forget(level.keys);
    annotations_.Forget(level.keys);
    messages_.Release(level.keys);
  }
  ready_.Clear();
  tallies_.ready = {};
  if (!command.delayed) return;
  effects_->departures.purged += delayed_.size();
  while (const std::optional<OrderKey> key = delayed_.TakeAny()) FreeDelayed(*key);
}

void QueueState::FreeDelayed(OrderKey key) {
  const MessageRecord record = delayed_messages_->Get(key);
  tallies_.delayed -= {1, record.size};
  ++balance_.out[Departure::kPurged];
  if (record.persistent) tallies_.persistent -= {1, record.size};
  delayed_messages_.Make().Release({.first = key, .last = key});
}

void QueueState::On(const CancelDelayed& command) {
  for (const DelayKey delayed : command.keys) {
    const OrderKey key(delayed.value());
    if (!delayed_.Remove(key)) continue;
    FreeDelayed(key);
    ++effects_->cancelled_delayed;
  }
}

void QueueState::On(const Remove& command) {
  if ((command.if_unused && consumers_.attached() > 0) ||
      (command.if_expired && !IsQueueExpired())) {
    effects_->remove = RemoveResult::kInUse;
    return;
  }
  // A message that is not ready may become so: after its delay, or when it is returned.
  if ((command.if_empty && !ready_.empty()) ||
      (command.if_no_messages && GetCounts().total() + GetCounts().delayed > 0)) {
    effects_->remove = RemoveResult::kNotEmpty;
    return;
  }
  const uint64_t ready = ready_.size();
  const uint64_t present = CountPresent();
  QueueImage nothing;
  nothing.config = config_;
  nothing.version = version_;
  nothing.applied = applied_;
  nothing.now = now_;
  nothing.removed = true;
  Effects& effects = *effects_;
  SetState(std::move(nothing));
  effects.Clear();
  effects.remove = RemoveResult::kRemoved;
  effects.departures.purged = ready;
  effects.deleted = present;
}

void QueueState::ReportRemoved(const Command& command) {
  const auto unknown = [&](const Stamp& stamp) {
    Report(SessionEventKind::kUnknown, stamp.session, stamp.epoch, stamp.number);
  };
  if (const auto* publish = std::get_if<Publish>(&command)) {
    const size_t count = std::min<size_t>(publish->messages.size(), kSlotsMax);
    for (uint32_t slot = 0; slot < count; ++slot) {
      effects_->refused.push_back({slot, Refusal::kRemoved});
    }
    effects_->published.push_back({.session = publish->stamp.session,
                                   .number = publish->stamp.number,
                                   .refused = static_cast<uint32_t>(count)});
  } else if (const auto* attach = std::get_if<AttachConsumer>(&command)) {
    unknown(attach->stamp);
  } else if (const auto* cancel = std::get_if<CancelConsumer>(&command)) {
    unknown(cancel->stamp);
  } else if (const auto* grant = std::get_if<GrantCredit>(&command)) {
    unknown(grant->stamp);
  } else if (const auto* get = std::get_if<Get>(&command)) {
    unknown(get->stamp);
  } else if (const auto* settle = std::get_if<Settle>(&command)) {
    unknown(settle->stamp);
  } else if (const auto* session = std::get_if<AttachSession>(&command)) {
    unknown({session->session, session->epoch, {}, {}});
  } else if (const auto* detach = std::get_if<DetachSession>(&command)) {
    unknown({detach->session, detach->epoch, {}, {}});
  }
}

void QueueState::On(const Touch&) { use_.last = now_; }

void QueueState::On(const Tick&) {}

void QueueState::On(const Upgrade& command) {
  if (command.version < version_ || command.version > Machine::kVersionMax) return;
  if (version_ < Machine::kBalanceVersion && command.version >= Machine::kBalanceVersion) {
    balance_ = {};
    balance_.since = now_;
    balance_.in[Arrival::kInitial] = CountPresent();
  }
  version_ = command.version;
  if (version_ >= Machine::kErasVersion && !command.era.IsNone() && command.era != eras_.current())
    eras_.Begin(command.era, messages_.next(), KeysIn(std::nullopt));
}

}  // namespace warren::queue
