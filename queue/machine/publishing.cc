// Handles Publish.
#include <algorithm>

#include "queue/machine/queue_state.h"

namespace warren::queue {

void QueueState::On(const Publish& command) {
  bool repeated = false;
  SessionState* session = Admit(command.stamp, &repeated);
  if (repeated) RepeatResult(*session, command.stamp);
  if (repeated && Planted<PlantedBug::kRepeatCountedAsDuplicate>()) {
    balance_.in[Arrival::kPublished] += command.messages.size();
    balance_.out[Departure::kDuplicate] += command.messages.size();
  }
  if (session == nullptr || repeated) return;
  if (const PublishResult& result = AcceptAll(command); result.refused > 0) {
    const auto refused = effects_->refused.begin() + result.first_refused;
    session->refusals[command.stamp.number].assign(refused, effects_->refused.end());
  }
}

const PublishResult& QueueState::AcceptAll(const Publish& command) {
  PublishResult result{.session = command.stamp.session,
                       .number = command.stamp.number,
                       .first_refused = static_cast<uint32_t>(effects_->refused.size())};
  const size_t count = std::min<size_t>(command.messages.size(), kSlotsMax);
  size_t dead_letters = 0;
  for (uint32_t slot = 0; slot < count; ++slot) {
    const NewMessage& message = command.messages[slot];
    if (message.is_dead_letter || message.death) ++dead_letters;
    const Refusal refusal = Accept(message, slot, result);
    if (refusal != Refusal::kNone) effects_->refused.push_back({slot, refusal});
  }
  balance_.in[Arrival::kPublished] += count - dead_letters;
  balance_.in[Arrival::kDeadLetter] += dead_letters;
  balance_.out[Departure::kDuplicate] += result.duplicates;
  result.refused = static_cast<uint32_t>(effects_->refused.size()) - result.first_refused;
  return effects_->published.emplace_back(result);
}

void QueueState::RepeatResult(const SessionState& session, const Stamp& stamp) {
  PublishResult result{.session = stamp.session,
                       .number = stamp.number,
                       .first_refused = static_cast<uint32_t>(effects_->refused.size())};
  if (const auto at = session.refusals.find(stamp.number); at != session.refusals.end()) {
    effects_->refused.insert(effects_->refused.end(), at->second.begin(), at->second.end());
    result.refused = static_cast<uint32_t>(at->second.size());
  }
  effects_->published.push_back(result);
}

// Stores the message, unless it is a duplicate or refused.
Refusal QueueState::Accept(const NewMessage& message, uint32_t slot, PublishResult& result) {
  if (message.producer.has_value()) {
    const ProducerVerdict verdict = producers_.Judge(*message.producer, now_, config_.producers);
    if (verdict.duplicate) {
      ++result.duplicates;
    } else if (verdict.refusal != Refusal::kNone) {
      CountDiscard({.entry = applied_, .slot = slot}, Departure::kRefused);
    }
    if (verdict.duplicate || verdict.refusal != Refusal::kNone) return verdict.refusal;
  }
  const bool has_id = config_.deduplication.has_value() && !message.deduplication_id.empty();
  if (has_id && deduplication_.Contains(message.deduplication_id, now_, *config_.deduplication)) {
    ++result.duplicates;
    return Refusal::kNone;
  }
  const Position position{.entry = applied_, .slot = slot};
  if (message.death) {
    MessageRecord record = RecordOf(message, position);
    record.expires = {};
    if (message.persistent) tallies_.persistent += {1, message.size};
    ApplyStrategy(messages_.Append(record, now_), *message.death, DeadLetterStrategy::kAtLeastOnce);
    if (message.producer.has_value()) producers_.Store(*message.producer, config_.producers);
    return Refusal::kNone;
  }
  if (message.delay == 0 && MustRefuseForLength(message.size)) {
    // Messages that consumers can take immediately do not count towards the limit.
    Serve();
    if (MustRefuseForLength(message.size)) {
      ++effects_->departures.max_length;
      const bool dead = config_.overflow == Overflow::kRejectPublishDlx;
      if (dead && config_.dead_letter != DeadLetterStrategy::kNone) {
        effects_->dead_letters.push_back(
            {.key = OrderKey(), .position = position, .reason = DeathReason::kMaxLength});
        ++balance_.out[Departure::kMaxLength];
      } else {
        CountDiscard(position, Departure::kRefused);
      }
      return Refusal::kLength;
    }
  }
  Store(message, position);
  if (message.producer.has_value()) producers_.Store(*message.producer, config_.producers);
  if (has_id) deduplication_.Remember(message.deduplication_id, now_, *config_.deduplication);
  return Refusal::kNone;
}

bool QueueState::MustRefuseForLength(uint32_t size) const {
  if (config_.overflow == Overflow::kDropHead || IsSalvaging()) return false;
  const uint64_t messages = tallies_.ready.messages + tallies_.dead.messages + 1;
  const uint64_t bytes = tallies_.ready.bytes + tallies_.dead.bytes + size;
  return (config_.max_length && messages > *config_.max_length) ||
         (config_.max_length_bytes && bytes > *config_.max_length_bytes);
}

// A low level of version 1 stays in use until it is empty, so that its messages keep their order.
Priority QueueState::LevelOf(const NewMessage& message) const {
  const Priority level = config_.LevelOf(message.priority);
  if (config_.max_priority || level >= QueueConfig::kNormalPriority || version_ < 2) return level;
  for (const ReadySet::Level& each : ready_.levels()) {
    if (each.level == level && !each.keys.empty()) return level;
  }
  return QueueConfig::kNormalPriority;
}

MessageRecord QueueState::RecordOf(const NewMessage& message, Position position) const {
  MessageRecord record{.position = position,
                       .size = message.size,
                       .level = LevelOf(message),
                       .persistent = message.persistent,
                       .expires = {}};
  std::optional<Span> ttl = config_.message_ttl;
  if (message.ttl.has_value() && (!ttl || *message.ttl < *ttl)) ttl = message.ttl;
  if (ttl.has_value()) {
    const Time from = Planted<PlantedBug::kTtlByWrongClock>() ? previous_now_ : now_;
    record.expires = After(After(from, message.delay), *ttl);
  }
  return record;
}

void QueueState::Store(const NewMessage& message, Position position) {
  const MessageRecord record = RecordOf(message, position);
  if (message.persistent) tallies_.persistent += {1, message.size};
  if (message.delay > 0) {
    const OrderKey delayed = delayed_messages_.Make().Append(record, now_);
    delayed_.Add(delayed, After(now_, message.delay));
    tallies_.delayed += {1, message.size};
    return;
  }
  const OrderKey key = messages_.Append(record, now_);
  ready_.Insert(record.level, {.first = key, .last = key});
  tallies_.ready += {1, message.size};
}

}  // namespace warren::queue
