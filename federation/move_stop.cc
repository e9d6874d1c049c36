#include "federation/move_stop.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace warren::federation {
namespace {

// How often the link looks at the source: while messages move, and otherwise.
constexpr absl::Duration kLookPauseMin = absl::Milliseconds(20);
constexpr absl::Duration kLookPauseMax = absl::Milliseconds(500);
// How long the link waits for its lock or its next confirm, and for a successor.
constexpr absl::Duration kStallMax = absl::Seconds(10);
constexpr absl::Duration kSuccessorWaitMax = absl::Minutes(5);
// A run that waits for an even older one must return its messages before the next one subscribes,
// which another node does after two seconds.
constexpr absl::Duration kFollowerWaitMax = absl::Seconds(1);
// The same holds for a run that waits for deliveries, because it has no lock yet.
constexpr absl::Duration kDeliveryWaitMax = kFollowerWaitMax;
// The link relies on a count of the source's messages for so long.
constexpr absl::Duration kRestCountAgeMax = absl::Seconds(1);
constexpr absl::Duration kLocalLookPause = absl::Seconds(1);
// It waits so long for a cluster that does not tell whether its queue still exists, and for the
// return of a deleted queue.
constexpr absl::Duration kLocalLookTimeout = absl::Seconds(3);

}  // namespace

MoveStop::MoveStop(Link link, base::Callback<void()> done)
    : link_(std::move(link)),
      run_(link_.run),
      begun_at_(run_->Now()),
      done_(std::move(done)),
      look_pause_(kLookPauseMin) {}

void MoveStop::Begin(bool could_drop) {
  awaits_deliveries_ = !could_drop && !MustTakeRest();
  awaits_deliveries_ ? AwaitDeliveries() : BeginHandover(could_drop);
}

void MoveStop::BeginHandover(bool could_drop) {
  const bool is_last = MustTakeRest() && link_.hold->is_last();
  keeps_taking_ = could_drop && is_last && !source().Polls();
  awaits_successor_ = MustTakeRest() ? !is_last || keeps_taking_ : could_drop;
  if (!awaits_successor_ && !MustTakeRest()) awaits_successor_ = has_cancelled_ = true;
  moved_at_ = begun_at_;
  link_.transfer->OnHandover();
  link_.handover->Lock();
  link_.handover->Tick();
  awaits_successor_ ? AwaitSuccessor() : EndWaitForSuccessor();
}

void MoveStop::OnWake() {
  if (done_ == nullptr) return;
  if (awaits_deliveries_) return AwaitDeliveries();
  awaits_successor_ ? AwaitSuccessor() : TakeRest();
}

void MoveStop::OnMoved() {
  moved_at_ = run_->Now();
  look_pause_ = kLookPauseMin;
}

// Even an empty queue must stay while its consumer is here: its bindings end with it, and its
// publishers would not notice. `finish` drains only when RabbitMQ has no clients. A reversed link
// would take the hold for a consumer and move messages in a circle, so `back` refuses instead.
bool MoveStop::OnSuccessor(links::Successor successor) {
  const auto* const next = dynamic_cast<const QueueLinkData*>(successor.data);
  const Upstream& upstream = data().upstream;
  may_have_publishers_ = next != nullptr && next->upstream.move == upstream.move &&
                         !next->upstream.drains && !upstream.drains;
  const bool may_start = may_have_publishers_ && !link_.handover->IsLocking();
  can_be_followed_ = may_have_publishers_ && !next->upstream.is_paused && successor.has_node;
  if (awaits_deliveries_) return false;
  if (awaits_successor_) {  // A second successor could overtake the first.
    const Handover& handover = *link_.handover;
    return may_start && handover.is_locked() && handover.has_looked() && !handover.HasSuccessor();
  }
  return may_start && (is_consumed_here_ == true || (can_be_followed_ && HasMovedAllTaken()));
}

