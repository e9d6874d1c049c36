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
  if (was_admitted) return true;
  // One read of a WebSocket has many small inputs.
  constexpr size_t kBytesPerInput = 16;
  constexpr size_t kLoginBytes = 16 << 10;
  uncounted_bytes_ += bytes + kBytesPerInput;
  if (uncounted_bytes_ < (client_->vhost().empty() ? kLoginBytes : VhostTurns::kSlowSteps))
    return true;
  bytes = std::exchange(uncounted_bytes_, 0);
  VhostTurns& turns = client_->platform().router->turns().bytes;
  const std::string& vhost = client_->vhost();
  if (!turns.MustWait(vhost)) {
    turns.Count(vhost, bytes);
    return true;
  }
  state_ = State::kWaiting;
  turns.Wait(vhost, lifetime_.Guard([this, &turns, vhost, bytes] {
    turns.Count(vhost, bytes);
    state_ = State::kAdmitted;
    (*wake_)();
  }));
  return false;
}

bool FrameBudget::SpendLimited() {
  constexpr uint8_t kFramesPerCount = 10;
  VhostTurns& turns = client_->platform().router->turns().frames;
  if (++uncounted_frames_ == kFramesPerCount) {
    uncounted_frames_ = 0;
    turns.Count(client_->vhost(), VhostTurns::kSlowSteps);
  }
  if (!turns.MustWait(client_->vhost())) return false;
  *client_->route_steps() += kRouteStepsPerTurn + 1;
  return true;
}

}  // namespace warren::broker
