// Deliveries, Get, limits, dead letters.
#include <algorithm>

#include "queue/machine/queue_state.h"

namespace warren::queue {

// ---- Deliveries -------------------------------------------------------------------------------

// A message whose expiry equals the current time may still be delivered: it was published by this
// command, or was left over by the limit of due work.
bool QueueState::HasExpired(OrderKey key) const {
  const Time expires = messages_.ExpiresOf(key);
  return expires != Time() && expires < now_;
}

// Returns the next messages to deliver. Removes expired messages before them.
std::optional<ReadySet::Run> QueueState::NextToServe() {
  const std::optional<Time> expiry = messages_.NextExpiry();
  const bool some_may_have = expiry.has_value() && *expiry < now_;
  while (std::optional<ReadySet::Run> run = ready_.First()) {
    if (!some_may_have) return run;
    const OrderKey first = run->keys.first;
    const KeyRange one{.first = first, .last = first};
    if (!HasExpired(first)) return ReadySet::Run{run->level, one};
    TakeFromReady(run->level, one);
    DeadLetterOrDrop(first, DeathReason::kExpired);
    ++expired_now_;
  }
  return std::nullopt;
}

void QueueState::Serve() {
  while (true) {
    const Consumers::Turn turn = consumers_.Next();
    if (turn.consumer == nullptr) return;
    std::optional<ReadySet::Run> run = NextToServe();
    if (!run) return;
    const uint64_t most = turn.alone ? turn.consumer->Credit() : 1;
    if (run->keys.size() > most) run->keys.last = run->keys.first + (most - 1);
    if (turn.consumer->prefetch == 0 && run->keys.size() > 1) {
      LimitBytes(kBytesPerGrantMax - turn.consumer->sent_bytes, run->keys);
    }
    Deliver(*turn.consumer, *run);
  }
}

// Shortens `keys` to the shortest prefix with at least `bytes_max` bytes.
void QueueState::LimitBytes(uint64_t bytes_max, KeyRange& keys) const {
  if (messages_.BytesIn(keys) < bytes_max) return;
  uint64_t too_few = 0;
  uint64_t enough = keys.size();
  while (enough - too_few > 1) {
    const uint64_t middle = too_few + (enough - too_few) / 2;
    const KeyRange some{.first = keys.first, .last = keys.first + (middle - 1)};
    (messages_.BytesIn(some) < bytes_max ? too_few : enough) = middle;
  }
  keys.last = keys.first + (enough - 1);
}

void QueueState::Deliver(Consumer& consumer, const ReadySet::Run& run) {
  const MessageTotals taken = TakeFromReady(run.level, run.keys);
  if (consumer.delivered_in != applied_) {
    consumer.delivered_in = applied_;
    consumer.delivery = outbox_.Open(consumer.id, /*again=*/false);
  }
  Send(run.keys, consumer.delivery);
  if (consumer.prefetch == 0 && !consumer.IsForGet()) {
    consumer.granted -= std::min(consumer.granted, run.keys.size());
    consumer.sent_bytes += taken.bytes;
  }
  if (consumer.auto_settle) {
    effects_->departures.settled += run.keys.size();
    balance_.out[Departure::kSentWithoutAck] += run.keys.size();
    Free(run.keys);
  } else {
    tallies_.leased += taken;
    consumer.leases.Grant(run.keys, now_);
  }
  if (!consumer.IsForGet()) consumers_.Served(consumer);
  consumers_.Update(consumer, config_);
}

void QueueState::Send(KeyRange keys, uint32_t delivery) {
  while (true) {
    const DeliveryCountMap::Piece piece = tries_.FirstPiece(keys);
    uint64_t left = piece.keys.size();
    while (left > 0) {
      const OrderKey first = piece.keys.last - (left - 1);
      const std::optional<OrderKey> annotated =
          annotations_.empty() ? std::nullopt : annotations_.FirstIn({first, piece.keys.last});
      const PositionRun run =
          messages_.RunAt(first, annotated ? std::max<uint64_t>(*annotated - first, 1) : left);
      outbox_.Add(delivery,
                  {.keys = {first, first + (run.count - 1)},
                   .first = run.first,
                   .one_per_entry = run.one_per_entry,
                   .acquired = piece.tries.acquired,
                   .failed = piece.tries.failed,
                   .annotations = annotated == first ? annotations_.Of(first) : base::Bytes()});
      left -= run.count;
    }
    if (piece.keys.last == keys.last) return;
    keys.first = piece.keys.last + 1;
  }
}

void QueueState::RemoveDrainedCredit() {
  for (const ConsumerId id : drained_) {
    Consumer* consumer = consumers_.Find(id);
    if (consumer == nullptr || consumer->cancelled) continue;
    consumer->granted = 0;
    consumers_.Update(*consumer, config_);
    Report(ConsumerEventKind::kDrained, id);
  }
  drained_.clear();
}

void QueueState::On(const Get& command) {
  if (Admit(command.stamp) == nullptr) return;
  use_.last = now_;
  GetResult result{.session = command.stamp.session, .number = command.stamp.number};
  if (command.ignores_consumers ||
      (!consumers_.HasExclusive() && !config_.single_active_consumer)) {
    if (std::optional<ReadySet::Run> run = NextToServe()) {
      run->keys.last = run->keys.first;
      const ConsumerId id{command.stamp.session, ConsumerNumber()};
      Consumer* holder = consumers_.Find(id);
      if (holder == nullptr) {
        Consumer fresh;
        fresh.id = id;
        fresh.cancelled = true;  // Cancelled, so that service never selects it.
        holder = &consumers_.Restore(std::move(fresh));
      }
      holder->auto_settle = command.auto_settle;
      Deliver(*holder, *run);
      RemoveIfDone(*holder);
      result.found = true;
    }
  }
  result.ready_left = ready_.size();
  effects_->gets.push_back(result);
}

// ---- Limits -------------------------------------------------------------------------------------

// For kDropHead. Dead letters do not count: each dropped message could become another one.
// Salvaged messages may have been acknowledged, so they must not push others out.
bool QueueState::IsOverLimits() const {
  const auto exceeds = [this](const MessageTotals& totals) {
    return (config_.max_length && totals.messages > *config_.max_length) ||
           (config_.max_length_bytes && totals.bytes > *config_.max_length_bytes);
  };
  MessageTotals counted = tallies_.ready;
  if (salvaged_ == OrderKey() || !exceeds(counted)) return exceeds(counted);
  for (const ReadySet::Level& level : ready_.levels()) {
    for (const base::IntervalSet::Run& run : level.keys.Runs()) {
      if (run.first > salvaged_.value()) break;
      counted -= Count({OrderKey(run.first), std::min(OrderKey(run.last), salvaged_)});
    }
  }
  return exceeds(counted);
}

void QueueState::EnforceLimits() {
  if (config_.overflow != Overflow::kDropHead) return;
  for (size_t dropped = 0; dropped < kWorkMax && !ready_.empty() && IsOverLimits(); ++dropped) {
    const OrderKey key = Planted<PlantedBug::kDropHeadOfWrongPriority>()
                             ? *ready_.Oldest()
                             : ready_.FirstOfLowest()->keys.first;
    TakeFromReady(messages_.LevelOf(key), {.first = key, .last = key});
    DeadLetterOrDrop(key, DeathReason::kMaxLength);
  }
}

// ---- Dead letters -------------------------------------------------------------------------------

void QueueState::HandOutDeadLetters() {
  while (const DeadLetterQueue::Letter* letter =
             dead_letters_.HandOut(config_.dead_letter_window)) {
    effects_->dead_letters.push_back(MakeDeadLetter(letter->key, letter->reason, true));
  }
}

void QueueState::On(const ResendDeadLetters&) {
  for (const DeadLetterQueue::Letter& letter : dead_letters_.Out()) {
    effects_->dead_letters.push_back(MakeDeadLetter(letter.key, letter.reason, true));
  }
}

// An empty command ends the back-off of refused letters. Older versions never logged it.
void QueueState::On(const ConfirmDeadLetters& command) {
  if (command == ConfirmDeadLetters()) return dead_letters_.Requeue(Time(UINT64_MAX), kWorkMax);
  std::vector<DeadLetterQueue::Letter> gone;
  for (const KeyRange& keys : command.confirmed) dead_letters_.Confirm(keys, gone);
  if (Planted<PlantedBug::kDeadLetterLostWhenRefused>()) {
    for (const KeyRange& keys : command.refused) dead_letters_.Confirm(keys, gone);
  }
  effects_->departures.dead_letters_confirmed += gone.size();
  for (const DeadLetterQueue::Letter& letter : gone) {
    const KeyRange one{.first = letter.key, .last = letter.key};
    tallies_.dead -= Count(one);
    Free(one);
    ++balance_.out[DepartureOf(letter.reason)];
  }
  if (config_.dead_letter == DeadLetterStrategy::kAtLeastOnce)
    balance_.fates[Fate::kDeadLettered] += gone.size();
  // A report may be about deaths from before the balance began.
  for (size_t i = 0; i < command.fates.values.size(); ++i)
    balance_.fates.values[i] += std::min(command.fates.values[i], balance_.UnknownFates());
  for (const KeyRange& keys : command.refused) dead_letters_.Refuse(keys, now_, config_);
}

}  // namespace warren::queue
