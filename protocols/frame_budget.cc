#include "protocols/frame_budget.h"

#include <utility>

#include "broker/publishing/message_router.h"
#include "broker/routing/route_input.h"

namespace warren::broker {

// A byte counts as one step, and a frame as a hundred.
bool FrameBudget::Admits(size_t bytes) {
  if (is_waiting()) return false;
  const bool was_admitted = std::exchange(state_, State::kIdle) == State::kAdmitted;
  is_limited_ = client_->vhost().empty() ||
                (client_->quota() != nullptr && client_->quota()->limits_publishers());
  if (!is_limited_) return true;
  frames_account_ = Account('f');
  if (was_admitted) return true;
  // One read of a WebSocket has many small inputs.
  constexpr size_t kBytesPerInput = 16;
  constexpr size_t kLoginBytes = 16 << 10;
  uncounted_bytes_ += bytes + kBytesPerInput;
  if (uncounted_bytes_ < (client_->vhost().empty() ? kLoginBytes : RouteTurns::kSlowSteps))
    return true;
  bytes = std::exchange(uncounted_bytes_, 0);
  RouteTurns& turns = client_->platform().router->turns();
  const std::string account = Account('b');
  if (!turns.MustWait(account)) {
    turns.Count(account, bytes);
    return true;
  }
  state_ = State::kWaiting;
  turns.Wait(account, lifetime_.Guard([this, &turns, account, bytes] {
    turns.Count(account, bytes);
    state_ = State::kAdmitted;
    (*wake_)();
  }));
  return false;
}

bool FrameBudget::SpendLimited() {
  constexpr uint8_t kFramesPerCount = 10;
  RouteTurns& turns = client_->platform().router->turns();
  if (++uncounted_frames_ == kFramesPerCount) {
    uncounted_frames_ = 0;
    turns.Count(frames_account_, RouteTurns::kSlowSteps);
  }
  if (!turns.MustWait(frames_account_)) return false;
  *client_->route_steps() += kRouteStepsPerTurn + 1;
  return true;
}

}  // namespace warren::broker
