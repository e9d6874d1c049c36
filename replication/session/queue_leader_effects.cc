// QueueLeader: sends the effects of applied entries to the sessions.
#include <algorithm>
#include <cstdint>
#include <utility>

#include "replication/session/queue_entry.h"
#include "replication/session/queue_leader.h"

namespace warren::replication {
namespace {

// RabbitMQ keeps an auto-delete queue whose consumer has failed together with its leader. So its
// messages stay for this multiple of the usual time, or for ever: see FailoverRules.
constexpr int kPeriodsAfterFailover = 30;

// Returns the number of messages that the session received with Get before it attached, and does
// not hold.
uint64_t GotAgain(SessionId session, const queue::Effects& effects) {
  uint64_t messages = 0;
  for (const queue::Delivery& delivery : effects.deliveries) {
    const bool its =
        delivery.again && delivery.consumer.session == session && delivery.consumer.number.IsNone();
    if (!its) continue;
    for (uint32_t i = 0; i < delivery.ranges; ++i) {
      messages += effects.delivered[delivery.first_range + i].keys.size();
    }
  }
  return messages;
}

}  // namespace

void QueueLeader::OnApplied(const raft::Entry& entry, const queue::Command& command,
                            const queue::Effects& effects) {
  applied_ = entry.id.index;
  // A deleted queue does not know its sessions. They are not told so, because they would then end
  // with unknown outcomes. They learn of the deletion when they attach again after Stop().
  if (is_removed_) return Settle(entry.id, command, effects);
  is_removed_ = effects.remove == queue::RemoveResult::kRemoved;
  if (std::holds_alternative<queue::Publish>(command) &&
      !(effects.deliveries.empty() && effects.dead_letters.empty() && effects.discarded.empty())) {
    // Most deliveries contain messages that were just published.
    reader_.Put(entry.id.index, entry.payload);
  }
  for (const queue::SessionEvent& event : effects.sessions) {
    if (event.kind != queue::SessionEventKind::kAttached) continue;
    DetachIfFormer(event.session, event.epoch);
    SuspectIfLate(event.session);
    NotifyAttached(event, effects);
  }
  if (const queue::Stamp* stamp = StampOf(command)) NotifyCommand(*stamp, effects);
  for (const queue::ConsumerEvent& event : effects.consumers) {
    if (event.kind != queue::ConsumerEventKind::kDrained) NotifyConsumer(event);
  }
  for (const queue::LostLeases& lost : effects.lost) {
    LeaderSession* session = sessions_.Notify(lost.consumer.session);
    if (session == nullptr) continue;
    session->line.Lost({.consumer = lost.consumer.number, .keys = lost.keys});
  }
  SendDeliveries(effects);
  for (const queue::ConsumerEvent& event : effects.consumers) {  // Drained by the deliveries above.
    if (event.kind == queue::ConsumerEventKind::kDrained) NotifyConsumer(event);
  }
  for (const queue::SessionEvent& event : effects.sessions) NotifySession(event, command);
  PassOnDeadLetters(effects);
  ReportUse(command, effects);
  ReportDiscards(command, effects);
  Settle(entry.id, command, effects);
  sessions_.Pump(reader_);
  PumpDeadLetters();
  PumpPeeks();
}

// ---- Sessions -----------------------------------------------------------------------------------

void QueueLeader::NotifyAttached(const queue::SessionEvent& event, const queue::Effects& effects) {
  LeaderSession* session = sessions_.Find(event.session);
  if (session == nullptr) return;
  sessions_.Touch(*session);
  if (session->attaching != event.epoch) {
    // The session attached through another leader, whose entry was applied late.
    session->epoch = {};
    return;
  }
  session->attaching = {};
  session->epoch = event.epoch;
  session->next = event.number + 1;
  session->is_refused = false;
  session->is_over = false;
  session->line = SessionSendQueue(event.session, event.epoch,
                                   {.entries_max = config_.read_ahead_entries_max,
                                    .outcome_bytes_max = config_.outcome_bytes_max});
  AttachedSession attached;
  attached.number = event.number;
  attached.got_again = GotAgain(event.session, effects);
  const bool single = machine_->config().single_active_consumer;
  for (const queue::ConsumerView& view : machine_->ListConsumers(event.session)) {
    attached.consumers.push_back({.consumer = view.consumer.number,
                                  .cancelled = view.cancelled,
                                  .active = view.active && single,
                                  .credit = view.credit});
  }
  session->line.Attached(std::move(attached));
}

void QueueLeader::NotifySession(const queue::SessionEvent& event, const queue::Command& command) {
  LeaderSession* session = sessions_.Find(event.session);
  if (session == nullptr) return;
  sessions_.Touch(*session);
  const queue::Stamp* stamp = StampOf(command);
  const SessionEpoch said = stamp != nullptr ? stamp->epoch : event.epoch;
  const auto end = [session](SessionEnd fate) {
    session->line.End(fate);
    session->epoch = {};
    session->is_over = true;
  };
  switch (event.kind) {
    case queue::SessionEventKind::kAttached:
      return;
    case queue::SessionEventKind::kDetached:
      if (session->IsAttached()) end(SessionEnd::kDetached);
      return;
    case queue::SessionEventKind::kTimedOut:
      if (session->IsAttached()) end(SessionEnd::kTimedOut);
      return;
    case queue::SessionEventKind::kGap:
      if (!session->IsAttached() || said != session->epoch) return;
      session->next = event.number;
      group_->Send(session->node, session->shard,
                   SessionRefused{.session = event.session,
                                  .epoch = session->epoch,
                                  .number = event.number,
                                  .why = SessionRefusal::kGap,
                                  .leader = {},
                                  .retry_after = config_.busy_retry});
      return;
    case queue::SessionEventKind::kUnknown:
    case queue::SessionEventKind::kFenced:
      break;
  }
  const SessionEnd fate =
      event.kind == queue::SessionEventKind::kUnknown ? SessionEnd::kUnknown : SessionEnd::kFenced;
  if (const auto* attach = std::get_if<queue::AttachSession>(&command)) {
    if (attach->epoch != session->attaching) return;
    session->attaching = {};
    NotifyEnd(session->node, session->shard, event.session, attach->epoch, fate);
    if (!session->IsAttached()) session->is_over = true;
  } else if (session->IsAttached() && said == session->epoch) {
    end(fate);
  }
}

void QueueLeader::NotifyConsumer(const queue::ConsumerEvent& event) {
  LeaderSession* session = sessions_.Notify(event.consumer.session);
  if (session == nullptr) return;
  session->line.Consumer({.consumer = event.consumer.number, .kind = event.kind});
}

void QueueLeader::NotifyCommand(const queue::Stamp& stamp, const queue::Effects& effects) {
  LeaderSession* session = sessions_.FindAttached(stamp.session);
  if (session == nullptr || session->epoch != stamp.epoch) return;
  for (const queue::SessionEvent& event : effects.sessions) {
    const bool refused = event.kind == queue::SessionEventKind::kUnknown ||
                         event.kind == queue::SessionEventKind::kFenced ||
                         event.kind == queue::SessionEventKind::kGap;
    if (refused && event.session == stamp.session) return;
  }
  sessions_.Touch(*session);
  session->line.Applied(stamp.number);
  if (base::IsPlanted<SessionPlantedBug::kConfirmBeforeQuorum>(config_.planted_bug))
    return;  // The session has already been told.
  for (const queue::PublishResult& result : effects.published) {
    if (result.session != stamp.session) continue;
    const auto first = effects.refused.begin() + result.first_refused;
    session->line.Published({.number = result.number,
                             .refused = {first, first + result.refused},
                             .duplicates = result.duplicates});
  }
}

// ---- Messages -----------------------------------------------------------------------------------

void QueueLeader::SendDeliveries(const queue::Effects& effects) {
  for (const queue::GetResult& get : effects.gets) {
    LeaderSession* session = sessions_.Notify(get.session);
    if (session == nullptr) continue;
    GotResult got{
        .number = get.number, .found = get.found, .key = {}, .ready_left = get.ready_left};
    for (const queue::Delivery& delivery : effects.deliveries) {
      const bool its = delivery.consumer.session == get.session &&
                       delivery.consumer.number.IsNone() && !delivery.again;
      if (its && delivery.ranges > 0) got.key = effects.delivered[delivery.first_range].keys.first;
    }
    session->line.Got(got);
  }
  for (const queue::Delivery& delivery : effects.deliveries) {
    LeaderSession* session = sessions_.Notify(delivery.consumer.session);
    if (session == nullptr) continue;
    for (uint32_t i = 0; i < delivery.ranges; ++i) {
      session->line.Deliver(delivery.consumer.number, delivery.again,
                            effects.delivered[delivery.first_range + i], machine_->eras());
    }
  }
}

void QueueLeader::PassOnDeadLetters(const queue::Effects& effects) {
  if (sinks_.dead_letters == nullptr) return;
  for (const queue::DeadLetter& letter : effects.dead_letters) dead_letters_.Add(letter);
}

void QueueLeader::ReportUse(const queue::Command& command, const queue::Effects& effects) {
  if (sinks_.events == nullptr) return;
  if (effects.queue_expired) sinks_.events->OnQueueExpired(group_->group());
  if (effects.not_annotated > 0)
    sinks_.events->OnNotAnnotated(group_->group(), effects.not_annotated);
  if (effects.departures.delivery_limit > 0) {
    sinks_.events->OnDeliveryLimit(group_->group(), effects.departures.delivery_limit);
  }
  bool has_left = false;
  bool was_served = false;  // Otherwise the consumer has failed together with the former leader.
  for (const queue::ConsumerEvent& event : effects.consumers) {
    if (!event.IsEnd()) continue;
    vacancy_.reset();
    has_left |= !event.of_link;
    was_served |= !event.of_link && sessions_.Find(event.consumer.session) != nullptr;
  }
  if (!has_left || machine_->HasConsumers()) return;
  const auto* const cancel = std::get_if<queue::CancelConsumer>(&command);
  const bool has_failed =
      !was_served || std::ranges::any_of(effects.sessions, [](const queue::SessionEvent& event) {
        return event.kind == queue::SessionEventKind::kDetached ||
               event.kind == queue::SessionEventKind::kTimedOut;
      });
  if ((cancel != nullptr && cancel->is_interrupted) || (has_failed && Rules().awaits_consumers)) {
    WaitForConsumers(!was_served || unclaimed_at_ ? kPeriodsAfterFailover : 1);
  } else if (was_served) {
    sinks_.events->OnUnused(group_->group());
  }
}

// The time begins again, because clients may have been unable to use the queue.
void QueueLeader::ResumeWaitForConsumers() {
  if (!machine_->HasConsumers() && Rules().awaits_consumers)
    WaitForConsumers(kPeriodsAfterFailover);
}

absl::Duration QueueLeader::ConsumerWait() const {
  const auto timeout = static_cast<int64_t>(machine_->config().consumer_disconnected_timeout);
  return std::max(absl::Microseconds(timeout), absl::Seconds(1));
}

void QueueLeader::WaitForConsumers(int periods) {
  const bool is_endless = periods > 1 && Rules().keeps_messages;
  const raft::LogTime keeps_until =
      is_endless ? raft::LogTime(UINT64_MAX) : FromNow(ConsumerWait() * periods);
  vacancy_ = Vacancy{.check_at = FromNow(ConsumerWait()), .keeps_messages_until = keeps_until};
}

// Repeats the report, because the queue may be impossible to delete at the moment.
void QueueLeader::ReportIfAbandoned() {
  if (is_removed_ || machine_->HasConsumers()) return vacancy_.reset();
  vacancy_->check_at = FromNow(ConsumerWait());
  const bool was_cut_off = std::exchange(vacancy_->was_cut_off, Rules().is_cut_off);
  if (was_cut_off || vacancy_->was_cut_off) return;
  const queue::Counts counts = machine_->GetCounts();
  if (counts.total() + counts.delayed == 0 || vacancy_->keeps_messages_until <= group_->Clock())
    sinks_.events->OnUnused(group_->group());
}

void QueueLeader::AddClaims(base::IntervalSet* claims) const {
  sessions_.AddClaims(claims);
  const auto claim = [claims](queue::Position position) {
    claims->InsertRange(position.entry.value(), position.entry.value());
  };
  for (const queue::DeadLetter& letter : dead_letters_.letters()) claim(letter.position);
  for (const Peek& peek : peeks_) claim(peek.message.position);
  for (const queue::Discard& each : unread_discards_) claim(each.position);
}

bool QueueLeader::HasClaims() const {
  return !dead_letters_.empty() || !peeks_.empty() || !unread_discards_.empty() ||
         sessions_.HasClaims();
}

void QueueLeader::PumpDeadLetters() {
  if (dead_letters_.empty()) return;
  dead_letters_.set_room(nullptr);
  const auto has_room = [this] {
    if (sinks_.dead_letters->HasRoom(group_->group())) {
      dead_letter_retries_.Reset();
      return true;
    }
    if (retry_at_) return false;
    RetryAfter(dead_letter_retries_.Next());
    return false;
  };
  // Requested contents are passed on even if there is no room now. Otherwise the cache would drop
  // them, and they would be read again.
  size_t left = has_room() ? dead_letters_.size() : dead_letters_.requested();
  if (constexpr size_t kBatchMax = 16'384; left > kBatchMax) {
    left = kBatchMax;
    RetryAfter(config_.busy_retry);
  }
  std::vector<DeadLetterWithContent> ready;
  queue::ConfirmDeadLetters lost;
  for (; left > 0; --left) {
    const queue::DeadLetter& letter = dead_letters_.letters().front();
    const ContentReader::Found found = reader_.Find(raft::Index(letter.position.entry.value()));
    if (found.entry != nullptr && letter.position.slot < found.entry->slots()) {
      ready.push_back(
          {.letter = letter,
           .content = reader_.ContentOf(*found.entry, letter.position.slot, letter.annotations)});
    } else if (found.entry == nullptr && !found.gone) {
      dead_letters_.set_requested(std::max<size_t>(dead_letters_.requested(), 1));
      break;
    } else if (letter.confirm) {
      lost.confirmed.push_back({letter.key, letter.key});
    }
    dead_letters_.PassFirst();
  }
  if (!lost.confirmed.empty()) {  // They would keep their places in the window.
    Housekeep(lost);
    RetryAfter(config_.busy_retry);
  }
  if (!ready.empty()) sinks_.dead_letters->OnDeadLetters(group_->group(), ready);
  if (dead_letters_.empty()) return;
  RequestDeadLetters(has_room() ? config_.read_ahead_entries_max : dead_letters_.requested());
}

void QueueLeader::RequestDeadLetters(size_t letters_max) {
  letters_max = std::min(letters_max, dead_letters_.size());
  uint64_t bytes = 0;
  raft::Index previous;
  size_t requested = 0;
  for (; requested < letters_max; ++requested) {
    const raft::Index index(dead_letters_.letters()[requested].position.entry.value());
    if (std::exchange(previous, index) == index) continue;
    if (bytes >= config_.dead_letter_read_bytes_max) break;
    bytes += group_->EntryBytesMax(index);
    reader_.Find(index);
  }
  dead_letters_.set_requested(requested);
  // An entry that cannot be read must not keep the room of other queues.
  if (bytes > 0 && !reader_.HasFailed())
    dead_letters_.set_room(sinks_.dead_letters->Reserve(group_->group(), bytes));
}

void QueueLeader::OnRead(uint64_t tag, const absl::StatusOr<std::vector<raft::Entry>>& entries) {
  const auto is_live = [this](raft::Index index) {
    return !machine_->LivePositionsIn(queue::EntryIndex(index.value())).empty();
  };
  if (!reader_.OnRead(tag, entries, is_live)) return;
  sessions_.PumpWaiting(reader_);
  PumpDiscards();
  PumpDeadLetters();
  PumpPeeks();
}

// ---- Answers to requests and sessions ---------------------------------------------------------

void QueueLeader::Settle(raft::EntryId id, const queue::Command& command,
                         const queue::Effects& effects) {
  if (under_way_.empty() || under_way_.front().id.index > id.index) return;
  const UnderWay done = under_way_.front();
  under_way_.PopFront();
  if (std::holds_alternative<TickPart>(done.origin)) {
    tick_under_way_ = false;
  } else if (const auto* asker = std::get_if<Asker>(&done.origin)) {
    Answer(*asker, ResultOf(command, effects));
  }
}

}  // namespace warren::replication