std::string MoveStop::WhyLingering() const {
  if (done_ == nullptr) return "";
  if (awaits_deliveries_) return "has not stopped yet, because messages may be on their way to it";
  if (awaits_successor_ && has_cancelled_ && MustNotReturn()) {
    return absl::StrCat(
        "has not stopped yet, because its last messages are near their delivery limit in "
        "RabbitMQ. If they do not move, ",
        HoldsOnlyRefused() ? "remove the reason for their refusal by" : "make room in",
        " the queue '", data().object, "'");
  }
  if (awaits_successor_ && has_cancelled_ && WaitsForRoomBeforeSuccessor()) {
    return absl::StrCat(
        "has not stopped yet, because its last messages must precede those of the "
        "next link: make room in the queue '",
        data().object, "'");
  }
  if (awaits_successor_ || (ExpectsSuccessor() && HasMovedAllTaken())) {
    return absl::StrCat("waits for the next link, because the queue '", link_.source_queue,
                        "' could lose messages meanwhile");
  }
  if (!MustTakeRest()) return "";
  return absl::StrCat(
      "has not stopped yet, because RabbitMQ would delete the auto-delete queue '",
      link_.source_queue,
      MustKeepEmptyQueue() && is_consumed_here_ == true
          ? "', which has a consumer here. It ends when another link or a consumer there keeps the "
            "queue"
          : "' with its messages. If they do not move, make room here, start a consumer there, or "
            "delete the queue there");
}

// ---- Waiting for deliveries ---------------------------------------------------------------------

// Two returns are left for failures.
bool MoveStop::IsNearDeliveryLimit() const {
  const int64_t limit = source().options().delivery_limit;
  return !run_->memory().near_limit.empty() ||
         (source().CountsReturns() && run_->memory().most_returns >= limit - 2);
}

// Closing the connection would return these messages unseen, even those without a return left.
bool MoveStop::ExpectsDeliveries() const {
  return source().CountsReturns() && unwanted_at_ &&
         run_->Now() < *unwanted_at_ + kDeliveryWaitMax &&
         (source().is_changing() || (source().is_consuming() && !is_quiet_));
}

void MoveStop::LookForDeliveries() {
  if (link_.source_commands->is_busy() || source().is_changing()) return;
  link_.source_commands->FindQueue(
      link_.source_queue, [this, taken = source().taken()](const auto& queue) {
        // A consumer that waits in line gets none of the ready messages.
        const bool has_more =
            queue.ok() && queue->messages > 0 && !data().queue->config.single_active_consumer;
        is_quiet_ = taken == source().taken() && !has_more;
        if (is_quiet_) run_->WakeAt(run_->Now());
      });
}

void MoveStop::AwaitDeliveries() {
  if (source().CountsReturns()) link_.transfer->SetWanted(false);
  // No successor can overtake a run without messages, so that one waits longer for a slow source.
  const base::MonotonicTime now = run_->Now();
  if (!unwanted_at_ || (source().IsIdle() && now < begun_at_ + kStallMax)) unwanted_at_ = now;
  if (IsNearDeliveryLimit()) {
    awaits_deliveries_ = false;
    return BeginHandover(false);
  }
  if (!ExpectsDeliveries()) return std::exchange(done_, nullptr)();
  LookForDeliveries();
  run_->WakeAt(now + kLookPauseMin);
}

// ---- Waiting for the successor ------------------------------------------------------------------

bool MoveStop::ExpectsSuccessor() const {
  return can_be_followed_ && run_->Now() < begun_at_ + kSuccessorWaitMax;
}

bool MoveStop::HasMovedAllTaken() const {
  return !source().is_consuming() && !source().is_changing() && source().IsIdle();
}

bool MoveStop::HoldsOnlyRefused() const {
  links::LinkStatus status;
  link_.transfer->Describe(&status);
  return status.isolated_messages > 0 && status.held_messages == status.isolated_messages;
}

// While returns are left, the link waits only for room that is likely to come. After `abort`, only
// the next link would make room.
bool MoveStop::MustNotReturn() const {
  // This includes the copy of a message that an earlier attempt has lost.
  const bool holds_any = !run_->memory().near_limit.empty();
  if (!was_near_limit_ || (!holds_any && HasMovedAllTaken())) return false;
  if (run_->Now() < begun_at_ + kStallMax) return true;
  if (link_.has_lost_destination() || !holds_any) return false;
  return run_->memory().near_limit.last_copies() > 0 ||
         (may_have_publishers_ && !HoldsOnlyRefused());
}

