#include "federation/handover.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/client/error.h"
#include "cluster/parameters/migration.h"

namespace warren::federation {
namespace {

constexpr absl::Duration kAnswerTimeMax = absl::Seconds(1);

bool IsLockedByAnother(const absl::Status& status) {
  const std::optional<amqp::ReplyError> refusal = amqp::client::ReplyErrorOf(status);
  return refusal && refusal->code == amqp::ReplyCode::kResourceLocked;
}

}  // namespace

Handover::Handover(links::LinkRun* run, links::End remote) : run_(run), commands_(run, remote) {
  if (remote == links::End::kSource) spare_commands_.emplace(run, links::End::kRefusedQueue);
}

int64_t Handover::Priority() const {
  const auto ticks = static_cast<uint64_t>(absl::ToUnixMillis(run_->WallNow())) / 10;
  return int64_t{INT32_MIN} + 1 + static_cast<int64_t>(ticks % (1 << 30));
}

amqp::client::QueueSpec Handover::QueueFor(const char* purpose) const {
  amqp::client::QueueSpec queue(absl::StrCat(std::string(cluster::kMigrationParameter),
                                             "-handover-", run_->identity(), "-", purpose));
  queue.durable = false;
  queue.exclusive = true;
  queue.arguments = {{"x-queue-type", "classic"}};
  return queue;
}

void Handover::Tick() {
  if (commands_.is_busy()) {
    const bool is_unread = FollowsOldRun() && run_->Now() > idle_at_ + kAnswerTimeMax;
    if (is_unread && spare_commands_ && !spare_commands_->is_busy() && run_->Now() >= next_attempt_)
      TryLock(&*spare_commands_, true);
    return;
  }
  idle_at_ = run_->Now();
  const auto go_on = [this](const auto&) { Tick(); };
  if (has_sign_ != (is_announced_ && !HasTurn())) {
    has_sign_ = !has_sign_;
    return has_sign_ ? commands_.DeclareQueue(QueueFor("next"), go_on)
                     : commands_.DeleteQueue(QueueFor("next").name, go_on);
  }
  if (HasTurn() && wants_lock_ == is_locked_) return;
  if (std::exchange(is_locked_, false)) return commands_.DeleteQueue(QueueFor("lock").name, go_on);
  run_->Now() < next_attempt_ ? run_->WakeAt(next_attempt_) : TryLock(&commands_, !wants_lock_);
}

// A deletion only looks: it fails if another connection has the lock. RabbitMQ logs no error if
// the queue is missing, as it is at most starts of a link.
void Handover::TryLock(links::CommandChannel* commands, bool only_looks) {
  const auto answered = [this, only_looks, is_spare = commands != &commands_](
                            const absl::StatusOr<amqp::client::Reply>& reply) {
    const base::MonotonicTime now = run_->Now();
    run_->WakeAt(now);
    if (IsLockedByAnother(reply.status())) {
      if (!HasTurn()) turn_ = Turn::kOldRun;
      if (!follows_since_) follows_since_ = now;
      next_attempt_ = now + pauses_.Next();
    } else if (reply.ok() || (!is_spare && amqp::client::ReplyErrorOf(reply.status()))) {
      turn_ = Turn::kOwn;
      if (!only_looks) is_locked_ = reply.ok();
      wants_lock_ = wants_lock_ && (is_locked_ || only_looks);
    } else {  // There is no connection, or the spare one was refused.
      next_attempt_ = now + absl::Seconds(1);
    }
  };
  only_looks ? commands->DeleteQueue(QueueFor("lock").name, answered)
             : commands->DeclareQueue(QueueFor("lock"), answered);
}

void Handover::Announce() {
  is_announced_ = true;
  Tick();
}

// RabbitMQ logs each look as an error, so they are rare while nothing indicates a successor.
void Handover::LookForSuccessor(uint32_t consumers, bool may_be_hidden, absl::Duration wait_max) {
  const base::MonotonicTime now = run_->Now();
  if (!consumers_) looked_at_ = now;
  consumers_ = std::min(consumers, consumers_.value_or(consumers));
  grown_at_ = consumers > *consumers_ ? std::optional(grown_at_.value_or(now)) : std::nullopt;
  // A run announces nothing if it has started before Lock() took effect, or if a limit refuses
  // that.
  if (grown_at_ && now > *grown_at_ + wait_max) has_successor_ = true;
  if (has_successor_) return;
  absl::Duration pause = may_be_hidden ? kLockPauseMax : absl::Seconds(3);
  if (grown_at_) pause = std::min(pause, (now - *grown_at_) / 2);
  if (commands_.is_busy() || now < looked_at_ + pause) return;
  looked_at_ = now;
  commands_.FindQueue(QueueFor("next").name, [this, pause](const auto& found) {
    has_successor_ = has_successor_ || IsLockedByAnother(found.status());
    run_->WakeAt(run_->Now() +
                 (has_successor_ ? absl::ZeroDuration() : 2 * pause + absl::Milliseconds(10)));
  });
}

void Handover::OnConnectionLost() {
  commands_.Reset();
  is_locked_ = has_sign_ = false;
}

}  // namespace warren::federation
