// Session: reconciles its state with that of the queue after attaching.
#include <algorithm>
#include <utility>

#include "replication/session/session_impl.h"

namespace warren::replication {
namespace {

const KnownConsumer* FindKnown(const AttachedSession& attached, ConsumerNumber number) {
  const auto at = std::ranges::find(attached.consumers, number, &KnownConsumer::consumer);
  return at == attached.consumers.end() ? nullptr : &*at;
}

}  // namespace

// Returns whether the queue's state of the session contradicts the results that the session has
// received. A node that was wiped repeats its ids, so the state may be that of an earlier session.
bool Session::Impl::IsAnother(const AttachedSession& attached) const {
  if (!has_sent_) return attached.number != SessionNumber();
  return attached.number >= commands_.next() || attached.number < commands_.applied();
}

void Session::Impl::OnAttached(const AttachedSession& attached) {
  state_ = State::kAttached;
  attachment_.epoch = epoch_;
  attempts_.OnAttached();
  if (HasGivenUp()) return;  // Flush() detaches it.
  if (IsAnother(attached)) {
    SendDetach();
    End(absl::DataLossError("the queue has lost results that it reported to this session"));
    return;
  }
  attachment_.began_at = attached.number;
  LoseEvicted(attached);
  OnApplied(attached.number);
  if (base::IsPlanted<SessionPlantedBug::kPublishAppliedTwice>(config_.planted_bug)) {
    PublishAgainUnderNewNumber(attached.number);
  }
  ReconcileGets(attached);
  ReconcileConsumers(attached);
  next_send_ = commands_.first();
}

// The queue may have applied their settlements after the eviction, without an effect. A consumer
// that the session has cancelled also disappears without an eviction.
void Session::Impl::LoseEvicted(const AttachedSession& attached) {
  for (const auto& [number, consumer] : consumers_.all()) {
    const bool was_cancelled =
        consumer.cancel != SessionNumber() && consumer.cancel <= attached.number;
    if (!number.IsNone() && !consumer.cancelled && !was_cancelled && !consumer.settling.empty() &&
        FindKnown(attached, number) == nullptr)
      consumers_.LoseAll(*consumers_.Find(number));
  }
}

void Session::Impl::ReconcileGets(const AttachedSession& attached) {
  const uint64_t unwanted = consumers_.Attached();
  uint64_t left = attached.got_again - std::min(attached.got_again, unwanted);
  // Messages that were found but had not arrived are among the redelivered ones.
  for (const bool found : {true, false}) {
    for (PendingGet& get : gets_) {
      if (get.number > attached.number || get.result.has_value() != found) continue;
      get.again = !get.auto_settle && left > 0;
      if (get.again) --left;
    }
  }
  std::erase_if(gets_, [&](const PendingGet& get) {
    if (get.number > attached.number || get.again) return false;
    events_.Got({.id = get.id, .kind = GetOutcome::Kind::kUnknown, .message = {}});
    return true;
  });
}

void Session::Impl::ReconcileConsumers(const AttachedSession& attached) {
  std::vector<ConsumerNumber> numbers;
  for (const auto& [number, consumer] : consumers_.all()) {
    if (!number.IsNone()) numbers.push_back(number);
  }
  for (const ConsumerNumber number : numbers)
    Reconcile(number, FindKnown(attached, number), attached.number);
}

void Session::Impl::Reconcile(ConsumerNumber number, const KnownConsumer* known,
                              SessionNumber applied) {
  using Kind = queue::ConsumerEventKind;
  const BookedConsumer consumer = *consumers_.Find(number);
  if (consumer.attach > applied || consumer.cancelled) return;
  const bool was_cancelled = consumer.cancel != SessionNumber() && consumer.cancel <= applied;
  if (known == nullptr) {
    // If the consumer was refused, the reason was another exclusive consumer, since the session
    // never reuses numbers.
    Kind kind = consumer.attached ? Kind::kTimedOut : Kind::kRefusedExclusive;
    if (was_cancelled) kind = Kind::kCancelled;
    OnConsumer({.consumer = number, .kind = kind});
    return;
  }
  OnConsumer({.consumer = number, .kind = Kind::kAttached});
  if (known->cancelled) {
    OnConsumer({.consumer = number, .kind = Kind::kCancelled});
    return;
  }
  OnConsumer({.consumer = number, .kind = known->active ? Kind::kActive : Kind::kInactive});
  // The answer to a drain was lost, and its messages may still come again. The answer to another
  // drain follows them.
  if (consumer.drain != SessionNumber() && consumer.drain <= applied)
    return GrantCredit(number, 0, /*drain=*/true);
  RepairCredit(number, *known);
}

// Messages to a consumer with auto_settle that did not arrive are lost, as requested. The credit
// that they used is granted again.
void Session::Impl::RepairCredit(ConsumerNumber number, const KnownConsumer& known) {
  const BookedConsumer* consumer = consumers_.Find(number);
  if (consumer == nullptr || !consumer->auto_settle || consumer->prefetch > 0) return;
  uint64_t expected = known.credit;
  for (SessionNumber at = commands_.applied() + 1; at < commands_.next(); at = at + 1) {
    const UnresolvedCommand* command = commands_.Find(at);
    if (command != nullptr && command->consumer == number) expected += command->credit;
  }
  if (consumer->credit_left <= expected || IsClosing()) return;
  const uint64_t lost = std::min<uint64_t>(consumer->credit_left - expected, UINT32_MAX);
  UnresolvedCommand command;
  command.consumer = number;
  command.credit = static_cast<uint32_t>(lost);
  AddCommand(
      queue::GrantCredit{
          .stamp = {}, .consumer = number, .credit = static_cast<uint32_t>(lost), .drain = false},
      std::move(command));
}

// The planted bug.
void Session::Impl::PublishAgainUnderNewNumber(SessionNumber applied) {
  for (SessionNumber at = commands_.first(); at <= applied; at = at + 1) {
    const UnresolvedCommand* command = commands_.Find(at);
    if (command == nullptr || !command->IsPublish() || command->answered) continue;
    UnresolvedCommand moved = *command;
    commands_.Answer(at);
    moved.epoch = {};
    moved.answered = false;
    commands_.Push(std::move(moved));
  }
  commands_.DropDone();
}

}  // namespace warren::replication
