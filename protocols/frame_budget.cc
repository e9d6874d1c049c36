#include "protocols/frame_budget.h"

#include "broker/publishing/message_router.h"
#include "broker/routing/route_input.h"

namespace warren::broker {

bool FrameBudget::SpendLimited() {
  constexpr uint64_t kFramesPerCount = 10;
  // Frames have an account of their own, because they must not make messages wait for routing.
  if (account_.empty()) account_ = client_->vhost() + '\0';
  RouteTurns& turns = client_->platform().router->turns();
  if (++frames_ % kFramesPerCount == 0) turns.Count(account_, RouteTurns::kSlowSteps);
  if (!turns.MustWait(account_)) return false;
  *client_->route_steps() += kRouteStepsPerTurn + 1;
  return true;
}

}  // namespace warren::broker
