// Session: finding the leader, attaching, losing the leader, and ending.
#include <algorithm>
#include <initializer_list>
#include <optional>
#include <utility>

#include "replication/session/queue_entry.h"
#include "replication/session/session_impl.h"

namespace warren::replication {
namespace {

// Number of hints that are followed immediately. Later ones are delayed like other attempts.
constexpr uint32_t kImmediateAttempts = 4;
// Maximum number of doublings of the timeout of an attempt.
constexpr uint32_t kTimeoutDoublings = 10;
// With the default answer_timeout, the last probe ends 30 s after the command was sent.
constexpr uint32_t kProbesMax = 3;

std::optional<base::MonotonicTime> Earliest(
    std::initializer_list<std::optional<base::MonotonicTime>> times) {
  std::optional<base::MonotonicTime> earliest;
  for (const auto& time : times) {
    if (time && (!earliest || *time < *earliest)) earliest = time;
  }
  return earliest;
}

}  // namespace

void Session::Impl::Start() {
  searching_since_ = host_->Now();
  AttachTo(search_.Next(NodeId()));
}

void Session::Impl::Search(State state) {
  if (state_ == State::kAttached) searching_since_ = host_->Now();
  state_ = state;
}

absl::Duration Session::Impl::Delay() const {
  absl::Duration delay = config_.retry_min;
  for (uint32_t i = 1; i < attempts_ && delay < config_.retry_max; ++i) delay *= 2;
  return std::min(delay, config_.retry_max);
}

// Starts a new epoch, so that commands that another leader may still process cannot be mistaken for
// new ones. The attachment contains the messages that the session holds now. Later deliveries of an
// old leader belong to the previous epoch and are ignored.
void Session::Impl::AttachTo(NodeId target) {
  Search(State::kAttaching);
  target_ = target;
  epoch_ = epoch_ + 1;
  next_sequence_ = 1;
  detaching_ = is_probing_ = false;
  owed_until_.reset();
  hold_until_.reset();
  const uint32_t doublings = std::min(attach_timeouts_, kTimeoutDoublings);
  deadline_ = host_->Now() + config_.attach_timeout * (1 << doublings);
  ++attempts_;
  queue::AttachSession attach{.session = id_, .epoch = epoch_, .held = {}};
  if (!base::IsPlanted<SessionPlantedBug::kLeaseLostOnAttach>(config_.planted_bug)) {
    attach.held = consumers_.Present();
  }
  host_->Send(
      target_, group_,
      SessionCommand{.session = id_,
                     .epoch = epoch_,
                     .number = {},
                     .again = false,
                     .shard = host_->shard(),
                     .payload = has_sent_ ? PackTakeUp(attach, known_) : PackCommand(attach)});
}

void Session::Impl::AttachLater(NodeId target, absl::Duration delay) {
  Search(State::kWaiting);
  target_ = target;
  owed_until_.reset();
  hold_until_.reset();
  deadline_ = host_->Now() + delay;
}

void Session::Impl::AttachNext() {
  const NodeId next = search_.Next(target_);
  if (given_up_ && host_->IsRemoved(next)) {
    return End(absl::UnavailableError("the queue's node was removed from the cluster"));
  }
  if (attempts_ == 0) {
    AttachTo(next);
  } else {
    AttachLater(next, Delay());
  }
}

void Session::Impl::AttachAgain(NodeId target) {
  if (attempts_ < kImmediateAttempts) {
    AttachTo(target);
  } else {
    AttachLater(target, Delay());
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
  if (!may_lose || silences_ > kProbesMax) return false;
  owed_until_.reset();
  const SessionNumber last = next_send_ - 1;
  // Nothing is left to repeat. The leader has executed the Get, and is reading its message.
  if (last <= commands_.applied()) return awaits_get;
  if (std::exchange(is_probing_, true)) return false;
  SendOne(last, *commands_.Find(last));
  return true;
}

void Session::Impl::OnNode(NodeId node, NodeNews news) {
  if (state_ == State::kEnded) return;
  // The returning node may be the leader or know it, so there is no reason to wait.
  if (news == NodeNews::kTrusted && state_ != State::kAttached && search_.IsMember(node)) {
    attempts_ = 0;
    return AttachTo(node);
  }
  if (node != target_) return;
  switch (news) {
    case NodeNews::kSuspected:
      attempts_ = 0;  // A new leader will be elected soon.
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
      return deadline_;
    case State::kAttached:
      return Earliest({hold_until_, owed_until_,
                       commands_.open_settles() == 0 ? settle_by_ : std::nullopt,
                       commands_.open_publishes() == 0 ? batch_due_ : std::nullopt});
    case State::kEnded:
      return std::nullopt;
  }
  return std::nullopt;
}

void Session::Impl::Advance() {
  const base::MonotonicTime now = host_->Now();
  switch (state_) {
    case State::kWaiting:
      if (now >= deadline_) AttachTo(target_);
      return;
    case State::kAttaching:
      if (now < deadline_) return;
      // Each attempt makes the answer to the previous one worthless. The silence of a suspected
      // node says nothing about the time that an answer needs.
      if (host_->Trusts(target_)) ++attach_timeouts_;
      AttachNext();
      return;
    case State::kAttached:
      if (hold_until_ && now >= *hold_until_) Flush();
      if (owed_until_ && now >= *owed_until_) {
        ++silences_;
        if (!Probe()) AttachNext();
      }
      return;
    case State::kEnded:
      return;
  }
}

// Attaches once more when a leader is available, and detaches immediately.
void Session::Impl::GiveUp() {
  if (state_ == State::kEnded || given_up_) return;
  given_up_ = true;
  closing_ = true;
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
  if (!contents_.empty()) {
    tell(last_publish_.value() - contents_.size() + 1, contents_.size());
  }
  for (const PendingGet& get : gets_) {
    events_.Got({.id = get.id, .kind = GetOutcome::Kind::kUnknown, .message = {}});
  }
  gets_.clear();
  contents_.clear();
  batch_ = queue::Publish();
  settles_.clear();
  commands_ = {};
  CompleteCatchUps();
}

}  // namespace warren::replication
