// Session: messages of the leader.
#include <algorithm>
#include <utility>

#include "replication/session/queue_entry.h"
#include "replication/session/session_impl.h"

namespace warren::replication {
namespace {

constexpr uint32_t kDamagedMax = 8;  // After this many consecutive refusals the session ends.

bool IsLost(const DeliveredMessage& message) {
  return message.failed >= DeliveredMessage::kDamaged;
}

}  // namespace

// A member that was asked before it became leader reports when it does. Without that, the session
// would notice late, since the delay between its attempts increases.
bool Session::Impl::IsInvited(NodeId from, const SessionMessage& message) const {
  const auto* refused = std::get_if<SessionRefused>(&message);
  const bool searches =
      state_ == State::kWaiting || (state_ == State::kAttaching && from != target_);
  return searches && refused != nullptr && refused->session == id_ &&
         refused->why == SessionRefusal::kAttachFirst && search_.IsMember(from);
}

void Session::Impl::OnMessage(NodeId from, SessionMessage&& message) {
  if (IsInvited(from, message)) return AttachTo(from);
  if (state_ == State::kEnded || state_ == State::kWaiting || from != target_) return;
  if (auto* outcome = std::get_if<Outcome>(&message)) {
    if (outcome->session == id_ && outcome->epoch == epoch_) OnOutcome(std::move(*outcome));
  } else if (const auto* refused = std::get_if<SessionRefused>(&message)) {
    if (refused->session == id_ && refused->epoch == epoch_) OnRefused(from, *refused);
  }
}

// ---- Refusals -----------------------------------------------------------------------------------

void Session::Impl::OnRefused(NodeId from, const SessionRefused& refused) {
  switch (refused.why) {
    case SessionRefusal::kNotLeader:
      // The member may not have noticed yet that its leader has failed. Do not wait for a suspected
      // leader.
      if (refused.leader.IsNone() || refused.leader == from || !host_->Trusts(refused.leader)) {
        AttachNext();
      } else {
        AttachAgain(refused.leader);
      }
      return;
    case SessionRefusal::kBusy:
      if (state_ == State::kAttaching) {
        AttachLater(from, std::max(refused.retry_after, attempts_.NextDelay(config_)));
      } else if (refused.number < next_send_ && refused.number >= commands_.first()) {
        next_send_ = refused.number;
        hold_until_ = host_->Now() + refused.retry_after;
        answer_.Stop();
      }
      return;
    case SessionRefusal::kGap:
      if (state_ != State::kAttached || refused.number >= next_send_) return;
      if (refused.number < commands_.first()) {
        AttachAgain(from);  // The leader expects a command that the session considers executed.
      } else {
        next_send_ = refused.number;
      }
      return;
    case SessionRefusal::kAttachFirst:
      if (state_ == State::kAttached) AttachAgain(from);
      return;
    case SessionRefusal::kGone:
      return OnQueueGone();
    case SessionRefusal::kDamaged:
      if (++damaged_ > kDamagedMax) {
        End(absl::InternalError(
            "the leader repeatedly received damaged messages from this session"));
      } else {
        AttachLater(from, attempts_.NextDelay(config_));
      }
      return;
  }
}

// ---- Outcomes -----------------------------------------------------------------------------------

void Session::Impl::OnOutcome(Outcome&& outcome) {
  if (outcome.sequence == 0) {  // Answers a failed attempt to attach.
    OnFate(outcome.fate, true);
    return;
  }
  if (outcome.sequence != attachment_.next_sequence ||
      (state_ == State::kAttaching) == outcome.attached.empty()) {
    if (outcome.sequence >= attachment_.next_sequence)
      AttachAgain(target_);  // An outcome was lost.
    return;
  }
  ++attachment_.next_sequence;
  damaged_ = 0;
  answer_.EndProbe();
  answer_.Stop();
  if (!outcome.attached.empty()) {
    OnAttached(outcome.attached.front());
  } else if (outcome.applied > commands_.applied() || !outcome.published.empty() ||
             !outcome.gets.empty()) {
    answer_.OnCommandExecuted();  // Deliveries alone do not show that the leader executes commands.
  }
  if (state_ != State::kAttached) return;
  if (HasGivenUp()) return OnFate(outcome.fate, false);
  for (const ConsumerNews& news : outcome.consumers) {
    // Settlements that the queue applied after the timeout had no effect, and these may be among
    // them.
    const bool timed_out = news.kind == queue::ConsumerEventKind::kTimedOut;
    BookedConsumer* const consumer = timed_out ? consumers_.Find(news.consumer) : nullptr;
    if (consumer != nullptr) consumers_.LoseAll(*consumer);
  }
  OnApplied(outcome.applied);
  for (const PublishAnswer& answer : outcome.published) OnPublished(answer);
  commands_.DropDone();
  for (const ConsumerNews& news : outcome.consumers) OnConsumer(news);
  for (const LostKeys& lost : outcome.lost) {
    consumers_.Lose(lost.consumer, lost.keys,
                    [&](queue::KeyRange keys) { events_.Lost(lost.consumer, keys); });
  }
  for (const GotResult& got : outcome.gets) OnGot(got);
  for (DeliveredMessages& delivered : outcome.deliveries) OnDelivered(std::move(delivered));
  if (outcome.fate != SessionEnd::kGoesOn) OnFate(outcome.fate, false);
  if (window_.is_awaited() && CanPublish()) {  // Not if the session has just ended.
    window_.set_awaited(false);
    events_.Room();
  }
}

void Session::Impl::OnFate(SessionEnd fate, bool attaching) {
  if (fate == SessionEnd::kGoesOn) return;
  if (fate == SessionEnd::kFenced) {
    AttachAgain(target_);  // Fenced by an own attempt that was abandoned.
  } else if (detaching_ || (IsClosing() && commands_.empty() && gets_.empty())) {
    End(absl::OkStatus());  // The session had already ended, and the answer was lost.
  } else if (attaching && !has_sent_) {
    End(absl::NotFoundError("the queue has been deleted"));
  } else {
    End(absl::AbortedError("the queue has ended the session, or has been deleted"));
  }
}

void Session::Impl::OnApplied(SessionNumber number) {
  if (number >= commands_.next()) return;
  commands_.Apply(number, [this](SessionNumber, UnresolvedCommand& command) {
    if (!command.settled.empty()) consumers_.Settled(command.settled);
  });
  CompleteCatchUps();
}

void Session::Impl::OnPublished(const PublishAnswer& answer) {
  const UnresolvedCommand* command = commands_.Find(answer.number);
  if (command == nullptr || !commands_.Answer(answer.number)) return;
  window_.Resolve(command->messages, command->bytes);
  const uint64_t first = command->first_message;
  uint32_t at = 0;
  const auto confirm = [&](uint32_t end) {
    if (end <= at) return;
    events_.Published({.first = PublishId(first + at), .last = PublishId(first + end - 1)});
    at = end;
  };
  for (const queue::RefusedMessage& refused : answer.refused) {
    if (refused.slot < at || refused.slot >= command->messages) continue;
    confirm(refused.slot);
    events_.Published({.first = PublishId(first + at),
                       .last = PublishId(first + at),
                       .kind = PublishOutcome::Kind::kRefused,
                       .reason = refused.reason});
    ++at;
  }
  confirm(command->messages);
}

void Session::Impl::OnConsumer(const ConsumerNews& news) {
  BookedConsumer* consumer = consumers_.Find(news.consumer);
  if (consumer == nullptr || news.consumer.IsNone()) return;
  switch (news.kind) {
    case queue::ConsumerEventKind::kAttached:
      if (std::exchange(consumer->attached, true)) return;
      break;
    case queue::ConsumerEventKind::kRefusedExclusive:
    case queue::ConsumerEventKind::kRefusedInUse:
    case queue::ConsumerEventKind::kCancelled:
      if (std::exchange(consumer->cancelled, true)) return;
      break;
    case queue::ConsumerEventKind::kTimedOut:
      consumer->cancelled = true;
      consumers_.LoseAll(*consumer);
      break;
    case queue::ConsumerEventKind::kActive:
      if (std::exchange(consumer->active, true)) return;
      break;
    case queue::ConsumerEventKind::kInactive:
      if (!std::exchange(consumer->active, false)) return;
      break;
    case queue::ConsumerEventKind::kDrained:
      consumer->drain = {};
      consumer->credit_left = 0;
      break;
  }
  consumers_.EraseIfIdle(news.consumer);
  events_.Consumer(news.consumer, news.kind);
}

// ---- Deliveries ---------------------------------------------------------------------------------

void Session::Impl::OnDelivered(DeliveredMessages&& delivered) {
  if (delivered.consumer.IsNone()) {
    for (DeliveredMessage& message : delivered.messages) {
      OnGotMessage(delivered.again, std::move(message));
    }
    return;
  }
  if (IsClosing()) return;  // The messages return to the queue when the session ends.
  if (consumers_.Find(delivered.consumer) == nullptr) {
    for (const DeliveredMessage& message : delivered.messages) {
      GiveBack(delivered.consumer, message.key);
    }
    return;
  }
  const bool again = delivered.again &&
                     !base::IsPlanted<SessionPlantedBug::kLeaseLostOnAttach>(config_.planted_bug);
  consumers_.Deliver(delivered.consumer, again, delivered.messages);
  if (std::ranges::any_of(delivered.messages, IsLost))
    RemoveLost(delivered.consumer, delivered.messages);
  if (delivered.messages.empty()) return;
  events_.Delivered(delivered.consumer, std::move(delivered.messages));
}

// Otherwise they would keep their places in the prefetch limit, or use up the credit.
void Session::Impl::RemoveLost(ConsumerNumber consumer, std::vector<DeliveredMessage>& messages) {
  const BookedConsumer* const booked = consumers_.Find(consumer);
  for (const DeliveredMessage& message : messages) {
    if (!IsLost(message)) continue;
    const bool is_counted = message.failed == DeliveredMessage::kDamaged;
    Settle({.consumer = consumer,
            .verdict = is_counted ? queue::Verdict::kDamaged : queue::Verdict::kSettle,
            .keys = {.first = message.key, .last = message.key},
            .not_before = {}});
  }
  SealSettles();
  const auto lost = static_cast<uint32_t>(std::erase_if(messages, IsLost));
  if (booked != nullptr && booked->drain == SessionNumber())
    GrantCredit(consumer, lost, /*drain=*/false);
}

// Returns a redelivered message that is not needed any more: for a consumer that was cancelled and
// held nothing according to the client, or for a Get whose outcome was reported as unknown.
void Session::Impl::GiveBack(ConsumerNumber consumer, OrderKey key) {
  settles_.list.push_back({.consumer = consumer,
                           .verdict = queue::Verdict::kReturn,
                           .keys = {.first = key, .last = key},
                           .not_before = {}});
}

void Session::Impl::OnGot(const GotResult& got) {
  const auto at = std::find_if(gets_.begin(), gets_.end(),
                               [&got](const PendingGet& get) { return get.number == got.number; });
  if (at == gets_.end()) return;
  at->result = got;
  if (got.found) return;
  events_.Got({.id = at->id,
               .kind = GetOutcome::Kind::kEmpty,
               .message = {},
               .ready_left = got.ready_left});
  gets_.erase(at);
}

void Session::Impl::OnGotMessage(bool again, DeliveredMessage&& message) {
  if (again) {
    std::vector<DeliveredMessage> one = {message};
    consumers_.Deliver(ConsumerNumber(), true, one);
    if (one.empty()) return;
  }
  const auto matches = [&](const PendingGet& get) {
    if (get.result.has_value() && get.result->key == message.key) return true;
    return again && get.again && !get.result.has_value();
  };
  const auto at = std::find_if(gets_.begin(), gets_.end(), matches);
  if (at == gets_.end()) {
    GiveBack(ConsumerNumber(), message.key);
    return;
  }
  if (!at->auto_settle && !again) {
    std::vector<DeliveredMessage> one = {message};
    consumers_.Deliver(ConsumerNumber(), false, one);
  }
  if (IsLost(message) && TakesCommands()) {
    std::vector<DeliveredMessage> one = {message};
    RemoveLost(ConsumerNumber(), one);
    PendingGet get = *at;
    gets_.erase(at);
    get.result.reset();
    get.again = false;
    get.number = AddCommand(queue::Get{
        .stamp = {}, .auto_settle = get.auto_settle, .ignores_consumers = get.ignores_consumers});
    return gets_.push_back(get);
  }
  events_.Got({.id = at->id,
               .kind = IsLost(message) ? GetOutcome::Kind::kEmpty : GetOutcome::Kind::kFound,
               .message = std::move(message),
               .ready_left = at->result ? at->result->ready_left : 0});
  gets_.erase(at);
}

}  // namespace warren::replication
