// Handles acknowledged, rejected and returned messages.
#include <algorithm>

#include "queue/machine/machine.h"
#include "queue/machine/queue_state.h"

namespace warren::queue {
namespace {

Departure DepartureAfter(Verdict verdict, uint32_t version) {
  if (verdict == Verdict::kDamaged && version >= Machine::kDamageVersion)
    return Departure::kDamaged;
  return verdict == Verdict::kSent ? Departure::kSentWithoutAck : Departure::kAcknowledged;
}

}  // namespace

void QueueState::On(const Settle& command) {
  if (Admit(command.stamp) == nullptr) return;
  for (const Settlement& settlement : command.settlements) {
    if (settlement.keys.last < settlement.keys.first) continue;
    Consumer* consumer = consumers_.Find({command.stamp.session, settlement.consumer});
    if (consumer != nullptr) Settled(settlement, *consumer);
  }
}

// A link returns messages when its connections or its destination fail. The messages are not the
// cause, so they must not reach the delivery limit.
QueueState::ReturnKind QueueState::KindFor(const Consumer& consumer, ReturnKind how) {
  return consumer.link ? ReturnKind::kReturned : how;
}

void QueueState::Settled(const Settlement& settlement, Consumer& consumer) {
  const bool is_damaged = DepartureAfter(settlement.verdict, version_) == Departure::kDamaged;
  if (is_damaged) balance_.damaged_at = now_;  // A standby gives up its own copy only now.
  if (is_damaged && consumer.auto_settle) {
    uint64_t& sent = balance_.out[Departure::kSentWithoutAck];
    const uint64_t damaged = std::min(sent, settlement.keys.size());
    sent -= damaged;
    balance_.out[Departure::kDamaged] += damaged;
  }
  scratch_ranges_.clear();
  consumer.leases.Take(settlement.keys, scratch_ranges_);
  if (!settlement.annotations.empty() && version_ >= Machine::kAnnotationsVersion)
    Annotate(scratch_ranges_, settlement.annotations);
  const bool has_credit = settlement.verdict == Verdict::kReturnWithCredit ||
                          settlement.verdict == Verdict::kFailWithCredit;
  for (const KeyRange& keys : scratch_ranges_) {
    tallies_.leased -= Count(keys);
    if (has_credit) consumer.Grant(keys.size());
    switch (settlement.verdict) {
      case Verdict::kSettle:
      case Verdict::kSent:
      case Verdict::kDamaged:
        effects_->departures.settled += keys.size();
        balance_.out[DepartureAfter(settlement.verdict, version_)] += keys.size();
        Free(keys);
        break;
      case Verdict::kDeadLetter:
        for (OrderKey key = keys.first; key <= keys.last; key = key + 1) {
          DeadLetterOrDrop(key, DeathReason::kRejected);
        }
        break;
      case Verdict::kReturn:
      case Verdict::kReturnWithCredit:
        Return(keys, ReturnKind::kReturned, settlement.not_before);
        break;
      case Verdict::kFail:
      case Verdict::kFailWithCredit:
        Return(keys, KindFor(consumer, ReturnKind::kFailed), settlement.not_before);
        break;
      case Verdict::kFailAtEnd: {
        const uint64_t ready_before = tallies_.ready.messages;
        Return(keys, KindFor(consumer, ReturnKind::kFailed), settlement.not_before);
        if (tallies_.ready.messages > ready_before)
          consumer.Grant(tallies_.ready.messages - ready_before);
        break;
      }
      case Verdict::kUndelivered:
        MakeReady(keys);
        for (OrderKey key = keys.first; key <= keys.last; key = key + 1) messages_.WatchExpiry(key);
        break;
    }
  }
  consumers_.Update(consumer, config_);
  RemoveIfDone(consumer);
}

// Stops at the first message that is beyond a limit, which bounds the work.
void QueueState::Annotate(const std::vector<KeyRange>& ranges, const base::Bytes& annotations) {
  bool has_room = true;
  for (const KeyRange& keys : ranges) {
    OrderKey key = keys.first;
    while (has_room && key <= keys.last && annotations_.Add(key, annotations)) key = key + 1;
    has_room = key > keys.last;
    effects_->not_annotated += keys.last + 1 - key;
  }
}

// A cancelled consumer exists only as long as it holds messages.
void QueueState::RemoveIfDone(Consumer& consumer) {
  if (consumer.cancelled && consumer.leases.empty()) consumers_.Remove(consumer.id);
}

void QueueState::ReturnAll(Consumer& consumer, ReturnKind how) {
  const base::IntervalSet keys = consumer.leases.TakeAll();
  if (keys.empty()) return;
  const MessageTotals tally{keys.size(), messages_.TotalsOf(keys).bytes};
  tallies_.leased -= tally;
  if (ReturnTogether(keys, tally, how)) return;
  for (const base::IntervalSet::Run& run : keys.Runs()) {
    Return({OrderKey(run.first), OrderKey(run.last)}, how, Time());
  }
}

// A consumer may hold millions of messages with as many gaps between them. If all of them become
// ready with the same priority and counts, returns them in one step. Otherwise returns false and
// changes nothing.
bool QueueState::ReturnTogether(const base::IntervalSet& keys, const MessageTotals& tally,
                                ReturnKind how) {
  const bool failed = how == ReturnKind::kFailed;
  const bool spent = failed && config_.delivery_limit == 0u;
  if (spent || Planted<PlantedBug::kReturnLosesPlace>()) return false;
  if (RetryDelay({.acquired = 1, .failed = failed ? 1u : 0u}, how) > 0) return false;
  const std::optional<Priority> level = messages_.CommonLevelIfNoneExpires(keys);
  if (!level || !tries_.CountAll(keys, failed)) return false;
  ready_.Insert(*level, keys);
  tallies_.ready += tally;
  return true;
}

// Messages with equal counts are handled together, so a long range needs few steps.
void QueueState::Return(KeyRange keys, ReturnKind how, Time not_before) {
  tries_.Count(keys, how == ReturnKind::kFailed);
  while (true) {
    const DeliveryCountMap::Piece piece = tries_.FirstPiece(keys);
    ReturnPiece(piece.keys, piece.tries, how, not_before);
    if (piece.keys.last == keys.last) return;
    keys.first = piece.keys.last + 1;
  }
}

void QueueState::ReturnPiece(KeyRange keys, const DeliveryCounts& tries, ReturnKind how,
                             Time not_before) {
  const uint32_t slack = Planted<PlantedBug::kDeliveryLimitOffByOne>() ? 1 : 0;
  const std::optional<uint32_t> limit = config_.delivery_limit;
  const bool spent = limit.has_value() && tries.failed > uint64_t{*limit} + slack;
  const Span delay = RetryDelay(tries, how);
  const Time due = not_before > now_ ? not_before : After(now_, delay);
  if (!spent && due <= now_) {
    if (Planted<PlantedBug::kReturnLosesPlace>()) {
      for (OrderKey key = keys.first; key <= keys.last; key = key + 1) {
        const OrderKey moved = messages_.Append(messages_.Get(key), now_);
        tries_.Put({.first = moved, .last = moved}, tries);
        tries_.Forget({.first = key, .last = key});
        messages_.Release({.first = key, .last = key});
        MakeReady({.first = moved, .last = moved});
      }
      return;
    }
    MakeReady(keys);
  }
  for (OrderKey key = keys.first; key <= keys.last; key = key + 1) {
    if (spent) {
      DeadLetterOrDrop(key, DeathReason::kDeliveryLimit);
    } else if (due > now_) {
      tallies_.retrying += Count({.first = key, .last = key});
      retrying_.Add(key, due);
    } else {
      messages_.WatchExpiry(key);
    }
  }
}

Span QueueState::RetryDelay(const DeliveryCounts& tries, ReturnKind how) const {
  const bool failed = how == ReturnKind::kFailed;
  const bool covered = config_.delayed_retry == DelayedRetry::kAll ||
                       (failed && config_.delayed_retry == DelayedRetry::kFailed) ||
                       (!failed && config_.delayed_retry == DelayedRetry::kReturned);
  if (!covered || how == ReturnKind::kReplaced) return 0;
  const uint64_t times = std::max<uint64_t>(failed ? tries.failed : tries.acquired, 1);
  const Span min = config_.delayed_retry_min;
  const Span delay = min > UINT64_MAX / times ? UINT64_MAX : min * times;
  return std::min(delay, config_.delayed_retry_max.value_or(UINT64_MAX));
}

}  // namespace warren::queue
