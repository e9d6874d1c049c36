// Apply(), and the state transitions of a message.
#include "queue/machine/queue_state.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/check.h"

namespace warren::queue {

QueueState::QueueState(const QueueConfig& config, PlantedBug planted_bug)
    : planted_bug_(planted_bug), config_(config), producers_(planted_bug) {
  WARREN_CHECK(config.Validate().ok());
  consumers_.Plant(planted_bug_);
  consumers_.UpdateActive(config_);
}

void QueueState::Apply(EntryIndex index, Time time, const Command& command, Effects& effects,
                       Drops drops) {
  WARREN_CHECK(index > applied_);
  applied_ = index;
  previous_now_ = now_;
  now_ = std::max(now_, time);
  effects.Clear();
  effects_ = &effects;
  if (removed_) {
    ReportRemoved(command);
    return;
  }
  // The due work of this entry already follows the new rules.
  if (const auto* upgrade = std::get_if<Upgrade>(&command); upgrade != nullptr && !IsSalvaging())
    On(*upgrade);
  if (use_.last == Time() || IsUsedByLeases()) use_.last = now_;
  expired_now_ = drops == Drops::kNow ? 0 : kWorkMax;

  if (IsSalvaging()) {
    Salvage(command);
  } else {
    DoDueWork();
    std::visit([this](const auto& each) { On(each); }, command);
  }
  if (removed_ || IsSalvaging()) return;
  UpdateActive();
  Serve();
  RemoveDrainedCredit();
  ExpireReady();
  if (drops == Drops::kNow) EnforceLimits();
  HandOutDeadLetters();
  outbox_.MoveTo(effects);
}

std::optional<Time> QueueState::NextDeadline() const {
  if (removed_) return std::nullopt;
  std::optional<Time> next;
  const auto consider = [&](std::optional<Time> time) {
    if (time.has_value() && (!next || *time < *next)) next = time;
  };
  if (const auto since = sessions_.FirstSuspected()) {
    consider(After(*since, config_.consumer_disconnected_timeout));
  }
  consider(consumers_.NextTimeout());
  consider(delayed_.NextDue());
  consider(retrying_.NextDue());
  consider(dead_letters_.NextDue());
  consider(messages_.NextExpiry());
  consider(producers_.NextDeadline(config_.producers));
  if (config_.deduplication) consider(deduplication_.NextDeadline(*config_.deduplication));
  if (use_.last != Time()) consider(QueueExpiresAt());
  if (config_.overflow == Overflow::kDropHead && !ready_.empty() && IsOverLimits()) consider(now_);
  return next;
}

// ---- State transitions of a message -----------------------------------------------------------

void QueueState::MakeReady(KeyRange keys) {
  tallies_.ready += Count(keys);
  while (true) {
    // Consecutive messages of the same level become ready together.
    const Priority level = messages_.LevelOf(keys.first);
    KeyRange same{.first = keys.first, .last = keys.first};
    while (same.last < keys.last && messages_.LevelOf(same.last + 1) == level) {
      same.last = same.last + 1;
    }
    ready_.Insert(level, same);
    if (same.last == keys.last) return;
    keys.first = same.last + 1;
  }
}

MessageTotals QueueState::TakeFromReady(Priority level, KeyRange keys) {
  ready_.Erase(level, keys);
  const MessageTotals taken = Count(keys);
  tallies_.ready -= taken;
  return taken;
}

DeadLetterStrategy QueueState::Strategy() const {
  const bool kept = config_.dead_letter == DeadLetterStrategy::kAtLeastOnce;
  // Messages that are dropped to make room cannot be kept.
  if (kept && config_.overflow == Overflow::kDropHead) return DeadLetterStrategy::kAtMostOnce;
  return config_.dead_letter;
}

void QueueState::DeadLetterOrDrop(OrderKey key, DeathReason reason) {
  switch (reason) {
    case DeathReason::kRejected:
      ++effects_->departures.rejected;
      break;
    case DeathReason::kExpired:
      ++effects_->departures.expired;
      break;
    case DeathReason::kMaxLength:
      ++effects_->departures.max_length;
      break;
    case DeathReason::kDeliveryLimit:
      ++effects_->departures.delivery_limit;
      break;
  }
  ApplyStrategy(key, reason, Strategy());
}

void QueueState::ApplyStrategy(OrderKey key, DeathReason reason, DeadLetterStrategy strategy) {
  const KeyRange one{.first = key, .last = key};
  switch (strategy) {
    case DeadLetterStrategy::kAtLeastOnce:
      dead_letters_.Add(key, reason);
      tallies_.dead += Count(one);
      return;
    case DeadLetterStrategy::kAtMostOnce:
      effects_->dead_letters.push_back(MakeDeadLetter(key, reason, /*confirm=*/false));
      ++balance_.out[DepartureOf(reason)];
      break;
    case DeadLetterStrategy::kNone:
      CountDiscard(messages_.PositionOf(key), DepartureOf(reason));
      break;
  }
  Free(one);
}

void QueueState::CountDiscard(Position position, Departure why) {
  ++balance_.out[why];
  if (IsDeath(why)) ++balance_.fates[Fate::kNoExchange];
  effects_->discarded.push_back({.position = position, .why = why});
}

DeadLetter QueueState::MakeDeadLetter(OrderKey key, DeathReason reason, bool confirm) const {
  const DeliveryCounts tries = tries_.Of(key);
  return {.key = key,
          .position = messages_.PositionOf(key),
          .reason = reason,
          .acquired = tries.acquired,
          .failed = tries.failed,
          .confirm = confirm,
          .annotations = annotations_.Of(key)};
}

void QueueState::Free(KeyRange keys) {
  tallies_.persistent -= {messages_.PersistentIn(keys), messages_.PersistentBytesIn(keys)};
  tries_.Forget(keys);
  if (!annotations_.empty()) annotations_.Forget(keys);
  messages_.Release(keys);
}

}  // namespace warren::queue