// The source would return the messages of this run behind those that the successor has.
void MoveStop::AwaitSuccessor() {
  const base::MonotonicTime now = run_->Now();
  Handover& handover = *link_.handover;
  if (link_.hold != nullptr) link_.hold->Tick();
  // Without the lock, a successor does not wait, and does not announce itself.
  const bool lacks_lock =
      !handover.is_locked() &&
      (!handover.IsLocking() || now > begun_at_ + kStallMax ||
       (handover.FollowsOldRun() && handover.TimeAsFollower() > kFollowerWaitMax));
  const bool is_useless = link_.has_lost_destination() && !MustTakeRest();
  const bool must_cancel =
      handover.HasSuccessor() || !ExpectsSuccessor() || lacks_lock || is_useless;
  is_overtaken_ = is_overtaken_ || handover.HasSubscribedSuccessor();
  if (!has_cancelled_ || WaitsForRoomBeforeSuccessor()) moved_at_ = now;
  if (must_cancel && !std::exchange(has_cancelled_, true)) look_pause_ = kLookPauseMin;
  const bool is_stuck = now > begun_at_ + kStallMax && HoldsOnlyRefused();
  // Otherwise a consumer that is never idle would go on taking messages.
  if (is_overtaken_ || (has_cancelled_ && is_stuck && MustNotReturn()))
    link_.transfer->OnOvertaken();
  link_.transfer->SetWanted(!has_cancelled_ && (keeps_taking_ || link_.has_demand()));
  if (has_cancelled_ && !unwanted_at_) unwanted_at_ = now;
  was_near_limit_ = was_near_limit_ || IsNearDeliveryLimit();
  if (MustNotReturn() && handover.FollowsOldRun()) handover.Announce();  // It needs its turn.
  const bool is_stalled = now > moved_at_ + kStallMax || is_stuck;
  const bool is_done = has_cancelled_ && !MustNotReturn() && !ExpectsDeliveries() &&
                       (HasMovedAllTaken() || !may_have_publishers_ || lacks_lock ||
                        link_.has_lost_destination() || is_stalled);
  if (is_done || (link_.hold != nullptr && link_.hold->is_last() && !keeps_taking_))
    return EndWaitForSuccessor();
  run_->WakeAt(now + look_pause_);
  look_pause_ = std::min(4 * look_pause_, kLookPauseMax);
  if (ExpectsDeliveries()) return LookForDeliveries();
  if (!has_cancelled_ || handover.HasSuccessor()) LookForSuccessor();
}

// The successor has newer messages, and could not move them either. Messages that the destination
// has refused for their content have lost their place already.
bool MoveStop::WaitsForRoomBeforeSuccessor() const {
  // A blocked destination would store the messages of a closed connection later, a second time.
  const bool is_blocked = run_->IsBlocked(links::End::kDestination);
  if (!can_be_followed_ || !(is_overtaken_ || (is_blocked && link_.handover->HasSuccessor())))
    return false;
  links::LinkStatus status;
  link_.transfer->Describe(&status);
  return status.held_messages > status.isolated_messages &&
         (!link_.transfer->AwaitsAnswers() || is_blocked);
}

// A quorum queue of RabbitMQ does not count the consumers that wait to become active.
void MoveStop::LookForSuccessor() {
  if (link_.source_commands->is_busy() || source().is_changing()) return;
  const bool consumes = source().is_consuming();
  link_.source_commands->FindQueue(link_.source_queue, [this, consumes](const auto& queue) {
    if (source().is_changing() || source().is_consuming() != consumes) return;
    const uint32_t others =
        queue.ok() && queue->consumers > 0 ? queue->consumers - (consumes ? 1 : 0) : 0;
    if (!queue.ok()) has_cancelled_ = true;
    // The successor's hold comes before it is ready. Any other consumer takes the messages.
    link_.handover->LookForSuccessor(
        others, data().queue->config.single_active_consumer || (queue.ok() && queue->messages > 0),
        absl::Seconds(link_.hold != nullptr ? 30 : 1));
  });
}

