#include "federation/handover.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/client/error.h"
#include "cluster/parameters/migration.h"

namespace warren::federation {

int64_t Handover::Priority() const {
  const auto ticks = static_cast<uint64_t>(absl::ToUnixMillis(run_->WallNow())) / 10;
  return int64_t{INT32_MIN} + 1 + static_cast<int64_t>(ticks % (1 << 30));
}

void Handover::Tick() {
  constexpr absl::Duration kPauseMax = absl::Milliseconds(200);
  if (commands_.is_busy() || (HasTurn() && wants_lock_ == is_locked_)) return;
  if (run_->Now() < next_attempt_) return run_->WakeAt(next_attempt_);
  amqp::client::QueueSpec lock(
      absl::StrCat(std::string(cluster::kMigrationParameter), "-handover-", run_->identity()));
  if (std::exchange(is_locked_, false)) return commands_.DeleteQueue(lock.name, [](const auto&) {});
  lock.durable = false;
  lock.exclusive = true;
  lock.arguments = {{"x-queue-type", "classic"}};
  commands_.DeclareQueue(std::move(lock), [this, kPauseMax](const auto& declared) {
    const std::optional<amqp::ReplyError> refusal = amqp::client::ReplyErrorOf(declared.status());
    run_->WakeAt(run_->Now());
    if (refusal && refusal->code == amqp::ReplyCode::kResourceLocked) {
      if (!HasTurn()) turn_ = Turn::kOldRun;
    } else if (refusal || declared.ok()) {
      turn_ = Turn::kOwn;
      is_locked_ = declared.ok();
      wants_lock_ = wants_lock_ && is_locked_;
      return;
    }
    next_attempt_ = run_->Now() + (refusal ? pause_ : absl::Seconds(1));
    pause_ = std::min(2 * pause_, kPauseMax);
  });
}

void Handover::OnConnectionLost() {
  commands_.Reset();
  is_locked_ = false;
}

}  // namespace warren::federation
