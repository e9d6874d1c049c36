#include "federation/handover.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/client/error.h"
#include "cluster/parameters/migration.h"

namespace warren::federation {
namespace {

constexpr absl::Duration kLockPauseMax = absl::Milliseconds(200);
// An old run without confirms ends sooner. After this time, its node hangs or is cut off.
constexpr absl::Duration kOldRunMax = absl::Seconds(15);

bool IsLockedByAnother(const absl::Status& status) {
  const std::optional<amqp::ReplyError> refusal = amqp::client::ReplyErrorOf(status);
  return refusal && refusal->code == amqp::ReplyCode::kResourceLocked;
}

}  // namespace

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
  if (FollowsOldRun() && run_->Now() > *follows_since_ + kOldRunMax) turn_ = Turn::kOwn;
  if (commands_.is_busy()) return;
  const auto go_on = [this](const auto&) { Tick(); };
  if (has_sign_ != (wants_sign_ && !HasTurn())) {
    has_sign_ = !has_sign_;
    return has_sign_ ? commands_.DeclareQueue(QueueFor("next"), go_on)
                     : commands_.DeleteQueue(QueueFor("next").name, go_on);
  }
  if (HasTurn() && wants_lock_ == is_locked_) return;
  if (std::exchange(is_locked_, false)) return commands_.DeleteQueue(QueueFor("lock").name, go_on);
  run_->Now() < next_attempt_ ? run_->WakeAt(next_attempt_) : TryLock();
}

void Handover::TryLock() {
  commands_.DeclareQueue(QueueFor("lock"), [this](const auto& declared) {
    const base::MonotonicTime now = run_->Now();
    run_->WakeAt(now);
    if (IsLockedByAnother(declared.status())) {
      if (!HasTurn()) turn_ = Turn::kOldRun;
      if (!follows_since_) follows_since_ = now;
      next_attempt_ = now + std::exchange(pause_, std::min(2 * pause_, kLockPauseMax));
    } else if (declared.ok() || amqp::client::ReplyErrorOf(declared.status())) {
      turn_ = Turn::kOwn;
      is_locked_ = declared.ok();
      wants_lock_ = wants_lock_ && is_locked_;
    } else {  // There is no connection.
      next_attempt_ = now + absl::Seconds(1);
    }
  });
}

bool Handover::LookForAnnouncement() {
  if (has_seen_sign_ || commands_.is_busy() || run_->Now() < next_look_) return has_seen_sign_;
  next_look_ = run_->Now() + kLockPauseMax;
  commands_.FindQueue(QueueFor("next").name, [this](const auto& found) {
    has_seen_sign_ = IsLockedByAnother(found.status());
    if (has_seen_sign_) run_->WakeAt(run_->Now());
  });
  return false;
}

void Handover::OnConnectionLost() {
  commands_.Reset();
  is_locked_ = has_sign_ = false;
}

}  // namespace warren::federation