void MoveStop::EndWaitForSuccessor() {
  awaits_successor_ = false;
  if (!MustTakeRest()) return std::exchange(done_, nullptr)();
  // The successor's hold keeps the queue.
  if (link_.handover->HasSuccessor()) release_at_ = run_->Now();
  link_.transfer->SetQueueKept(false);
  TakeRest();
}

// ---- Taking the rest ----------------------------------------------------------------------------

// Its consumer may be reconnecting.
bool MoveStop::MustKeepEmptyQueue() const {
  return ExpectsSuccessor() || (may_have_publishers_ && is_consumed_here_ != false);
}

void MoveStop::TakeRest() {
  const base::MonotonicTime now = run_->Now();
  Handover& handover = *link_.handover;
  const bool has_all = taken_at_end_ && source().taken() >= *taken_at_end_;
  const bool has_moved_all = has_all && source().IsIdle();
  const bool is_empty = has_moved_all && now - counted_at_ <= kRestCountAgeMax;
  const bool is_safe = !MustTakeRest() || (is_empty && !MustKeepEmptyQueue());
  const bool has_waited = now - begun_at_ > kLocalLookTimeout;
  // A consumer that reconnects declares a deleted queue again.
  if (ExpectsSuccessor()) expected_at_ = now;
  const bool is_gone = has_waited && now - expected_at_ > kLocalLookTimeout;
  if (has_ended_here_ ? is_gone || !MustTakeRest()
                      : is_safe && (!link_.local_commands->is_busy() || has_waited)) {
    // A temporary queue of an application.
    if (is_safe && has_ended_here_) link_.tally->ForgetDeclaration();
    return std::exchange(done_, nullptr)();
  }
  if (has_moved_all && !is_safe) taken_at_end_.reset();  // More may have arrived.
  const bool has_others = release_at_.has_value();
  if (has_others && HasMovedAllTaken()) handover.Unlock();
  if (handover.FollowsOldRun()) handover.Announce();
  link_.transfer->SetWanted(handover.HasTurn() && !is_safe && !has_others && taken_at_end_ &&
                            !has_all);
  run_->WakeAt(now + kLookPauseMin);
  if (MustTakeRest()) CountRest();
}

// The other consumer can be the hold of a run that stops too. The earlier run has waited for it,
// and leaves first. The later one sees it from the start, so it waits longer, and is then alone.
bool MoveStop::ShouldRelease(bool has_others) {
  constexpr absl::Duration kWait = absl::Seconds(1);
  const base::MonotonicTime now = run_->Now();
  if (!has_others) {
    if (release_at_) link_.handover->Lock();
    was_alone_ = true;
    release_at_.reset();
  } else if (!release_at_) {
    // With a single active consumer, the next run takes nothing until it is alone.
    const bool hurries = was_alone_ && data().queue->config.single_active_consumer;
    release_at_ = now + (hurries ? kWait / 10 : was_alone_ ? kWait : 2 * kWait);
  }
  return release_at_ && now >= *release_at_;
}

void MoveStop::CountRest() {
  if (!link_.local_commands->is_busy() && run_->Now() >= next_local_look_) {
    next_local_look_ = run_->Now() + kLocalLookPause;
    link_.local_commands->FindQueue(data().object, [this](const auto& queue) {
      // A queue whose node is down is not found either.
      has_ended_here_ = absl::IsNotFound(queue.status()) && !data().has_namesake(*data().queue);
      if (queue.ok() || has_ended_here_) is_consumed_here_ = queue.ok() && queue->consumers > 0;
    });
  }
  link_.hold->Tick();
  link_.hold->Look([this](const QueueHold::Count& count) {
    if (ShouldRelease(count.has_others)) return link_.hold->Release();
    if (count.has_others) return;  // The messages stay for that consumer.
    if (taken_at_end_ && count.messages > 0) return;
    // The answers to basic.get that are on their way are in neither count.
    taken_at_end_ =
        count.messages == 0 ? 0 : source().taken() + source().options().prefetch + count.messages;
    counted_at_ = run_->Now();
  });
}

}  // namespace warren::federation
