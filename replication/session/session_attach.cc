// Session: finding the leader, attaching, losing the leader, and ending.
#include <algorithm>
#include <optional>
#include <utility>

#include "replication/session/queue_entry.h"
#include "replication/session/session_impl.h"

namespace warren::replication {
namespace {

// Number of hints that are followed immediately. Later ones are delayed like other attempts.
constexpr uint32_t kImmediateAttempts = 4;
// With the default answer_timeout, the last probe ends 30 s after the command was sent.
constexpr uint32_t kProbesMax = 3;

}  // namespace

void Session::Impl::Start() {
  attempts_.BeginSearch(host_->Now());
  AttachTo(search_.Next(NodeId()));
}

void Session::Impl::Search(State state) {
  if (state_ == State::kAttached) attempts_.BeginSearch(host_->Now());
  state_ = state;
}

// Starts a new epoch, so that commands that another leader may still process cannot be mistaken for
// new ones. The attachment contains the messages that the session holds now. Later deliveries of an
// old leader belong to the previous epoch and are ignored.
void Session::Impl::AttachTo(NodeId target) {
  Search(State::kAttaching);
  target_ = target;
  epoch_ = epoch_ + 1;
  attachment_.next_sequence = 1;
  detaching_ = false;
  answer_.EndProbe();
  answer_.Stop();
  hold_until_.reset();
  attempts_.OnAttempt(config_, host_->Now());
  queue::AttachSession attach{.session = id_, .epoch = epoch_, .held = {}};
  if (!base::IsPlanted<SessionPlantedBug::kLeaseLostOnAttach>(config_.planted_bug)) {
    attach.held = consumers_.Present();
  }
  host_->Send(target_, group_,
              SessionCommand{.session = id_,
                             .epoch = epoch_,
                             .number = {},
                             .again = false,
                             .shard = host_->shard(),
                             .payload = has_sent_ ? PackTakeUp(attach, attachment_.epoch)
                                                  : PackCommand(attach)});
}

void Session::Impl::AttachLater(NodeId target, absl::Duration delay) {
  Search(State::kWaiting);
  target_ = target;
  answer_.Stop();
  hold_until_.reset();
  attempts_.WaitUntil(host_->Now() + delay);
}

void Session::Impl::AttachNext() {
  const NodeId next = search_.Next(target_);
  if (HasGivenUp() && host_->IsRemoved(next)) {
    return End(absl::UnavailableError("the queue's node was removed from the cluster"));
  }
  if (attempts_.count() == 0) {
    AttachTo(next);
  } else {
    AttachLater(next, attempts_.NextDelay(config_));
  }
}

void Session::Impl::AttachAgain(NodeId target) {
  if (attempts_.count() < kImmediateAttempts) {
    AttachTo(target);
  } else {
    AttachLater(target, attempts_.NextDelay(config_));
  }
}

// A new epoch loses the messages that the queue settles when it delivers them, if the pending
// commands cause such deliveries. So the session first repeats its last command. A leader that only
// waits for its disk answers with an empty outcome, and gets more time.
bool Session::Impl::Probe() {
  const auto settles = [](const auto& each) {
    return each.second.auto_settle && !each.second.cancelled;
  };
  const bool awaits_get = std::ranges::any_of(gets_, &PendingGet::auto_settle);
  const bool may_lose = awaits_get || std::ranges::any_of(consumers_.all(), settles);
  if (!may_lose || answer_.silences() > kProbesMax) return false;
  answer_.Stop();
  const SessionNumber last = next_send_ - 1;
  // Nothing is left to repeat. The leader has executed the Get, and is reading its message.
  if (last <= commands_.applied()) return awaits_get;
  if (!answer_.BeginProbe()) return false;
  SendOne(last, *commands_.Find(last));
  return true;
}

void Session::Impl::OnNode(NodeId node, NodeNews news) {
  if (state_ == State::kEnded) return;
  // The returning node may be the leader or know it, so there is no reason to wait.
  if (news == NodeNews::kTrusted && state_ != State::kAttached && search_.IsMember(node)) {
    attempts_.Hurry();
    return AttachTo(node);
  }
  if (node != target_) return;
  switch (news) {
    case NodeNews::kSuspected:
      attempts_.Hurry();  // A new leader will be elected soon.
      AttachNext();
      return;
    case NodeNews::kBroken:
    case NodeNews::kRestarted:
      AttachAgain(node);
      return;
    case NodeNews::kTrusted:
      return;
  }
}

std::optional<base::MonotonicTime> Session::Impl::NextDeadline() const {
  switch (state_) {
    case State::kWaiting:
    case State::kAttaching:
      return attempts_.deadline();
    case State::kAttached:
      return base::Earliest({hold_until_, answer_.deadline(),
                             commands_.open_settles() == 0 ? settles_.due : std::nullopt,
                             commands_.open_publishes() == 0 ? batch_.due() : std::nullopt});
    case State::kEnded:
      return std::nullopt;
  }
  return std::nullopt;
}

void Session::Impl::Advance() {
  const base::MonotonicTime now = host_->Now();
  switch (state_) {
    case State::kWaiting:
      if (now >= attempts_.deadline()) AttachTo(target_);
      return;
    case State::kAttaching:
      if (now < attempts_.deadline()) return;
      // Each attempt makes the answer to the previous one worthless. The silence of a suspected
      // node says nothing about the time that an answer needs.
      if (host_->Trusts(target_)) attempts_.OnTimeout();
      AttachNext();
      return;
    case State::kAttached:
      if (hold_until_ && now >= *hold_until_) Flush();
      if (answer_.CountSilence(now) && !Probe()) AttachNext();
      return;
    case State::kEnded:
      return;
  }
}

// Attaches once more when a leader is available, and detaches immediately.
void Session::Impl::GiveUp() {
  if (state_ == State::kEnded || HasGivenUp()) return;
  ending_ = Ending::kGivenUp;
  FailUnanswered(queue::Refusal::kNone);
  next_send_ = commands_.first();
  consumers_ = {};
  events_.Ended(absl::UnavailableError("the queue's leader cannot be reached"));
}

void Session::Impl::OnQueueGone() { End(absl::NotFoundError("the queue has been deleted")); }

void Session::Impl::End(const absl::Status& why) {
  if (state_ == State::kEnded) return;
  state_ = State::kEnded;
  FailUnanswered(absl::IsNotFound(why) ? queue::Refusal::kRemoved : queue::Refusal::kNone);
  events_.Ended(why);
}

// Reports the outcome of unanswered commands: messages are refused for this reason; without a
// reason, and for other commands, the outcome is unknown.
void Session::Impl::FailUnanswered(queue::Refusal reason) {
  const auto kind = reason == queue::Refusal::kNone ? PublishOutcome::Kind::kUnknown
                                                    : PublishOutcome::Kind::kRefused;
  const auto tell = [&](uint64_t first, uint64_t count) {
    events_.Published({.first = PublishId(first),
                       .last = PublishId(first + count - 1),
                       .kind = kind,
                       .reason = reason});
  };
  for (SessionNumber at = commands_.first(); at < commands_.next(); at = at + 1) {
    const UnresolvedCommand& command = *commands_.Find(at);
    if (command.IsPublish() && !command.answered) tell(command.first_message, command.messages);
  }
  if (batch_.size() > 0) {
    tell(window_.last().value() - batch_.size() + 1, batch_.size());
  }
  for (const PendingGet& get : gets_) {
    events_.Got({.id = get.id, .kind = GetOutcome::Kind::kUnknown, .message = {}});
  }
  gets_.clear();
  batch_.Clear();
  settles_.list.clear();
  commands_ = {};
  CompleteCatchUps();
}

}  // namespace warren::replication
